using System.Buffers;
using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Core.Fields;

namespace GoQueue.Broker.Delivery.Operations;

/// <summary>A request to release what lease requests have leased or will lease, because their sender has given up on them.</summary>
internal sealed record ReleaseOperation(GroupId Group, IReadOnlyList<long> Deliveries)
{
    public static ReleaseOperation? Read(ReadOnlySpan<byte> body)
    {
        FieldReader from = new(body);
        GroupId group = new(from.ReadGuid());
        long[] deliveries = new long[from.ReadCount(sizeof(long), int.MaxValue)];
        for (int i = 0; i < deliveries.Length; i++)
        {
            deliveries[i] = from.ReadInt64();
        }

        return from.IsAtEnd ? new ReleaseOperation(group, deliveries) : null;
    }

    public PartitionOperation ToOperation()
    {
        ArrayBufferWriter<byte> to = new(20 + (Deliveries.Count * sizeof(long)));
        to.WriteGuid(Group.Value);
        to.WriteInt32(Deliveries.Count);
        foreach (long delivery in Deliveries)
        {
            to.WriteInt64(delivery);
        }

        return new PartitionOperation(OperationKind.ReleaseDeliveries, to.WrittenMemory)
        {
            IsIdempotent = true,
            Timeout = PollBudget.Request,
        };
    }
}
