using System.Buffers;
using System.Collections.Immutable;
using GoQueue.Core;
using GoQueue.Core.Fields;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Topics;
using GoQueue.Metadata.Transactions;

namespace GoQueue.Metadata.Encoding;

/// <summary>Deleted topics in commands and snapshots (docs/internals/formats/metadata-commands.md, metadata-snapshot.md).</summary>
internal static class DeletedTopicFields
{
    private const int SmallestMarker = 16 + 4 + 8 + 2 + 1 + 1;
    private const int PauseSize = 16 + 8 + 8;

    /// <summary>Writes the fields that follow the command version. A permanent deletion uses version 1.</summary>
    public static void WriteDeletion(this IBufferWriter<byte> to, DeleteTopicCommand delete)
    {
        to.WriteTopicId(delete.Id);
        if (!delete.KeptUntil.IsNone)
        {
            to.WriteInt64(delete.At.Value);
            to.WriteInt64(delete.KeptUntil.Value);
        }
    }

    public static DeleteTopicCommand ReadDeletion(this ref FieldReader from, short version)
    {
        DeleteTopicCommand delete = new(from.ReadTopicId());
        if (version == 1)
        {
            return delete;
        }

        delete = delete with { At = new UnixMillis(from.ReadInt64()), KeptUntil = new UnixMillis(from.ReadInt64()) };
        if (delete.KeptUntil.IsNone)
        {
            from.Break(); // Not canonical: this value is encoded as version 1.
        }

        return delete;
    }

    public static void WriteDeletedTopics(this IBufferWriter<byte> to, DeletedTopics deleted, bool haveCreators)
    {
        to.WriteInt32(deleted.Count);
        foreach (DeletedTopic topic in deleted.All)
        {
            to.WriteTopic(topic.Topic, haveCreators);
            to.WriteInt64(topic.Version);
            to.WriteInt64(topic.DeletedAt.Value);
            to.WriteInt64(topic.KeptUntil.Value);
        }

        to.WriteInt32(deleted.MissedMarkers.Count);
        foreach (MissedMarker marker in deleted.MissedMarkers)
        {
            to.WriteTopicId(marker.Partition.Topic);
            to.WriteInt32(marker.Partition.Partition.Value);
            to.WriteInt64(marker.Markers.Producer.Value);
            to.WriteInt16(marker.Markers.Epoch);
            to.WriteBoolean(marker.IsCommit);
            to.WriteBoolean(marker.KeepsSequence);
        }

        to.WriteInt32(deleted.Pauses.Count);
        foreach ((TopicId id, RetentionPause pause) in deleted.Pauses)
        {
            to.WriteTopicId(id);
            to.WriteInt64(pause.Millis);
            to.WriteInt64(pause.Until.Value);
        }
    }

    /// <summary>Returns null if the data is truncated, unsorted or out of range.</summary>
    /// <param name="version">The image version.</param>
    /// <param name="topics">The live topics and the ids of permanently deleted topics.</param>
    public static DeletedTopics? ReadDeletedTopics(
        this ref FieldReader from,
        Dictionary<string, NodeId> nodes,
        long version,
        byte format,
        TopicRegistry topics
    )
    {
        ImmutableSortedDictionary<TopicId, DeletedTopic>.Builder byId = DeletedTopics.None.ById.ToBuilder();
        TopicId last = default;
        for (int left = from.ReadCount(TopicImageFields.SmallestTopic + 24, DeletedTopics.MaxCount); left > 0; left--)
        {
            TopicImage? topic = from.ReadTopic(nodes, format);
            DeletedTopic deleted = new(topic!, from.ReadInt64(), new UnixMillis(from.ReadInt64()), new UnixMillis(from.ReadInt64()));
            bool fits =
                topic is not null
                && !from.IsBroken
                && topic.CheckTopic(version) is null
                && topic.Partitions.All(static partition => partition.IsOffline)
                && deleted.Version >= topic.Version
                && deleted.Version <= topic.LastChange
                && !deleted.DeletedAt.IsNone
                && deleted.KeptUntil > deleted.DeletedAt
                && last.CompareTo(topic.Id) < 0
                && !topics.TryGet(topic.Id, out _)
                && !topics.IsDeleted(topic.Id);
            if (!fits)
            {
                return null;
            }

            byId.Add(topic!.Id, deleted);
            last = topic.Id;
        }

        ImmutableSortedSet<MissedMarker>? markers = ReadMarkers(ref from, IsKnown);
        ImmutableSortedDictionary<TopicId, RetentionPause>? pauses = markers is null ? null : ReadPauses(ref from, IsKnown);
        return pauses is null
            ? null
            : new DeletedTopics
            {
                ById = byId.ToImmutable(),
                MissedMarkers = markers!,
                Pauses = pauses,
            };

        bool IsKnown(TopicId id) => byId.ContainsKey(id) || topics.TryGet(id, out _);
    }

    private static ImmutableSortedSet<MissedMarker>? ReadMarkers(ref FieldReader from, Func<TopicId, bool> isKnown)
    {
        MissedMarker[] markers = new MissedMarker[from.ReadCount(SmallestMarker, int.MaxValue)];
        for (int i = 0; i < markers.Length; i++)
        {
            TopicPartition partition = new(from.ReadTopicId(), new PartitionIndex(from.ReadInt32()));
            markers[i] = new MissedMarker(
                partition,
                new TransactionId(new ProducerId(from.ReadInt64()), from.ReadInt16()),
                from.ReadBoolean(),
                from.ReadBoolean()
            );
            bool fits =
                isKnown(partition.Topic)
                && partition.Partition.Value >= 0
                && !markers[i].Markers.Producer.IsNone
                && markers[i].Markers.Epoch >= 0;
            if (from.IsBroken || !fits || (i > 0 && markers[i - 1].CompareTo(markers[i]) >= 0))
            {
                return null;
            }
        }

        return from.IsBroken ? null : [.. markers];
    }

    private static ImmutableSortedDictionary<TopicId, RetentionPause>? ReadPauses(ref FieldReader from, Func<TopicId, bool> isKnown)
    {
        ImmutableSortedDictionary<TopicId, RetentionPause>.Builder pauses = DeletedTopics.None.Pauses.ToBuilder();
        TopicId last = default;
        for (int left = from.ReadCount(PauseSize, int.MaxValue); left > 0; left--)
        {
            TopicId id = from.ReadTopicId();
            RetentionPause pause = new(from.ReadInt64(), new UnixMillis(from.ReadInt64()));
            if (from.IsBroken || !isKnown(id) || last.CompareTo(id) >= 0 || pause.Millis < 0 || pause.Until.IsNone)
            {
                return null;
            }

            pauses.Add(id, pause);
            last = id;
        }

        return from.IsBroken ? null : pauses.ToImmutable();
    }
}
