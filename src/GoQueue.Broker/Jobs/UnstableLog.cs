using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Partitions;
using GoQueue.Partitions.Transactions;

namespace GoQueue.Broker.Jobs;

/// <summary>The open and aborted transactions above a last stable offset. All other messages there are jobs that wait for them.</summary>
internal sealed class UnstableLog
{
    private readonly Dictionary<ProducerId, Offset> open;
    private readonly ILookup<ProducerId, AbortedTransaction> aborted;

    /// <summary>Runs on the partition loop. The result covers the batches below the current log end offset.</summary>
    public UnstableLog(PartitionState state, Offset stableEnd)
    {
        open = state
            .Transactions.Open.Where(static one => !one.First.IsNone)
            .ToDictionary(static one => one.Producer, static one => one.First);
        aborted = state.Transactions.Aborted.Where(one => one.Marker >= stableEnd).ToLookup(static one => one.Producer);
    }

    public bool IsOpen(in RecordBatchHeader batch) =>
        batch.IsTransactional && open.TryGetValue(batch.ProducerId, out Offset first) && batch.BaseOffset >= first;

    public bool IsAborted(in RecordBatchHeader batch)
    {
        Offset offset = batch.BaseOffset;
        return batch.IsTransactional && aborted[batch.ProducerId].Any(one => one.First <= offset && offset < one.Marker);
    }
}
