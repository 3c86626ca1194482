using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Partitions.MessageIds;
using GoQueue.Partitions.Transactions;

namespace GoQueue.Broker.PartitionLoops;

/// <summary>
/// Deduplication within a transaction. A retried message has the id of its first attempt and is stored once. The ids are dropped when the
/// transaction ends.
/// </summary>
internal sealed partial class PartitionLoop
{
    private readonly Dictionary<IdHash, int> idsOfBatch = []; // ids of the batch being checked
    private bool hasTransactionIds; // the current group has ids that the state sees only after the append

    /// <summary>Returns whether the batch must start a new group commit, so that the ids of earlier batches are applied first.</summary>
    private bool MustBeginGroup(PublishOperation next) =>
        hasTransactionIds && next.Ids is { HasAny: true } && new RecordBatchHeader(next.Batch.Span).IsTransactional;

    private bool TakeTransactionIds(PublishOperation operation, Offset end)
    {
        RecordBatchHeader header = new(operation.Batch.Span);
        IReadOnlyDictionary<IdHash, KnownMessage>? known =
            fold.State.Transactions.TryGet(header.ProducerId, out OpenTransaction transaction) && transaction.Epoch == header.ProducerEpoch
                ? transaction.Ids
                : null;
        ReadOnlySpan<IdHash> hashes = operation.Ids!.Hashes;
        idsOfBatch.Clear();
        for (int i = 0; i < hashes.Length; i++)
        {
            if (hashes[i].IsNone)
            {
                continue;
            }

            if (known is not null && known.TryGetValue(hashes[i], out KnownMessage first))
            {
                duplicates.Add(new DeduplicatedMessage(i, first.Offset, first.Timestamp));
            }
            else if (!idsOfBatch.TryAdd(hashes[i], i))
            {
                duplicates.Add(new DeduplicatedMessage(i, end + idsOfBatch[hashes[i]], UnixMillis.None));
            }
        }

        hasTransactionIds = true;
        return RemoveDuplicates(operation, hashes.Length);
    }
}
