using System.Buffers;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Partitions.Parts;
using GoQueue.Partitions.Producers;
using GoQueue.Partitions.Transactions;

namespace GoQueue.Partitions.Backups;

/// <summary>Adapts the end of a restored log to the backup's cut.</summary>
public static class CutRecords
{
    /// <summary>The position of the reset flag in a commit record: after the group, the offset and the epoch.</summary>
    private const int ResetFlagAt = 16 + 8 + 4;

    /// <summary>Closing the cursor of this group has no effect.</summary>
    private static readonly byte[] NoGroup = new byte[16];

    public static bool IsCommitMarker(ReadOnlySpan<byte> batch) => IsMarker(batch, ControlRecordKey.CommitMarker);

    public static bool IsMarker(ReadOnlySpan<byte> batch) => IsCommitMarker(batch) || IsMarker(batch, ControlRecordKey.AbortMarker);

    /// <summary>Takes the key of a state record.</summary>
    public static bool CreatesSchedule(ReadOnlySpan<byte> key) =>
        ControlRecordKey.TryRead(key, out ControlRecordKey read) && read.Type == StateRecordTypes.ScheduleCreated;

    private static bool IsMarker(ReadOnlySpan<byte> batch, short type) =>
        new RecordBatchHeader(batch) is { IsControl: true, IsTransactional: true } && HasRecord(batch, type);

    /// <summary>No consumer has processed the messages that such a batch settles, and its count of losses includes them.</summary>
    private static bool IsOfRetention(ReadOnlySpan<byte> batch) => HasRecord(batch, StateRecordTypes.MessagesLost);

    private static bool HasRecord(ReadOnlySpan<byte> batch, short type)
    {
        using RecordBatchReader reader = RecordBatchReader.Open(batch, RecordReadLimits.Default, out _);
        bool isFound = false;
        foreach (Record record in reader)
        {
            isFound |= ControlRecordKey.TryRead(record.Key, out ControlRecordKey key) && key.Type == type;
        }

        return isFound;
    }

    /// <summary>Copies a validated batch, and replaces the state records that the backup cannot honour by records without effect.</summary>
    /// <param name="stateAt">The backup has the tiered ranges of the snapshot at this offset, and no later ones.</param>
    /// <param name="mark">From this offset on, the messages that a consumer published before an acknowledgement may be missing.</param>
    public static void Copy(ReadOnlySpan<byte> batch, Offset stateAt, Offset mark, IBufferWriter<byte> to)
    {
        RecordBatchHeader header = new(batch);
        if (!header.IsControl || header.IsTransactional || header.BaseOffset < stateAt || IsOfRetention(batch))
        {
            to.Write(batch);
            return;
        }

        using RecordBatchBuilder builder = new();
        builder.Reset(isControl: true);
        using RecordBatchReader reader = RecordBatchReader.Open(batch, RecordReadLimits.Default, out _);
        bool isChanged = false;
        foreach (Record record in reader)
        {
            bool isOmitted =
                ControlRecordKey.TryRead(record.Key, out ControlRecordKey key) && IsOmitted(key.Type, record.Value, record.Offset >= mark);
            ControlRecordKey written = isOmitted ? new ControlRecordKey(0, StateRecordTypes.CursorClosed) : key;
            bool fits = builder.TryAppendControl(record.Timestamp, written, isOmitted ? NoGroup : record.Value, int.MaxValue);
            Invariant.Check(fits, "a state record fits its batch");
            isChanged |= isOmitted;
        }

        if (!isChanged)
        {
            to.Write(batch);
            return;
        }

        using SharedBuffer changed = builder.Build();
        RecordBatchHeader.Stamp(changed.Span, header.BaseOffset, header.LeaderEpoch);
        to.Write(changed.Span);
    }

    /// <summary>
    /// Returns a batch without records that extends a log to <paramref name="end"/> after compaction has removed its last batches. A state
    /// snapshot counts that offset as a message, so no group would ever settle a state record there. The caller owns the buffer.
    /// </summary>
    public static SharedBuffer Padding(Offset end, LeaderEpoch epoch, UnixMillis time)
    {
        using RecordBatchBuilder builder = new();
        builder.Reset();
        builder.TryAppend(time, [], [], int.MaxValue);
        using SharedBuffer message = builder.Build();
        using RecordBatchRewriter rewriter = new();
        rewriter.Begin(message.Span);
        SharedBuffer padding = rewriter.Build();
        RecordBatchHeader.Stamp(padding.Span, new Offset(end.Value - 1), epoch);
        return padding;
    }

    /// <summary>Returns the records that end the open transactions, one batch each. The caller owns the buffers.</summary>
    /// <param name="isCommitted">Takes the producer id and epoch of a marker.</param>
    public static IReadOnlyList<SharedBuffer> Finish(
        PartitionState state,
        Offset end,
        Func<ProducerId, short, bool> isCommitted,
        bool expiresProducers,
        UnixMillis now
    )
    {
        List<SharedBuffer> records =
        [
            .. from open in state.Transactions.Open
            let epoch = (short)(open.Epoch + 1)
            select TransactionRecords.Marker(open.Producer, epoch, isCommitted(open.Producer, epoch), now),
        ];
        if (expiresProducers && state.ProducerCount + records.Count > 0)
        {
            records.Add(ProducerPart.WriteMark(now, end + records.Count));
        }

        return records;
    }

    private static bool IsOmitted(short type, ReadOnlySpan<byte> value, bool isAfterMark) =>
        type switch
        {
            StateRecordTypes.RangeUploaded or StateRecordTypes.AbortedForgotten => true,
            StateRecordTypes.MessagesSettled or StateRecordTypes.MessagesReleased or ControlRecordKey.StateSnapshot => isAfterMark,
            StateRecordTypes.CursorCommitted => isAfterMark && value.Length > ResetFlagAt && value[ResetFlagAt] == 0,
            _ => false,
        };
}
