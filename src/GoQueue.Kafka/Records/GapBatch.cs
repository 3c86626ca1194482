using System.Buffers.Binary;
using GoQueue.Core;
using GoQueue.Core.Records;

namespace GoQueue.Kafka.Records;

/// <summary>
/// Builds the control batch that moves a consumer over offsets without a message. An empty batch cannot be used, because kafkajs refetches
/// it forever and kafka-python 2.0 fails on it.
/// </summary>
internal static class GapBatch
{
    /// <summary>A type that neither Kafka nor the broker defines.</summary>
    private static readonly ControlRecordKey Key = new(0, short.MaxValue);

    /// <param name="skipsControlRecords">
    /// Whether the client skips control records. Otherwise the record precedes the gap, so that the client drops it as already consumed.
    /// </param>
    public static SharedBuffer Over(OffsetRange gap, LeaderEpoch epoch, bool skipsControlRecords)
    {
        using RecordBatchBuilder builder = new();
        builder.Reset(isControl: true);
        builder.TryAppendControl(new UnixMillis(0), Key, [0, 0, 0, 0, 0, 0], int.MaxValue);
        SharedBuffer batch = builder.Build();
        long first = (skipsControlRecords ? gap.End : gap.First).Value - 1;
        BinaryPrimitives.WriteInt32BigEndian(
            batch.Span[RecordBatchLayout.LastOffsetDelta..],
            int.CreateSaturating(gap.End.Value - 1 - first)
        );
        RecordBatchHeader.StampProducer(batch.Span, ProducerId.None, -1, -1); // recomputes the checksum
        BinaryPrimitives.WriteInt64BigEndian(batch.Span[RecordBatchLayout.BaseOffset..], first);
        BinaryPrimitives.WriteInt32BigEndian(batch.Span[RecordBatchLayout.PartitionLeaderEpoch..], epoch.Value);
        return batch;
    }
}
