using System.Buffers;
using GoQueue.Core;
using GoQueue.Core.Fields;

namespace GoQueue.Broker.Delivery.Operations;

/// <summary>A one-way message about one group in one partition (docs/internals/protocols/dispatch.md).</summary>
/// <param name="Hint">From the leader: the partition's new readiness. Null for a confirmation.</param>
/// <param name="Confirmed">To the leader: a delivery that the sender has handed to its client.</param>
internal readonly record struct DeliveryNotice(GroupId Group, TopicPartition Partition, Readiness? Hint, long Confirmed)
{
    private const int SmallestSize = 16 + 16 + 4 + 1 + 8;

    /// <summary>Returns null for a malformed message.</summary>
    public static DeliveryNotice[]? Read(ReadOnlySpan<byte> body)
    {
        FieldReader from = new(body);
        DeliveryNotice[] notices = new DeliveryNotice[from.ReadCount(SmallestSize, int.MaxValue)];
        for (int i = 0; i < notices.Length; i++)
        {
            GroupId group = new(from.ReadGuid());
            TopicPartition partition = new(new TopicId(from.ReadGuid()), new PartitionIndex(from.ReadInt32()));
            notices[i] = from.ReadBoolean()
                ? new DeliveryNotice(group, partition, Readiness.Read(ref from), 0)
                : new DeliveryNotice(group, partition, null, from.ReadInt64());
        }

        return from.IsAtEnd ? notices : null;
    }

    public static SharedBuffer Encode(IReadOnlyList<DeliveryNotice> notices)
    {
        ArrayBufferWriter<byte> to = new(4 + (notices.Count * (SmallestSize + Readiness.Size)));
        to.WriteInt32(notices.Count);
        foreach (DeliveryNotice notice in notices)
        {
            to.WriteGuid(notice.Group.Value);
            to.WriteGuid(notice.Partition.Topic.Value);
            to.WriteInt32(notice.Partition.Partition.Value);
            to.WriteBoolean(notice.Hint is not null);
            if (notice.Hint is { } hint)
            {
                hint.Write(to);
            }
            else
            {
                to.WriteInt64(notice.Confirmed);
            }
        }

        return SharedBuffer.CopyOf(to.WrittenSpan);
    }
}
