using GoQueue.Broker.Operations;
using GoQueue.Broker.Replication;
using GoQueue.Core;
using GoQueue.Core.Records;

namespace GoQueue.Broker.PartitionLoops;

/// <summary>Operations that combine members of <see cref="ILeaderPartition"/>.</summary>
internal static class LeaderPartitionExtensions
{
    private const int MaxReads = 16;

    private static readonly TimeSpan CommitWait = TimeSpan.FromSeconds(1);

    /// <summary>
    /// Waits for the commit of the records below an offset, for a request. Does not wait in a partition that cannot commit, because the
    /// request may span healthy ones too. The caller must recheck.
    /// </summary>
    public static ValueTask WaitUntilCommittedAsync(
        this ILeaderPartition partition,
        Offset end,
        TimeSpan timeout,
        CancellationToken cancellationToken
    ) =>
        partition.HighWatermark >= end || partition.LacksReplicas
            ? default
            : partition.WaitForCommitAsync(new Offset(end.Value - 1), timeout, cancellationToken);

    /// <summary>Confirms that the partition state read before this call is committed and that no other leader has changed it.</summary>
    public static async ValueTask<Error> ConfirmStateAsync(this ILeaderPartition partition, LeaderEpoch leadership)
    {
        Offset end = partition.LogEnd;
        await partition.WaitUntilCommittedAsync(end, CommitWait, CancellationToken.None);
        bool isCommitted = partition.HighWatermark >= end;
        return leadership == LeaderEpoch.None || partition.LeadingEpoch != leadership || !await partition.ProveLeadershipAsync(leadership)
                ? LeadershipProofs.NotProved(partition.Partition, leadership)
            : isCommitted ? default
            : new Error(ErrorCode.OffsetNotAvailable, $"the latest records of partition {partition.Partition} are not replicated yet");
    }

    /// <summary>Waits until a new leader's high watermark covers everything that earlier leaders exposed (R8).</summary>
    public static ValueTask<Error> ConfirmEndAsync(this ILeaderPartition partition) =>
        partition.KnowsEnd || partition.LeadingEpoch == LeaderEpoch.None ? default : partition.ConfirmStateAsync(partition.LeadingEpoch);

    /// <summary>Returns the timestamp of the first message at or after the offset, or None.</summary>
    public static async ValueTask<UnixMillis> TimeOfAsync(
        this ILeaderPartition partition,
        Offset offset,
        CancellationToken cancellationToken
    )
    {
        if (offset >= partition.LogStart && partition.Tiered.IsRemote(offset))
        {
            return await partition.Tiered.EstimateTimeAsync(offset);
        }

        for (int reads = 0; reads < MaxReads; reads++)
        {
            using FetchResult read = await partition.FetchAsync(
                new FetchRequest(partition.Partition, offset, 1, TimeSpan.Zero),
                cancellationToken
            );
            if (!read.IsOk || read.Slices.Count == 0)
            {
                return UnixMillis.None;
            }

            RecordBatchHeader header = new(read.Slices[0].Span);
            if (!header.IsControl && header.RecordCount > 0)
            {
                return header.BaseTimestamp;
            }

            offset = read.NextOffset;
        }

        return UnixMillis.None;
    }
}
