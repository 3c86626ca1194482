using System.Security.Cryptography;
using System.Text;
using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Metadata;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Backups;
using GoQueue.Metadata.Policy;
using GoQueue.Metadata.Topics;

namespace GoQueue.Broker.Backups;

/// <summary>A topic of a backup, and its adaptation to the cluster that restores it.</summary>
/// <param name="Name">The name of the restored topic.</param>
internal sealed record SavedTopic(TopicImage Topic, string Name, ProducerId NextProducerId)
{
    /// <summary>Whether the topic is restored without its logs.</summary>
    public bool IsEmpty { get; init; }

    /// <summary>Whether a standby has stored the logs in advance. Their nodes are then fixed, and their segments can be old.</summary>
    public bool IsStaged { get; init; }

    /// <summary>The time from which retention continues, so that expired messages stay expired. Null restarts retention.</summary>
    public UnixMillis? RetentionTime { get; init; }

    /// <summary>The sources of the backup's dead-letter topics.</summary>
    public DeadLetterSources Sources { get; init; } = DeadLetterSources.Empty;

    public static Result<SavedTopic> Read(ReadOnlySpan<byte> entry, string prefix) =>
        !BackupEntries.Decode(entry).TryGet(out MetadataImage? image, out Error error) ? error
        : image.Topics is not [TopicImage topic] ? new Error(ErrorCode.InvalidArgument, "the entry is not a topic")
        : TopicName.ValidateQualified(prefix + topic.Name) is { } invalid ? invalid
        : new SavedTopic(topic, prefix + topic.Name, image.NextProducerId) { Sources = image.DeadLetterSources };

    /// <summary>
    /// Derives the id of the restored topic, so that a resumed restore finds its uploads. The original id is not reused: a client that has
    /// read past the end of the backup must notice that later offsets now refer to different messages.
    /// </summary>
    public TopicId IdIn(MetadataImage image, string backupId) =>
        Enumerable
            .Range(0, int.MaxValue)
            .Select(attempt => SHA256.HashData(Encoding.UTF8.GetBytes($"{image.ClusterId} {backupId} {Topic.Id} {Name} {attempt}")))
            .Select(static hash => new TopicId(new Guid(hash.AsSpan(0, 16))))
            .First(id => image.TryGetTopic(id, out TopicImage? topic) ? topic.Name == Name : !image.IsDeleted(id));

    /// <summary>Places the partitions, with a lower replication factor if the cluster is too small.</summary>
    /// <param name="self">The only replica if no broker is registered.</param>
    public Result<RestoreReplicas[]> Place(MetadataImage image, TopicId id, NodeId self)
    {
        if (image.Brokers.Count == 0)
        {
            return Topic.Partitions.Select(_ => new RestoreReplicas(NodeList.Of(self), NodeList.Of(self))).ToArray();
        }

        int factor = Math.Clamp(image.Brokers.Count(static broker => !broker.IsDraining), 1, Topic.Settings.ReplicationFactor);
        (HashRange[] keys, int seed) = ([.. Topic.Partitions.Select(static partition => partition.Keys)], id.Value.GetHashCode());
        return (IsStaged ? Placement.PlaceStably(image, keys, factor, seed) : Placement.Place(image, 0, keys, factor, seed)).TryGet(
            out IReadOnlyList<PartitionImage>? placed,
            out Error error
        )
            ? placed.Select(static partition => new RestoreReplicas(partition.Replicas, partition.InSync)).ToArray()
            : error;
    }

    public TopicSettings SettingsFor(int replicas) =>
        replicas >= Topic.Settings.ReplicationFactor
            ? Topic.Settings
            : ReplicationPolicy.Apply(
                new TopicSettingsPatch
                {
                    ReplicationFactor = replicas,
                    MinInSyncReplicas = Math.Clamp(replicas - 1, 1, Topic.Settings.MinInSyncReplicas),
                },
                Topic.Settings,
                FeatureLevel.PendingMinInSync
            );

    /// <summary>
    /// Returns the entry that creates the restored topic. Segments restart their retention period when they are built. A pause does the
    /// same for tiered ranges, and for the timestamps by which an SQS queue expires. It covers all time, because an earlier restore or
    /// <c>keepUnsettled</c> can keep messages of any age. After a promotion, it covers only the time since the backup.
    /// </summary>
    /// <param name="epoch">Higher than every leader epoch in the restored logs.</param>
    public MetadataImage ToEntry(TopicId id, IReadOnlyList<RestoreReplicas> placement, LeaderEpoch epoch, UnixMillis now) =>
        IsStaged || Topic.Settings is { Tiered: true } or { TimestampType: TimestampType.Append }
            ? BackupEntries.WithPause(
                EntryOf(id, placement, epoch),
                new RetentionPause(Math.Max(0, now.Value - (RetentionTime?.Value ?? 0)), now)
            )
            : EntryOf(id, placement, epoch);

    private MetadataImage EntryOf(TopicId id, IReadOnlyList<RestoreReplicas> placement, LeaderEpoch epoch) =>
        BackupEntries.Of(
            new TopicImage
            {
                Id = id,
                Name = Name,
                Settings = SettingsFor(placement[0].Replicas.Count),
                Partitions =
                [
                    .. Topic.Partitions.Zip(placement, (saved, nodes) =>
                        PartitionImage.New(saved.Index, saved.Keys, nodes.Replicas) with
                        {
                            Origin = IsEmpty ? null : saved.Origin,
                            InSync = nodes.InSync,
                            Leader = nodes.InSync[0],
                            LeaderEpoch = epoch,
                        }
                    ),
                ],
                Version = Topic.Version,
                LastChange = Topic.LastChange,
                FlushedSince = Topic.FlushedSince,
                Created = Topic.Created,
                Creator = Topic.Creator,
            },
            NextProducerId,
            Sources.ProtectingCopy(Topic.Name, Name)
        );
}
