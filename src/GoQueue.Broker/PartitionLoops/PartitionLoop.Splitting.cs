using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Replication;

namespace GoQueue.Broker.PartitionLoops;

/// <summary>
/// The order of keys that went to added partitions (ADR 0020). The one that had them takes none of them any more from who has not heard of the new one. That one takes its first message after that, so none
/// of a key is here before an older one is there.
/// </summary>
internal sealed partial class PartitionLoop
{
    private readonly List<PublishOperation> early = []; // of turns
    private long earlyBytes;
    private TimeSpan earlySince;

    /// <summary>Refuses what has waited for so long to be the first here, so that its senders hear of it and may try again. Any thread.</summary>
    public void RefuseEarly(TimeSpan patience) => door.Post(() =>
    {
        if (early.Count > 0 && Now - earlySince >= patience)
        {
            RefuseEarly(new Error(ErrorCode.NotLeader,
                $"partition {Partition} was just added and accepts messages once its parent partition has recorded the split offset"));
        }
    });

    private void RefuseEarly(Error why)
    {
        foreach (PublishOperation operation in early)
        {
            metrics.PublishRefused(why.Code);
            operation.Complete(new PublishReceipt(why, Offset.None, UnixMillis.None, 0, Flushed: false));
        }

        early.Clear();
        earlyBytes = 0;
    }

    /// <summary>Messages that came too early wait, in their order; state records do not.</summary>
    private void HoldEarly()
    {
        if (early.Count == 0 && !options.AwaitsParent)
        {
            return;
        }

        if (early.Count > 0 && (HasEnded || Status.Role != ReplicaRole.Leader))
        {
            RefuseEarly(HasEnded ? Refusal : Status.WhyNotLeading);
        }

        if (!options.AwaitsParent)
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

            earlySince = early.Count == 0 ? Now : earlySince;
            early.Add(operation);
            earlyBytes += operation.Batch.Length;
        }

        taken.RemoveRange(kept, taken.Count - kept);
        if (early.Count > options.MaxPendingBatches || earlyBytes > options.MaxPendingBytes)
        {
            RefuseEarly(new Error(ErrorCode.Overloaded,
                $"{earlyBytes} bytes in {early.Count} batches are already waiting for new partition {Partition} to accept messages"));
        }
    }

    private Error? WhyMisplaced(int knownPartitions) => knownPartitions > 0 && knownPartitions < options.LeastKnownPartitions
        ? new Error(ErrorCode.PreconditionFailed,
            $"the messages were routed to partition {Partition} when the topic had {knownPartitions} partitions; some keys moved to "
            + $"other partitions when the topic grew to {options.LeastKnownPartitions}")
        : null;
}
