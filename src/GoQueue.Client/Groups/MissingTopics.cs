using GoQueue.Core;

namespace GoQueue.Client.Groups;

/// <summary>
/// The named topics of a shared consumer that do not exist. The broker rejects a poll that names one, so the consumer polls the others and
/// keeps looking for these. One caller at a time.
/// </summary>
internal sealed class MissingTopics(GroupContext context)
{
    public static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(1);

    private readonly HashSet<string> missing = new(StringComparer.Ordinal);
    private long checkedAt;

    public bool HasAny => missing.Count > 0;

    /// <summary>The topics and patterns for the next poll. If none exists, the poll names all and fails.</summary>
    public IReadOnlyList<string> Polled =>
        HasAny && context.Options.Topics.Except(missing, StringComparer.Ordinal).ToArray() is [_, ..] existing
            ? existing
            : context.Options.Topics;

    /// <summary>Returns whether the consumer can continue with its other topics after this failure.</summary>
    public bool Tolerates(GoQueueException failure) =>
        failure.Code == ErrorCode.UnknownTopic && context.WaitsForTopics && context.Options is { IsExclusive: false, Topics.Count: > 1 };

    /// <summary>Finds the missing topics after a failed poll.</summary>
    public Task FindAsync(CancellationToken cancellationToken) => CheckAsync(context.Topics, cancellationToken);

    /// <summary>Looks for the missing topics if a check is due.</summary>
    public Task RecheckAsync(CancellationToken cancellationToken) =>
        HasAny && context.Clock.Ticks - checkedAt >= CheckInterval.Ticks ? CheckAsync(missing, cancellationToken) : Task.CompletedTask;

    private async Task CheckAsync(IEnumerable<string> topics, CancellationToken cancellationToken)
    {
        foreach (string topic in topics.Intersect(context.Options.Topics, StringComparer.Ordinal).ToArray())
        {
            try
            {
                await context.Catalog.RefreshAsync(topic).WaitOrLeaveAsync(cancellationToken).ConfigureAwait(false);
                missing.Remove(topic);
            }
            catch (GoQueueException failure)
            {
                context.Log.GroupRetrying(context.Options.Group, failure);
                if (failure.Code == ErrorCode.UnknownTopic)
                {
                    missing.Add(topic);
                }
            }
        }

        checkedAt = context.Clock.Ticks;
    }
}
