using System.Buffers.Binary;
using GoQueue.Broker.Groups;
using GoQueue.Core;
using GoQueue.Core.Records;

namespace GoQueue.PlantedFaults;

/// <summary>Makes another answer of a true one, in which priorities are not kept. It has its own references on its buffers.</summary>
internal static class PriorityForgery
{
    /// <summary>Every batch has the next priority.</summary>
    public static PollResult Mix(PollResult result) =>
        new([.. result.Partitions.Select(static polled => polled with { Slices = [.. polled.Slices.Select(Mix)] })])
        {
            Received = result.Received,
        };

    /// <param name="hidden">What was left out.</param>
    public static PollResult WithoutBackground(PollResult result, out Receipt?[] hidden)
    {
        List<Receipt?> left = [];
        List<PolledPartition> shown = [];
        foreach (PolledPartition polled in result.Partitions)
        {
            ILookup<bool, LeasedRange> leases = polled.Leases.ToLookup(lease =>
                polled.Slices.Any(slice => IsBackground(slice, lease.First))
            );
            left.AddRange(leases[true].Select(lease => (Receipt?)new Receipt(polled.Partition, lease.First, lease.Count, lease.Delivery)));
            if (leases[false].Any())
            {
                shown.Add(
                    polled with
                    {
                        Slices = [.. polled.Slices.Select(static slice => slice with { Buffer = slice.Buffer.Retain() })],
                        Leases = [.. leases[false]],
                    }
                );
            }
        }

        hidden = [.. left];
        return new PollResult(shown) { Received = result.Received };
    }

    private static BufferSlice Mix(BufferSlice slice)
    {
        byte[] copy = slice.Span.ToArray();
        for (int at = 0; at < copy.Length; )
        {
            Span<byte> batch = copy.AsSpan(at);
            RecordBatchHeader header = new(batch);
            batch = batch[..(int)header.TotalSize];
            int lane = ((int)header.Lane + 1) % 5;
            BinaryPrimitives.WriteInt16BigEndian(
                batch[RecordBatchLayout.Attributes..],
                (short)((header.Attributes & ~RecordBatchLayout.LaneMask) | (lane << RecordBatchLayout.LaneShift))
            );
            BinaryPrimitives.WriteUInt32BigEndian(batch[RecordBatchLayout.Crc..], Crc32C.Compute(RecordBatchHeader.CrcCovered(batch)));
            at += batch.Length;
        }

        return BufferSlice.CopyOf(copy);
    }

    private static bool IsBackground(in BufferSlice slice, Offset message)
    {
        foreach (ReadOnlySpan<byte> batch in new RecordBatchSequence(slice.Span))
        {
            RecordBatchHeader header = new(batch);
            if (header.BaseOffset <= message && message < header.NextOffset)
            {
                return header.Lane == PriorityLane.Background;
            }
        }

        return false;
    }
}
