using System.Buffers;
using GoQueue.Core;
using GoQueue.Core.Fields;
using GoQueue.Core.Records;
using GoQueue.Partitions.Parts;
using GoQueue.Partitions.Producers;

namespace GoQueue.Partitions.Transactions;

/// <summary>The state records of transactions (docs/internals/formats/state-records.md). The caller owns the reference.</summary>
public static class TransactionRecords
{
    /// <summary>The coordinator epoch field of Kafka's marker format, which is unused here.</summary>
    private const int NoCoordinatorEpoch = 0;

    /// <summary>Ends the transaction of a producer in this partition.</summary>
    /// <param name="raisedEpoch">
    /// The transaction's epoch plus one. Later writes with a lower epoch are rejected (docs/internals/rules.md T2).
    /// </param>
    /// <param name="keepsSequence">Whether the producer continues its sequence instead of restarting at 0.</param>
    public static SharedBuffer Marker(ProducerId producer, short raisedEpoch, bool isCommit, UnixMillis now, bool keepsSequence = false)
    {
        ArrayBufferWriter<byte> value = new(8);
        value.WriteInt16(0);
        value.WriteInt32(NoCoordinatorEpoch);
        using RecordBatchBuilder builder = new();
        builder.Reset(isControl: true, isTransactional: true);
        Append(builder, now, isCommit ? ControlRecordKey.CommitMarker : ControlRecordKey.AbortMarker, value.WrittenSpan);
        return builder.Build(producer, raisedEpoch, keepsSequence ? SequenceNumbers.Kept : SequenceNumbers.None);
    }

    /// <summary>Wraps state records so that they take effect when the transaction commits.</summary>
    /// <param name="records">A non-transactional control batch. Ownership is transferred.</param>
    public static SharedBuffer Enlisted(ProducerId producer, short epoch, SharedBuffer records)
    {
        using SharedBuffer taken = records;
        using RecordBatchBuilder builder = new();
        builder.Reset(isControl: true);
        // this broker wrote it a moment ago
        using RecordBatchReader reader = RecordBatchReader.Open(taken.Span, RecordReadLimits.Default, out _);
        foreach (Record record in reader)
        {
            bool isState = ControlRecordKey.TryRead(record.Key, out ControlRecordKey key);
            Invariant.Check(isState, "only state records are enlisted");
            ArrayBufferWriter<byte> value = new(record.Value.Length + sizeof(short));
            value.WriteInt16(key.Type);
            value.Write(record.Value);
            Append(builder, record.Timestamp, StateRecordTypes.Enlisted, value.WrittenSpan);
        }

        return builder.Build(producer, epoch, -1);
    }

    private static void Append(RecordBatchBuilder builder, UnixMillis now, short type, ReadOnlySpan<byte> value)
    {
        bool fits = builder.TryAppendControl(now, new ControlRecordKey(0, type), value, int.MaxValue);
        Invariant.Check(fits, "a state record fits its batch", int.MaxValue, value.Length);
    }
}
