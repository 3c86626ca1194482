using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Partitions.MessageIds;
using GoQueue.Partitions.Transactions;

namespace GoQueue.Broker.PartitionLoops;

/// <summary>Repeats within a transaction: what a client sends again because it got no answer has the id of the first attempt, and is in the transaction once. The ids end with it.</summary>
internal sealed partial class PartitionLoop
{
    private readonly Dictionary<IdHash, int> idsOfBatch = []; // while it is judged
    private bool hasTransactionIds; // in the group that is being written: the fold learns of them when it is in the log

    /// <summary>The fold has to know the messages before this one.</summary>
    private bool MustBeginGroup(PublishOperation next) => hasTransactionIds && next.Ids is { HasAny: true } && new RecordBatchHeader(next.Batch.Span).IsTransactional;

    private bool TakeTransactionIds(PublishOperation operation, Offset end)
    {
        RecordBatchHeader header = new(operation.Batch.Span);
        IReadOnlyDictionary<IdHash, KnownMessage>? known = fold.State.Transactions.TryGet(header.ProducerId, out OpenTransaction transaction) && transaction.Epoch == header.ProducerEpoch ? transaction.Ids : null;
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
                repeats.Add(new RepeatedMessage(i, first.Offset, first.Timestamp));
            }
            else if (!idsOfBatch.TryAdd(hashes[i], i))
            {
                repeats.Add(new RepeatedMessage(i, end + idsOfBatch[hashes[i]], UnixMillis.None));
            }
        }

        hasTransactionIds = true;
        return LeaveOutRepeats(operation, hashes.Length);
    }
}
