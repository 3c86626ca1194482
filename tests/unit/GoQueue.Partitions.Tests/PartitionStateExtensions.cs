using System.Buffers.Binary;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Partitions.Producers;

namespace GoQueue.Partitions.Tests;

internal static class PartitionStateExtensions
{
    public static ProducerDecision Decide(this PartitionState state, Batch batch, short since = -1) => state.Decide(batch.Header(), since);

    public static bool Apply(this PartitionState state, Batch batch) => state.ApplyAhead(batch.Header());

    /// <summary>
    /// The mark that is due, as the leader would append it at this offset. Answers the offset below which it forgets producers; null when
    /// none is due.
    /// </summary>
    public static long? ApplyMark(this PartitionState state, long now, long idle, long offset)
    {
        using SharedBuffer? mark = state.ProducerMarkDue(new UnixMillis(now), TimeSpan.FromMilliseconds(idle));
        if (mark is null)
        {
            return null;
        }

        state.ApplyRecord(mark, offset);
        using RecordBatchReader reader = RecordBatchReader.Open(mark.Span, RecordReadLimits.Default, out _);
        foreach (Core.Records.Record record in reader)
        {
            return BinaryPrimitives.ReadInt64BigEndian(record.Value);
        }

        return null;
    }

    /// <summary>A control batch, stamped and taken from the log.</summary>
    public static void ApplyRecord(this PartitionState state, SharedBuffer batch, long offset)
    {
        RecordBatchHeader.Stamp(batch.Span, new Offset(offset), new LeaderEpoch(1));
        state.Apply(batch.Span);
    }

    public static byte[] Snapshot(this PartitionState state, long end = 1000) => state.Snapshot(new Offset(end)).Write().ToArray();

    public static PartitionState Restore(byte[] snapshot, long end = 1000) => PartitionState.ReadSnapshot(snapshot, new Offset(end)).Value;

    /// <summary>A state that applied these, every one of them in line.</summary>
    public static PartitionState StateAfter(params Batch[] batches)
    {
        PartitionState state = new();
        foreach (Batch batch in batches)
        {
            Assert.True(state.Apply(batch));
        }

        return state;
    }
}
