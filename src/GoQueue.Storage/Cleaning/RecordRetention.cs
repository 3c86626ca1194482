using GoQueue.Core;
using GoQueue.Core.Records;

namespace GoQueue.Storage.Cleaning;

/// <summary>
/// Decides which parts of a batch survive compaction (docs/internals/rules.md X2). Records of aborted transactions are removed. These are
/// kept: - The latest record of each key.
/// - Records without a key, because dropping them would silently lose data.
/// - State records that no snapshot in the log supersedes. Batches of delivered delayed messages are kept on the same terms, because they
///   remove those messages from the schedule (DL3).
/// - Tombstones, until their retention elapses. A value that expired that long ago counts as a tombstone, which is how readers see it.
/// - A live producer's last batch, even if empty, to preserve its sequence number (I5).
/// - A leader epoch's first batch, even if empty, so that a replica built from this log knows where the epoch began (E1). Otherwise that
///   replica could mistake a deposed leader's records there for its own.
/// - The last batch of the pass, even if empty. If it ends the log, consumers, followers and backups need it to reach the end offset.
/// </summary>
internal sealed class RecordRetention(
    KeyMap keys,
    IReadOnlyDictionary<ProducerId, Offset> lastBatches,
    IEnumerable<EpochStart> epochs,
    Offset mappedUpTo,
    Offset tombstonesGoBelow,
    UnixMillis expiredBefore,
    Offset stateRecordsGoBelow,
    BatchCondition isAborted
) : IBatchFilter
{
    private readonly HashSet<Offset> epochStarts = [.. epochs.Select(epoch => epoch.StartOffset)];
    private readonly RecordBatchRewriter rewriter = new();

    /// <inheritdoc cref="LogCleanerOptions.HoldsTombstone"/>
    public Func<ReadOnlySpan<byte>, Offset, bool>? HoldsTombstone { get; init; }

    /// <inheritdoc cref="LogCleanerOptions.KeepsExpiredFrom"/>
    public Offset? KeepsExpiredFrom { get; init; }

    /// <summary>True when a tombstone was kept, which a later pass will drop.</summary>
    public bool HasKeptTombstone { get; private set; }

    public Result<SharedBuffer?> Filter(ReadOnlySpan<byte> batch, bool isProducerGone)
    {
        RecordBatchHeader header = new(batch);
        if (header.BaseOffset >= mappedUpTo)
        {
            return SharedBuffer.CopyOf(batch);
        }

        if (header.IsControl)
        {
            bool isMarkerNeeded = !isProducerGone && IsLastOfProducer(header); // The marker increments the producer epoch.
            bool isSaidLater =
                header.BaseOffset < stateRecordsGoBelow
                && !epochStarts.Contains(header.BaseOffset)
                && (header.IsTransactional ? !isMarkerNeeded : TypeOf(batch) >= ControlRecordKey.FirstOwnType);
            return isSaidLater ? (SharedBuffer?)null : SharedBuffer.CopyOf(batch);
        }

        if (header.RecordCount == 0)
        {
            return IsNeededEmpty(header, isProducerGone) ? SharedBuffer.CopyOf(batch) : (SharedBuffer?)null;
        }

        using RecordBatchReader reader = RecordBatchReader.Open(batch, RecordReadLimits.Default, out Error? error);
        if (error is Error refused)
        {
            return refused;
        }

        rewriter.Begin(batch);
        bool isGone = isAborted(header);
        foreach (Record record in reader)
        {
            if (!isGone && IsKept(record))
            {
                rewriter.Keep(record);
            }
        }

        if (rewriter.Count == header.RecordCount)
        {
            return SharedBuffer.CopyOf(batch);
        }

        return rewriter.Count > 0 || IsNeededEmpty(header, isProducerGone) ? rewriter.Build() : (SharedBuffer?)null;
    }

    public void Dispose() => rewriter.Dispose();

    /// <summary>Returns the type of a control batch's first record; -1 if there is no readable record.</summary>
    public static short TypeOf(ReadOnlySpan<byte> controlBatch)
    {
        using RecordBatchReader reader = RecordBatchReader.Open(controlBatch, RecordReadLimits.Default, out _);
        foreach (Record record in reader)
        {
            return ControlRecordKey.TryRead(record.Key, out ControlRecordKey key) ? key.Type : (short)-1;
        }

        return -1;
    }

    private bool IsKept(in Record record)
    {
        if (record.Offset >= mappedUpTo)
        {
            return true;
        }

        if (record.KeyIsNull)
        {
            // An expired record is invisible to readers.
            return record.Offset >= KeepsExpiredFrom || !RecordTtl.IsExpired(record, expiredBefore);
        }

        if (keys.Get(record.Key) > record.Offset)
        {
            return false;
        }

        if (record.ValueIsNull || RecordTtl.IsExpired(record, expiredBefore))
        {
            bool isKept = record.Offset >= tombstonesGoBelow;
            HasKeptTombstone |= isKept;
            return isKept
                || (record.Offset >= KeepsExpiredFrom && !record.ValueIsNull)
                || HoldsTombstone?.Invoke(record.Key, record.Offset) is true;
        }

        return true;
    }

    private bool IsNeededEmpty(in RecordBatchHeader header, bool isProducerGone) =>
        header.NextOffset == mappedUpTo
        || epochStarts.Contains(header.BaseOffset)
        || IsStateRecord(header)
        || (!isProducerGone && IsLastOfProducer(header));

    private bool IsStateRecord(in RecordBatchHeader header) =>
        header.BaseOffset >= stateRecordsGoBelow && DeliveredMessages.TryRead(header, out _);

    private bool IsLastOfProducer(in RecordBatchHeader header) =>
        !header.ProducerId.IsNone && (!lastBatches.TryGetValue(header.ProducerId, out Offset last) || last == header.BaseOffset);
}
