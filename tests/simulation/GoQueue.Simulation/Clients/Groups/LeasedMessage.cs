using GoQueue.Broker.Groups;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Simulation.World;

namespace GoQueue.Simulation.Clients.Groups;

/// <summary>A message as a consumer of a group got it.</summary>
/// <param name="Value">As <see cref="MessageValue"/> has it.</param>
/// <param name="Delivery">Part of its receipt.</param>
/// <param name="First">First message of the range that it was leased in: one receipt can stand for several messages of a range.</param>
/// <param name="Attempt">Which delivery it is, from 1, as the broker says.</param>
internal readonly record struct LeasedMessage(TopicPartition Partition, Offset Offset, long Value, long Delivery, Offset First, int Attempt)
{
    /// <summary>Priority with which it came.</summary>
    public PriorityLane Lane { get; init; }

    /// <summary>What one poll brought, in the order of its leases. Every leased offset has its message in the answer.</summary>
    public static List<LeasedMessage> Read(PollResult result, string reader)
    {
        List<LeasedMessage> messages = [];
        foreach (PolledPartition polled in result.Partitions)
        {
            Dictionary<Offset, long> values = Values(polled.Slices);
            foreach (LeasedRange lease in polled.Leases)
            {
                for (int i = 0; i < lease.Count; i++)
                {
                    Offset offset = lease.First + i;
                    SimulationFailure.Unless(
                        values.TryGetValue(offset, out long value),
                        "Q10",
                        $"{reader} is told that it has leased {offset} of {polled.Partition}, and the answer does not hold a message there"
                    );
                    messages.Add(
                        new LeasedMessage(polled.Partition, offset, value, lease.Delivery, lease.First, lease.Attempt)
                        {
                            Lane = LaneOf(polled.Slices, offset),
                        }
                    );
                }
            }
        }

        return messages;
    }

    private static PriorityLane LaneOf(IReadOnlyList<BufferSlice> slices, Offset offset)
    {
        foreach (BufferSlice slice in slices)
        {
            foreach (ReadOnlySpan<byte> batch in new RecordBatchSequence(slice.Span))
            {
                RecordBatchHeader header = new(batch);
                if (header.BaseOffset <= offset && offset < header.NextOffset)
                {
                    return header.Lane;
                }
            }
        }

        return PriorityLane.Normal;
    }

    /// <summary>The messages of whole batches, by their offsets.</summary>
    public static Dictionary<Offset, long> Values(IReadOnlyList<BufferSlice> slices)
    {
        Dictionary<Offset, long> values = [];
        foreach (BufferSlice slice in slices)
        {
            foreach (ReadOnlySpan<byte> batch in new RecordBatchSequence(slice.Span))
            {
                if (new RecordBatchHeader(batch).IsControl)
                {
                    continue;
                }

                using RecordBatchReader reader = RecordBatchReader.Open(batch, RecordReadLimits.Default, out Error? damage);
                SimulationFailure.Unless(damage is null, "L7", $"a batch of a group cannot be read: {damage}");
                foreach (Record record in reader)
                {
                    values[record.Offset] = MessageValue.Read(record);
                }
            }
        }

        return values;
    }
}
