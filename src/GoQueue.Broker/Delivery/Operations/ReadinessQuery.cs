using System.Buffers;
using System.Text;
using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Core.Fields;

namespace GoQueue.Broker.Delivery.Operations;

/// <summary>
/// Asks a node for a consumer's lease count and for the readiness of partitions that it leads, and subscribes the sender to hints
/// (docs/internals/protocols/dispatch.md).
/// </summary>
internal sealed record ReadinessQuery(GroupId Group, string Consumer, IReadOnlyList<TopicPartition> Partitions)
{
    private const int PartitionSize = 16 + 4;

    public static ReadinessQuery? Read(ReadOnlySpan<byte> body)
    {
        FieldReader from = new(body);
        GroupId group = new(from.ReadGuid());
        string consumer = Encoding.UTF8.GetString(from.ReadBlob(int.MaxValue));
        TopicPartition[] partitions = new TopicPartition[from.ReadCount(PartitionSize, int.MaxValue)];
        for (int i = 0; i < partitions.Length; i++)
        {
            partitions[i] = new TopicPartition(new TopicId(from.ReadGuid()), new PartitionIndex(from.ReadInt32()));
        }

        return from.IsAtEnd ? new ReadinessQuery(group, consumer, partitions) : null;
    }

    public SharedBuffer Encode()
    {
        ArrayBufferWriter<byte> to = new(64 + (Partitions.Count * PartitionSize));
        to.WriteGuid(Group.Value);
        to.WriteBlob(Encoding.UTF8.GetBytes(Consumer));
        to.WriteInt32(Partitions.Count);
        foreach (TopicPartition partition in Partitions)
        {
            to.WriteGuid(partition.Topic.Value);
            to.WriteInt32(partition.Partition.Value);
        }

        return SharedBuffer.CopyOf(to.WrittenSpan);
    }
}

/// <param name="Leased">The consumer's leased messages in all partitions that the node leads.</param>
/// <param name="Partitions">In the order of the query.</param>
internal sealed record ReadinessReply(int Leased, IReadOnlyList<Readiness> Partitions)
{
    public static ReadinessReply? Read(ReadOnlySpan<byte> body)
    {
        FieldReader from = new(body);
        int leased = from.ReadInt32();
        Readiness[] partitions = new Readiness[from.ReadCount(Readiness.Size, int.MaxValue)];
        for (int i = 0; i < partitions.Length; i++)
        {
            partitions[i] = Readiness.Read(ref from);
        }

        return from.IsAtEnd && leased >= 0 ? new ReadinessReply(leased, partitions) : null;
    }

    public SharedBuffer Encode()
    {
        ArrayBufferWriter<byte> to = new(8 + (Partitions.Count * Readiness.Size));
        to.WriteInt32(Leased);
        to.WriteInt32(Partitions.Count);
        foreach (Readiness partition in Partitions)
        {
            partition.Write(to);
        }

        return SharedBuffer.CopyOf(to.WrittenSpan);
    }
}
