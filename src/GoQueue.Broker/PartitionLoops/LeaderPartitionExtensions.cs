using GoQueue.Broker.Replication;
using GoQueue.Core;

namespace GoQueue.Broker.PartitionLoops;

/// <summary>Operations that combine members of <see cref="ILeaderPartition"/>.</summary>
internal static class LeaderPartitionExtensions
{
    private static readonly TimeSpan CommitWait = TimeSpan.FromSeconds(1);

    /// <summary>Confirms that the partition state read before this call is committed and that no other leader has changed it.</summary>
    public static async ValueTask<Error> ConfirmStateAsync(this ILeaderPartition partition, LeaderEpoch leadership)
    {
        Offset end = partition.LogEnd;
        if (partition.HighWatermark < end)
        {
            await partition.WaitForCommitAsync(new Offset(end.Value - 1), CommitWait, CancellationToken.None);
        }

        bool isCommitted = partition.HighWatermark >= end;
        return leadership == LeaderEpoch.None || partition.LeadingEpoch != leadership || !await partition.ProveLeadershipAsync(leadership)
                ? LeadershipProofs.NotProved(partition.Partition, leadership)
            : isCommitted ? default
            : new Error(ErrorCode.OffsetNotAvailable, $"the latest records of partition {partition.Partition} are not replicated yet");
    }
}
