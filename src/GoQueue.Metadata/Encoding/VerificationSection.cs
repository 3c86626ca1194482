using System.Buffers;
using GoQueue.Core;
using GoQueue.Core.Fields;
using GoQueue.Metadata.Topics;

namespace GoQueue.Metadata.Encoding;

/// <summary>
/// The optional snapshot section with the unverified replicas and the cleared loss reports (docs/internals/formats/metadata-snapshot.md).
/// </summary>
internal sealed record VerificationSection(long LossClearedThrough, (TopicPartition Partition, short Bits)[] Unverified)
{
    private const byte Section = 121;
    private const int RowBytes = 16 + 4 + 2;

    /// <summary>Writes nothing if the section would be empty, as it always is below format level 3.</summary>
    public static void Write(IBufferWriter<byte> to, MetadataImage image)
    {
        List<(TopicPartition Partition, short Bits)> rows = [];
        foreach (TopicImage topic in image.Topics.Concat(image.DeletedTopics.All.Select(static deleted => deleted.Topic)))
        {
            foreach (PartitionImage partition in topic.Partitions.Where(static partition => partition.Unverified.Count > 0))
            {
                rows.Add((new TopicPartition(topic.Id, partition.Index), PartitionFields.Bits(partition.Unverified, partition.Replicas)));
            }
        }

        if (rows.Count == 0 && image.LossClearedThrough == 0)
        {
            return;
        }

        to.WriteByte(Section);
        to.WriteInt64(image.LossClearedThrough);
        to.WriteInt32(rows.Count);
        foreach ((TopicPartition partition, short bits) in rows.OrderBy(static row => row.Partition))
        {
            to.WriteTopicId(partition.Topic);
            to.WriteInt32(partition.Partition.Value);
            to.WriteInt16(bits);
        }
    }

    /// <summary>Returns null if the snapshot has no such section.</summary>
    public static VerificationSection? Read(ref FieldReader from)
    {
        FieldReader ahead = from;
        if (ahead.ReadByte() != Section)
        {
            return null;
        }

        from.ReadByte();
        long cleared = from.ReadNumber();
        (TopicPartition Partition, short Bits)[] rows = new (TopicPartition, short)[from.ReadCount(RowBytes, int.MaxValue)];
        for (int i = 0; i < rows.Length; i++)
        {
            rows[i] = (new TopicPartition(from.ReadTopicId(), new PartitionIndex(from.ReadInt32())), from.ReadInt16());
            if (i > 0 && rows[i - 1].Partition.CompareTo(rows[i].Partition) >= 0)
            {
                from.Break();
            }
        }

        if (rows.Length == 0 && cleared == 0)
        {
            from.Break();
        }

        return new VerificationSection(cleared, rows);
    }

    /// <summary>Returns the image with the contents of this section, or null if they do not fit its partitions.</summary>
    public MetadataImage? ApplyTo(MetadataImage image)
    {
        foreach (IGrouping<TopicId, (TopicPartition Partition, short Bits)> rows in Unverified.GroupBy(static row => row.Partition.Topic))
        {
            image.DeletedTopics.TryGet(rows.Key, out DeletedTopic? deleted);
            TopicImage? topic = image.TryGetTopic(rows.Key, out TopicImage? live) ? live : deleted?.Topic;
            if (topic is null || Mark(topic, rows) is not { } marked)
            {
                return null;
            }

            image = deleted is null
                ? image with
                {
                    Registry = image.Registry.Replace(topic.WithStored(marked), []),
                }
                : image with
                {
                    DeletedTopics = image.DeletedTopics.With(deleted with { Topic = topic.WithStored(marked) }),
                };
        }

        return LossClearedThrough <= image.Version ? image with { LossClearedThrough = LossClearedThrough } : null;
    }

    private static List<PartitionImage>? Mark(TopicImage topic, IEnumerable<(TopicPartition Partition, short Bits)> rows)
    {
        List<PartitionImage> marked = [];
        foreach ((TopicPartition id, short bits) in rows)
        {
            if (id.Partition.Value < 0 || id.Partition.Value >= topic.Partitions.Count)
            {
                return null;
            }

            PartitionImage stored = topic.Partitions[id.Partition.Value];
            NodeList nodes = stored.Replicas.Where(node => (bits & (1 << stored.Replicas.IndexOf(node))) != 0);
            marked.Add(stored with { Unverified = nodes });
            if (bits == 0 || PartitionFields.Bits(nodes, stored.Replicas) != bits || marked[^1].CheckConsistency() is not null)
            {
                return null;
            }
        }

        return marked;
    }
}
