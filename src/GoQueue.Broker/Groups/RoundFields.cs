using System.Buffers;
using GoQueue.Core;
using GoQueue.Core.Fields;

namespace GoQueue.Broker.Groups;

/// <summary>Encodes rebalance steps and their responses for the peer protocol (docs/internals/protocols/group-calls.md).</summary>
internal static class RoundFields
{
    private const byte Offer = 1;
    private const byte Sync = 2;
    private const byte Check = 3;
    private const byte Describe = 4;
    private const int SmallestPart = 2 + 4 + 4;
    private const int PartitionSize = 16 + 4;

    public static void WriteStep(this IBufferWriter<byte> to, RoundStep step)
    {
        switch (step)
        {
            case RoundStep.Offer offer:
                to.WriteByte(Offer);
                to.WriteGuid(offer.Ticket);
                to.WriteName(offer.Family);
                WriteParts(to, offer.Protocols);
                to.WriteInt32((int)offer.RebalanceTimeout.TotalMilliseconds);
                break;
            case RoundStep.Sync sync:
                to.WriteByte(Sync);
                to.WriteInt32(sync.Generation);
                WriteParts(to, sync.Shares);
                break;
            case RoundStep.Check check:
                to.WriteByte(Check);
                to.WriteInt32(check.Generation);
                break;
            case RoundStep.Describe:
                to.WriteByte(Describe);
                break;
        }
    }

    /// <summary>Parses a step. Returns null for an unknown kind.</summary>
    public static RoundStep? ReadStep(this ref FieldReader from) =>
        from.ReadByte() switch
        {
            Offer => new RoundStep.Offer(
                from.ReadGuid(),
                from.ReadName(RoundStep.MaxNameLength),
                ReadParts(ref from),
                TimeSpan.FromMilliseconds(from.ReadInt32())
            ),
            Sync => new RoundStep.Sync(from.ReadInt32(), ReadParts(ref from)),
            Check => new RoundStep.Check(from.ReadInt32()),
            Describe => new RoundStep.Describe(),
            _ => null,
        };

    public static void WriteRoundResponse(this IBufferWriter<byte> to, AssignmentRoundResponse response)
    {
        to.WriteByte((byte)response.Outcome);
        to.WriteInt32(response.Generation);
        to.WriteName(response.Protocol);
        to.WriteName(response.Leader);
        WriteParts(to, response.Parts);
    }

    public static AssignmentRoundResponse ReadRoundResponse(this ref FieldReader from)
    {
        AssignmentRoundResponse response = new((RoundOutcome)from.ReadByte())
        {
            Generation = from.ReadInt32(),
            Protocol = from.ReadName(RoundStep.MaxNameLength),
            Leader = from.ReadName(RoundStep.MaxNameLength),
            Parts = ReadParts(ref from),
        };
        if (!Enum.IsDefined(response.Outcome))
        {
            from.Break();
        }

        return response;
    }

    public static void WritePartitions(this IBufferWriter<byte> to, IReadOnlyList<TopicPartition> partitions)
    {
        to.WriteInt32(partitions.Count);
        foreach (TopicPartition partition in partitions)
        {
            to.WriteGuid(partition.Topic.Value);
            to.WriteInt32(partition.Partition.Value);
        }
    }

    public static TopicPartition[] ReadPartitions(this ref FieldReader from, int maxCount)
    {
        TopicPartition[] partitions = new TopicPartition[from.ReadCount(PartitionSize, maxCount)];
        for (int i = 0; i < partitions.Length; i++)
        {
            partitions[i] = new TopicPartition(new TopicId(from.ReadGuid()), new PartitionIndex(from.ReadInt32()));
        }

        return partitions;
    }

    private static void WriteParts(IBufferWriter<byte> to, IReadOnlyList<RoundPart> parts)
    {
        to.WriteInt32(parts.Count);
        foreach (RoundPart part in parts)
        {
            to.WriteName(part.Name);
            to.WriteBlob(part.Data);
            to.WritePartitions(part.Partitions);
        }
    }

    private static RoundPart[] ReadParts(ref FieldReader from)
    {
        RoundPart[] parts = new RoundPart[from.ReadCount(SmallestPart, RoundStep.MaxParts)];
        for (int i = 0; i < parts.Length; i++)
        {
            parts[i] = new RoundPart(from.ReadName(RoundStep.MaxNameLength), from.ReadBlob(RoundStep.MaxBytes).ToArray())
            {
                Partitions = from.ReadPartitions(RoundStep.MaxParts),
            };
        }

        return parts;
    }
}
