using GoQueue.Contracts.V1;

namespace GoQueue.Client;

internal static class IncompleteResult
{
    /// <exception cref="GoQueueException">NotLeader, if a partition is missing.</exception>
    public static void ThrowIfAny(IReadOnlyList<UnavailablePartition> unavailable)
    {
        if (unavailable is [var first, ..])
        {
            throw new GoQueueException(
                Core.ErrorCode.NotLeader,
                $"the result is incomplete: partition {first.Partition} of topic '{first.Topic}' is unavailable"
            );
        }
    }
}
