using System.Buffers;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Core.Tiering;
using GoQueue.Partitions.Cursors;
using GoQueue.Partitions.Parts;
using GoQueue.Partitions.Tiering;
using GoQueue.Partitions.Transactions;

namespace GoQueue.Partitions.Backups;

/// <summary>
/// Makes the complete copy of a tiered log independent of its source's object store, for a restore under a new topic id. Pass every batch
/// to <see cref="Copy"/>, and then append <see cref="FinalRecords"/>.
/// </summary>
/// <param name="isTiered">Whether the copy's snapshot has a manifest. Its list of aborted transactions may then be incomplete.</param>
public sealed class TierDetachment(bool isTiered)
{
    private const int AbortedPerRecord = 10_000;

    private readonly PartitionState transactions = new();

    /// <summary>Copies a validated batch. An upload record becomes a record without effect, so that no replica evicts because of it.</summary>
    public void Copy(ReadOnlySpan<byte> batch, IBufferWriter<byte> to)
    {
        RecordBatchHeader header = new(batch);
        if (isTiered && header.IsTransactional)
        {
            transactions.Mark();
            transactions.Apply(batch);
            transactions.Transactions.Committed(header.NextOffset);
        }

        if (header.IsControl && IsUploadRecord(batch))
        {
            using SharedBuffer padding = CursorRecords.Closed(default, header.MaxTimestamp);
            RecordBatchHeader.Stamp(padding.Span, header.BaseOffset, header.LeaderEpoch);
            to.Write(padding.Span);
        }
        else
        {
            to.Write(batch);
        }
    }

    /// <summary>Returns the records that clear the manifest and restore the aborted transactions. The caller owns the buffers.</summary>
    public IReadOnlyList<SharedBuffer> FinalRecords(UnixMillis now) =>
        isTiered
            ?
            [
                TierPart.Record(TierManifest.Empty, now),
                .. transactions.Transactions.Aborted.Chunk(AbortedPerRecord).Reverse().Select(some => AbortedRestored(some, now)),
            ]
            : [];

    private static bool IsUploadRecord(ReadOnlySpan<byte> batch)
    {
        using RecordBatchReader reader = RecordBatchReader.Open(batch, RecordReadLimits.Default, out _);
        bool isUpload = false;
        foreach (Record record in reader)
        {
            isUpload |= ControlRecordKey.TryRead(record.Key, out ControlRecordKey key) && key.Type == StateRecordTypes.RangeUploaded;
        }

        return isUpload;
    }

    private static SharedBuffer AbortedRestored(AbortedTransaction[] aborted, UnixMillis now)
    {
        ArrayBufferWriter<byte> value = new();
        TransactionSection.Write(TransactionSection.WithoutMessages, aborted[^1].Marker.Next, [.. aborted], [], value);
        return StateRecord.Write(StateRecordTypes.AbortedRestored, now, value.WrittenSpan);
    }
}
