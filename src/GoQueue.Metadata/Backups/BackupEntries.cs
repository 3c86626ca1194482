using System.Buffers;
using GoQueue.Core;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Offsets;
using GoQueue.Metadata.Schemas;
using GoQueue.Metadata.Settings;
using GoQueue.Metadata.Snapshots;
using GoQueue.Metadata.Tenants;
using GoQueue.Metadata.Topics;

namespace GoQueue.Metadata.Backups;

/// <summary>
/// Splits the metadata into the entries of a backup. An entry is an image that holds one item. It is stored as a metadata snapshot, so it
/// has a checksum and a format version, and includes every stored field of the item.
/// </summary>
public static class BackupEntries
{
    /// <summary>Keeps an entry below the size of a metadata command, even with the longest commit metadata.</summary>
    private const int OffsetsPerEntry = 200;

    /// <summary>Has a version above that of any item, as the snapshot format requires.</summary>
    internal static readonly MetadataImage Blank = MetadataImage.Empty with { Version = long.MaxValue / 4 };

    /// <summary>Lists the entries whose names sort after <paramref name="after"/>, in ordinal order. Builds each entry on demand.</summary>
    public static IEnumerable<(string Name, MetadataImage Entry)> List(MetadataImage image, BackupEntryKind kind, string after) =>
        ItemsOf(image, kind)
            .Where(item => string.CompareOrdinal(item.Name, after) > 0)
            .OrderBy(static item => item.Name, StringComparer.Ordinal)
            .Select(static item => (item.Name, item.Build()));

    public static ReadOnlyMemory<byte> Encode(MetadataImage entry)
    {
        ArrayBufferWriter<byte> bytes = new();
        MetadataSnapshotCodec.Write(entry, bytes);
        return bytes.WrittenMemory;
    }

    /// <summary>Encodes an entry so that every node of a cluster with this format level can read it.</summary>
    public static ReadOnlyMemory<byte> Encode(MetadataImage entry, byte level) =>
        Encode(entry with { Level = Math.Min(entry.Level, level) });

    /// <summary>Errors: InvalidArgument.</summary>
    public static Result<MetadataImage> Decode(ReadOnlySpan<byte> bytes) =>
        MetadataSnapshotCodec.Read(bytes).TryGet(out MetadataImage? entry, out Error error)
            ? entry
            : new Error(ErrorCode.InvalidArgument, $"a saved metadata entry is unreadable: {error.Detail}");

    /// <param name="nextProducerId">Exceeds the producer ids in the topic's logs.</param>
    public static MetadataImage Of(TopicImage topic, ProducerId nextProducerId) =>
        Blank with
        {
            Registry = TopicRegistry.Empty.Add(topic),
            NextProducerId = nextProducerId,
        };

    /// <summary>Returns the entry that creates a topic and records its sources atomically. The sources need format level 3.</summary>
    public static MetadataImage Of(TopicImage topic, ProducerId nextProducerId, DeadLetterSources sources) =>
        Of(topic, nextProducerId) with
        {
            DeadLetterSources = sources,
        };

    /// <summary>Needs format level 3.</summary>
    public static MetadataImage Of(DeadLetterSources sources) => Blank with { DeadLetterSources = sources };

    /// <summary>Omits the members, whose sessions belong to the original cluster.</summary>
    public static MetadataImage Of(GroupImage group) =>
        Blank with
        {
            GroupRegistry = GroupRegistry.Empty.Add(
                group with
                {
                    Members = [],
                    Topics = [],
                    Protocol = group.Protocol is { } protocol ? new GroupProtocol(protocol.ClassicType) : null,
                }
            ),
        };

    /// <summary>Returns the entry for offsets that a group has committed in one topic. The group supplies the name.</summary>
    public static MetadataImage Of(GroupImage group, IEnumerable<StoredOffset> offsets) =>
        Of(group) with
        {
            Offsets = offsets.Aggregate(OffsetRegistry.Empty with { Sequence = 1 }, (all, offset) =>
                all.Put(offset with { Group = group.Id, Sequence = 1 })
            ),
        };

    /// <summary>The ACL gets the next free id.</summary>
    public static MetadataImage Of(AccessRule rule) => Blank with { Access = AccessRegistry.Of([], [rule with { Id = 1 }], 2)! };

    /// <summary>Adds a retention pause to the entry of a topic. It has no effect below format level 3.</summary>
    public static MetadataImage WithPause(MetadataImage entry, RetentionPause pause) =>
        entry with
        {
            DeletedTopics = DeletedTopics.None with { Pauses = DeletedTopics.None.Pauses.Add(entry.Topics[0].Id, pause) },
        };

    /// <summary>Needs format level 4.</summary>
    public static MetadataImage Of(ClusterRole role) => Blank with { Role = role };

    public static MetadataImage Of(BackupState state) => Blank with { Backup = state };

    /// <summary>Returns the entry that marks the id of an uncommitted topic as deleted, so that it can never be committed.</summary>
    public static MetadataImage OfCancelled(TopicId topic) => Blank with { Registry = TopicRegistry.Empty.Forget(topic, 1) };

    private static IEnumerable<Item> ItemsOf(MetadataImage image, BackupEntryKind kind) =>
        kind switch
        {
            BackupEntryKind.Cluster => [new Item("cluster", () => OfCluster(image))],
            BackupEntryKind.Tenant => image.Tenants.All.Select(static tenant => new Item(tenant.Name, () =>
                Blank with
                {
                    Tenants = TenantRegistry.Empty.With(tenant),
                }
            )),
            BackupEntryKind.Schema => image.Schemas.All.SelectMany(subject => ItemsOf(image.Schemas, subject)),
            BackupEntryKind.Quota => image.Quotas.All.Select(static quota => new Item($"{quota.Key.Kind} {quota.Key.Name}", () =>
                Blank with
                {
                    Quotas = QuotaRegistry.Empty.With(quota.Key, quota.Value),
                }
            )),
            BackupEntryKind.Acl => image
                .Access.Rules.Select(static rule => new Item($"{rule.Id:D19}", () =>
                    Blank with
                    {
                        Access = AccessRegistry.Of([], [rule], rule.Id + 1)!,
                    }
                ))
                .Append(new Item("next id", () => Blank with { Access = AccessRegistry.Empty.SkipRuleIdsBelow(image.Access.NextRule) })),
            BackupEntryKind.Credential => image.Access.Keys.Select(static key => new Item(key.Id, () =>
                Blank with
                {
                    Access = AccessRegistry.Of([key], [], 1)!,
                }
            )),
            BackupEntryKind.Group => image.Groups.Select(static group => new Item(group.Name, () => Of(group))),
            BackupEntryKind.Offsets => image.Groups.SelectMany(group => ItemsOf(image.Offsets, group)),
            BackupEntryKind.Topic => image.Topics.Select(topic => new Item(topic.Name, () =>
                Of(topic, image.NextProducerId, image.DeadLetterSources.Protecting(topic.Name))
            )),
            _ => [],
        };

    private static MetadataImage OfCluster(MetadataImage image) =>
        Blank with
        {
            NextProducerId = image.NextProducerId,
            ReassignmentBytesPerSecond = image.ReassignmentBytesPerSecond,
            Schemas = SchemaRegistry.Empty.With(image.Schemas.Compatibility, image.Schemas.Mode, image.Schemas.NextId),
            Settings = image
                .Settings.Where(static setting => setting.Node is null)
                .Aggregate(SettingRegistry.Empty, static (all, setting) => all.With(null, setting.Key, setting.Value)),
        };

    /// <summary>Returns one item per version, because all versions of a subject can exceed the size of a metadata command.</summary>
    private static IEnumerable<Item> ItemsOf(SchemaRegistry registry, SubjectImage subject)
    {
        if (subject.Versions.Count == 0)
        {
            yield return new Item($"{subject.Name} {0:D10}", () => Blank with { Schemas = SchemaRegistry.Empty.With(subject) });
        }

        foreach (SubjectVersion version in subject.Versions)
        {
            if (registry.TryGetSchema(version.SchemaId, out SchemaImage? schema))
            {
                yield return new Item($"{subject.Name} {version.Version:D10}", () =>
                    Blank with
                    {
                        Schemas = SchemaRegistry.Empty.With(schema).With(subject with { Versions = [version] }),
                    }
                );
            }
        }
    }

    private static IEnumerable<Item> ItemsOf(OffsetRegistry registry, GroupImage group) =>
        registry
            .Of(group.Id)
            .GroupBy(static offset => (offset.Partition.Topic, Page: offset.Partition.Partition.Value / OffsetsPerEntry))
            .Select(some => new Item($"{group.Name} {some.Key.Topic} {some.Key.Page}", () => Of(group, some)));

    private sealed record Item(string Name, Func<MetadataImage> Build);
}
