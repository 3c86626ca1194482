using System.Buffers;
using System.Collections.Immutable;
using GoQueue.Core;
using GoQueue.Core.Fields;
using GoQueue.Metadata.Offsets;

namespace GoQueue.Metadata.Groups;

/// <summary>
/// How far the log of an SNS topic is relayed. It is the committed offset of the topic's group, so a backup never has progress without
/// the copies (ADR 0068).
/// </summary>
/// <param name="Relayed">The subscriptions that do not lag have all earlier messages.</param>
/// <param name="Lagging">The next offset of each other subscription.</param>
public sealed record SnsProgress(Offset Relayed, ImmutableSortedDictionary<Guid, Offset> Lagging)
{
    private const int EntryBytes = 16 + sizeof(long);

    /// <summary>No subscription needs an earlier message.</summary>
    public Offset First => Lagging.Values.Append(Relayed).Min();

    public static SnsProgress Of(MetadataImage image, GroupId group, TopicPartition log)
    {
        StoredOffset? stored = image.Offsets.Find(group, log);
        SnsProgress plain = new(stored?.Offset ?? Offset.Zero, ImmutableSortedDictionary<Guid, Offset>.Empty);
        if (stored is not { Metadata.Length: > 0 })
        {
            return plain;
        }

        FieldReader from = new(Convert.FromBase64String(stored.Metadata));
        SnsProgress read = plain with { Relayed = new Offset(from.ReadInt64()) };
        for (int left = from.ReadCount(EntryBytes, int.MaxValue); left > 0; left--)
        {
            read = read with { Lagging = read.Lagging.SetItem(from.ReadGuid(), new Offset(from.ReadInt64())) };
        }

        return from.IsAtEnd ? read : plain;
    }

    public StoredOffset ToStored(TopicPartition log)
    {
        ArrayBufferWriter<byte> to = new();
        to.WriteInt64(Relayed.Value);
        to.WriteInt32(Lagging.Count);
        foreach ((Guid subscription, Offset next) in Lagging)
        {
            to.WriteGuid(subscription);
            to.WriteInt64(next.Value);
        }

        return new StoredOffset(log, First, Metadata: Lagging.IsEmpty ? string.Empty : Convert.ToBase64String(to.WrittenSpan));
    }
}
