namespace GoQueue.Client.Groups;

/// <summary>Fetches a declared group's settings when a failed handler needs them. Thread-safe.</summary>
internal sealed class GroupSettingsCache(GroupContext context)
{
    private static readonly TimeSpan MaxAge = TimeSpan.FromSeconds(10);

    private volatile Entry? cached;

    /// <summary>Returns null if the group is not declared. If the request fails, the last known settings apply.</summary>
    public async ValueTask<ConsumerGroupSettings?> GetAsync(CancellationToken stop)
    {
        if (cached is { } known && context.Clock.Ticks - known.FetchedAt < MaxAge.Ticks)
        {
            return known.Settings;
        }

        try
        {
            ConsumerGroupDescription group = await new GoQueueGroupAdmin(context.Caller)
                .DescribeAsync(context.Options.Group, stop)
                .ConfigureAwait(false);
            cached = new Entry(group.Settings, context.Clock.Ticks);
            return group.Settings;
        }
        catch (Exception failure) when (failure is GoQueueException or OperationCanceledException)
        {
            return cached?.Settings;
        }
    }

    private sealed record Entry(ConsumerGroupSettings? Settings, long FetchedAt);
}
