using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Replication;

namespace GoQueue.Broker.PartitionLoops;

/// <summary>
/// Preserves key order when partitions are added (ADR 0020). The parent rejects publishes from producers that do not know the new
/// partition. Only then does the new partition accept messages, so a key's newer message is never stored before an older one.
/// </summary>
internal sealed class SplitGate(PartitionLoop loop, PartitionInbox inbox)
{
    private readonly List<PublishOperation> early = []; // accessed only by the partition loop
    private long earlyBytes;
    private TimeSpan earlySince;

    /// <summary>
    /// Rejects publishes that have waited too long for the parent's split offset, so that producers can retry. Thread-safe.
    /// </summary>
    public void RejectEarly(TimeSpan timeout) =>
        inbox.Post(() =>
        {
            if (early.Count > 0 && loop.Now - earlySince >= timeout)
            {
                RejectEarly(
                    new Error(
                        ErrorCode.NotLeader,
                        $"partition {loop.Partition} was just added and accepts messages once its parent partition has recorded the split offset"
                    )
                );
            }
        });

    public void RejectEarly(Error reason)
    {
        foreach (PublishOperation operation in early)
        {
            operation.Complete(new PublishReceipt(reason, Offset.None, UnixMillis.None, 0, Flushed: false));
        }

        early.Clear();
        earlyBytes = 0;
    }

    /// <summary>Holds messages, in order, until the parent has recorded the split offset. State records are not held.</summary>
    public void HoldEarly(List<PublishOperation> taken, int takenNext)
    {
        if (early.Count == 0 && !loop.Options.AwaitsParent)
        {
            return;
        }

        if (early.Count > 0 && (loop.HasEnded || loop.Status.Role != ReplicaRole.Leader))
        {
            RejectEarly(loop.HasEnded ? loop.CloseError : loop.Status.NotLeaderError);
        }

        if (!loop.Options.AwaitsParent)
        {
            taken.InsertRange(takenNext, early);
            early.Clear();
            earlyBytes = 0;
            return;
        }

        int kept = takenNext;
        for (int i = takenNext; i < taken.Count; i++)
        {
            PublishOperation operation = taken[i];
            if (new RecordBatchHeader(operation.Batch.Span).IsControl)
            {
                taken[kept++] = operation;
                continue;
            }

            earlySince = early.Count == 0 ? loop.Now : earlySince;
            early.Add(operation);
            earlyBytes += operation.Batch.Length;
        }

        taken.RemoveRange(kept, taken.Count - kept);
        if (early.Count > loop.Options.MaxPendingBatches || earlyBytes > loop.Options.MaxPendingBytes)
        {
            RejectEarly(
                new Error(
                    ErrorCode.Overloaded,
                    $"{earlyBytes} bytes in {early.Count} batches are already waiting for new partition {loop.Partition} to accept messages"
                )
            );
        }
    }

    public Error? CheckRouting(int knownPartitions) =>
        knownPartitions > 0 && knownPartitions < loop.Options.LeastKnownPartitions
            ? new Error(
                ErrorCode.PreconditionFailed,
                $"the messages were routed to partition {loop.Partition} when the topic had {knownPartitions} partitions; some keys moved to "
                    + $"other partitions when the topic grew to {loop.Options.LeastKnownPartitions}"
            )
            : null;
}
