using GoQueue.Core;
using GoQueue.Core.Records;

namespace GoQueue.Partitions.Parts;

/// <summary>A record of a control batch. All types with their bytes are in docs/internals/formats/state-records.md.</summary>
/// <param name="offset">The record's offset.</param>
/// <param name="type">One of <see cref="StateRecordTypes"/>.</param>
/// <param name="time">The leader's clock when it decided.</param>
/// <param name="value">Valid during the call.</param>
/// <param name="producer">The producer whose transaction the record belongs to or ends; otherwise None.</param>
internal readonly ref struct StateRecord(
    Offset offset,
    short type,
    UnixMillis time,
    ReadOnlySpan<byte> value,
    ProducerId producer,
    short producerEpoch
)
{
    public Offset Offset { get; } = offset;

    public short Type { get; } = type;

    public UnixMillis Time { get; } = time;

    public ReadOnlySpan<byte> Value { get; } = value;

    public ProducerId Producer { get; } = producer;

    public short ProducerEpoch { get; } = producerEpoch;

    /// <summary>A control batch with one such record. The caller owns the reference.</summary>
    public static SharedBuffer Write(short type, UnixMillis time, ReadOnlySpan<byte> value)
    {
        using RecordBatchBuilder builder = new();
        builder.Reset(isControl: true);
        bool fits = builder.TryAppendControl(time, new ControlRecordKey(0, type), value, int.MaxValue);
        Invariant.Check(fits, "a state record fits a batch of its own", int.MaxValue, value.Length);
        return builder.Build();
    }

    /// <summary>Replaces control batches by one batch, so that no replica has only some of their records.</summary>
    public static SharedBuffer Join(List<SharedBuffer> batches)
    {
        using RecordBatchBuilder builder = new();
        builder.Reset(isControl: true);
        foreach (SharedBuffer batch in batches)
        {
            using RecordBatchReader reader = RecordBatchReader.OpenStored(batch.Span);
            foreach (Record record in reader)
            {
                builder.TryAppend(record.Timestamp, record.Key, record.Value, int.MaxValue);
            }
        }

        batches.ForEach(static batch => batch.Release());
        return builder.Build();
    }
}
