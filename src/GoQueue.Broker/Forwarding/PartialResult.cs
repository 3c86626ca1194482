using GoQueue.Core;

namespace GoQueue.Broker.Forwarding;

/// <summary>
/// Decides which failures a read of several partitions tolerates, and collects the partitions that its result lacks. Only an outage is
/// tolerated. Any other failure fails the read, because a retry can return everything. Not thread-safe.
/// </summary>
internal sealed class PartialResult(IPartitionRoutes routes)
{
    private readonly SortedSet<TopicPartition> unavailable = [];

    public IReadOnlyList<TopicPartition> Unavailable => unavailable.Count == 0 ? [] : unavailable.ToArray();

    /// <summary>Returns true if the read continues without a partition that has failed.</summary>
    public bool Omit(TopicPartition partition)
    {
        if (routes.HasOutage(partition))
        {
            unavailable.Add(partition);
        }

        return unavailable.Contains(partition);
    }
}
