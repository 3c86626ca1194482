using System.Buffers;
using GoQueue.Core;
using GoQueue.Core.Fields;
using GoQueue.Core.Peers;
using GoQueue.Metadata.Tenants;
using GoQueue.Metadata.Topics;

namespace GoQueue.Metadata.Encoding;

/// <summary>Whole topics in snapshots (docs/internals/formats/metadata-snapshot.md).</summary>
internal static class TopicImageFields
{
    public const int SmallestTopic = 16 + 2 + 8 + 8;

    public static void WriteTopic(this IBufferWriter<byte> to, TopicImage topic, bool haveCreators, byte level = FormatLevel.Newest)
    {
        to.WriteTopicId(topic.Id);
        to.WriteName(topic.Name);
        to.WriteInt64(topic.Version);
        to.WriteInt64(topic.LastChange);
        to.WriteInt64(topic.FlushedSince);
        to.WriteInt64(topic.Created.Value);
        to.WriteSettings(topic.Settings, level);
        to.WritePartitions(topic.Partitions);
        if (level == FormatLevel.First)
        {
            return;
        }

        to.WriteOrigins(topic.Partitions);
        if (haveCreators)
        {
            to.WriteCreator(topic.Creator);
        }
    }

    /// <summary>Reads a topic, or returns null if it is truncated. <see cref="CheckTopic"/> validates the content.</summary>
    public static TopicImage? ReadTopic(this ref FieldReader from, Dictionary<string, NodeId> nodes, byte format)
    {
        TopicImage topic = new()
        {
            Id = from.ReadTopicId(),
            Name = from.ReadName(TopicName.MaxStoredLength),
            Version = from.ReadInt64(),
            LastChange = from.ReadInt64(),
            FlushedSince = from.ReadInt64(),
            Created = new UnixMillis(from.ReadInt64()),
            Settings = from.ReadSettings(format),
            Partitions = format < 5 ? from.ReadPartitions(nodes) : from.ReadOrigins(from.ReadPartitions(nodes)),
            Creator = format < 6 ? Creator.None : from.ReadCreator(mayBeNone: true),
        };
        return from.IsBroken ? null : topic;
    }

    public static TopicImage? ReadTopicV1(this ref FieldReader from, Dictionary<string, NodeId> nodes)
    {
        TopicId id = from.ReadTopicId();
        string name = from.ReadName(TopicName.MaxStoredLength);
        long version = from.ReadInt64();
        UnixMillis created = new(from.ReadInt64());
        TopicSettings settings = from.ReadSettings(1);
        TopicImage topic = new()
        {
            Id = id,
            Name = name,
            Version = version,
            LastChange = version,
            FlushedSince = settings.FlushMode == TopicFlushMode.Flush ? 0 : -1,
            Created = created,
            Settings = settings,
            Partitions = from.ReadPartitionsV1(nodes),
        };
        return from.IsBroken ? null : topic;
    }

    /// <summary>Returns null if the topic is valid, or else the reason.</summary>
    /// <param name="version">The image version.</param>
    public static string? CheckTopic(this TopicImage topic, long version)
    {
        Error? broken = TopicIds.Validate(topic.Id)
            ?? TopicName.ValidateQualified(topic.Name)
            ?? topic.Settings.ValidateStored()
            ?? PartitionLayout.Validate(topic.Partitions);
        if (broken is { } rule)
        {
            return rule.Detail;
        }

        return
            topic.Version >= 1
            && topic.LastChange >= topic.Version
            && topic.LastChange <= version
            && topic.FlushedSince >= -1
            && topic.FlushedSince <= version
            && topic.FlushedSince < 0 == (topic.Settings.FlushMode != TopicFlushMode.Flush)
            ? null
            : "its versions are out of bounds";
    }
}
