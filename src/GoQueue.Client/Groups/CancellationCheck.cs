namespace GoQueue.Client.Groups;

/// <summary>Renews the lease of a job that has waited in the consumer, so that a job that was cancelled meanwhile does not start.</summary>
internal static class CancellationCheck
{
    /// <summary>A job starts without a check for this long, so quick jobs need no additional request.</summary>
    private static readonly TimeSpan MaxAge = TimeSpan.FromSeconds(1);

    /// <summary>Without a response, the job starts as long as its lease lasts.</summary>
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(2);

    /// <summary>Call before <see cref="MessageSource.TryBegin"/>. Never throws.</summary>
    public static Task RunAsync(GroupContext context, GroupMessage message, CancellationToken stop)
    {
        LeaseRun run = message.Lease;
        long now = context.Clock.Ticks;
        bool isDue =
            now - run.CheckedAt >= MaxAge.Ticks
            && run.ExpiresAt != LeaseRun.Never
            && now - run.ReceivedAt < context.RenewFor.Ticks
            && run.IsOpen(message.Offset)
            && !run.HasEnded(message.Offset, now);
        return isDue ? RenewAsync(context, run, stop) : Task.CompletedTask;
    }

    private static async Task RenewAsync(GroupContext context, LeaseRun run, CancellationToken stop)
    {
        Task renewed = run.Renew(context.Visibility).AttemptEnded.WaitAsync(MaxWait, context.Client.Time, stop);
        await renewed.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        run.CheckedAt = context.Clock.Ticks;
    }
}
