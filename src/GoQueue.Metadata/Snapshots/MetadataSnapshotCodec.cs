using System.Buffers;
using System.Buffers.Binary;
using System.Collections.Immutable;
using GoQueue.Core;
using GoQueue.Core.Fields;
using GoQueue.Core.Peers;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Backups;
using GoQueue.Metadata.Brokers;
using GoQueue.Metadata.Cluster;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Encoding;
using GoQueue.Metadata.Events;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Jobs;
using GoQueue.Metadata.Offsets;
using GoQueue.Metadata.Schemas;
using GoQueue.Metadata.Settings;
using GoQueue.Metadata.Tenants;
using GoQueue.Metadata.Topics;
using GoQueue.Metadata.Transactions;

namespace GoQueue.Metadata.Snapshots;

/// <summary>
/// Encodes metadata snapshots (docs/internals/formats/metadata-snapshot.md). The cluster's format level selects the version, so that every
/// node can read the snapshot: version 2 at level 0, version 5 or 6 at level 1, version 7 at levels 2 to 4, and version 8 from level 5.
/// Versions 1, 3 and 4 are only read. The encoding is canonical, so the checksum is a digest of the state, and a snapshot of version 5 or
/// later is written back unchanged.
/// </summary>
internal static class MetadataSnapshotCodec
{
    private const ushort Magic = 0x4751; // "GQ"
    private const byte Kind = (byte)'M';

    /// <summary>The level is the first field, so that a program detects a newer level before it reads a field of that level.</summary>
    private const byte Version = 8;
    private const byte TrailingLevelVersion = 7;
    private const byte CreatorsVersion = 6;
    private const byte OldestVersion = 1;
    private const byte FirstLevelVersion = 2;
    private const int HeaderSize = 8;

    public static void Write(MetadataImage image, IBufferWriter<byte> destination)
    {
        ArrayBufferWriter<byte> body = new();
        byte format = VersionOf(image);
        bool haveCreators = format >= CreatorsVersion;
        if (format == Version)
        {
            body.WriteByte(image.Level);
        }

        body.WriteInt64(image.Version);
        body.WriteName(image.ClusterId ?? string.Empty);
        body.WriteInt64(image.NextProducerId.Value);
        body.WriteInt64(image.ReassignmentBytesPerSecond);
        body.WriteInt32(image.ReassignmentTotal);
        body.WriteBrokers(image.Brokers, image.Level);
        body.WriteEvents(image);
        body.WriteInt32(image.TopicCount);
        foreach (TopicImage topic in image.Topics)
        {
            body.WriteTopic(topic, haveCreators, image.Level);
        }

        body.WriteInt32(image.Registry.DeletedCount);
        foreach (TopicVersion deleted in image.Registry.DeletedIds)
        {
            body.WriteInt64(deleted.Version);
            body.WriteTopicId(deleted.Id);
        }

        if (image.Level != FormatLevel.First)
        {
            body.WriteGroups(image.Groups);
            body.WriteTransactions(image.Transactions, haveCreators);
            body.WriteStoredSettings(image.Settings);
            body.WriteSchemas(image.Schemas);
            body.WriteAccess(image.Access);
            body.WriteTenants(image.Tenants);
            body.WriteQuotas(image.Quotas);
            body.WriteDeletedTopics(image.DeletedTopics, haveCreators);
            body.WriteJobs(image.Jobs);
        }

        if (format == TrailingLevelVersion)
        {
            body.WriteByte(image.Level);
        }

        if (image.Level >= FeatureLevel.KafkaGroups)
        {
            body.WriteKafkaGroups(image);
            image.Backup?.Write(body);
            VerificationSection.Write(body, image);
            image.Backup?.WriteClaim(body, image.Level);
            image.DeadLetterSources.Write(body);
            image.Backup?.WriteJobIds(body, image.Level);
            image.Role.Write(body, image.Level);
        }

        Span<byte> head = destination.GetSpan(HeaderSize);
        BinaryPrimitives.WriteUInt16BigEndian(head, Magic);
        head[2] = Kind;
        head[3] = format;
        BinaryPrimitives.WriteUInt32BigEndian(head[4..], Crc32C.Compute(body.WrittenSpan));
        destination.Advance(HeaderSize);
        destination.Write(body.WrittenSpan);
    }

    public static Result<MetadataImage> Read(ReadOnlySpan<byte> snapshot)
    {
        if (snapshot.Length < HeaderSize || BinaryPrimitives.ReadUInt16BigEndian(snapshot) != Magic || snapshot[2] != Kind)
        {
            return Corrupt("it does not start with the magic of a metadata snapshot");
        }

        if (snapshot[3] is < OldestVersion or > Version)
        {
            return new Error(
                ErrorCode.UnsupportedBatchVersion,
                $"the metadata snapshot has format version {snapshot[3]} and this program supports {OldestVersion} to {Version}; "
                    + "start the goqueue-server version that wrote it or a later one"
            );
        }

        if (BinaryPrimitives.ReadUInt32BigEndian(snapshot[4..]) != Crc32C.Compute(snapshot[HeaderSize..]))
        {
            return Corrupt("its checksum does not match");
        }

        FieldReader from = new(snapshot[HeaderSize..]);
        byte? level = snapshot[3] == Version ? from.ReadByte() : null;
        if (level > FormatLevel.Newest)
        {
            return new Error(
                ErrorCode.UnsupportedBatchVersion,
                $"the metadata snapshot has format level {level}, and this program supports up to {FormatLevel.Newest}; "
                    + "start a newer goqueue-server"
            );
        }

        return ReadImage(from, format: snapshot[3], level);
    }

    private static byte VersionOf(MetadataImage image) =>
        image.Level switch
        {
            FormatLevel.First => FirstLevelVersion,
            FormatLevel.One => (byte)(HaveCreators(image) ? CreatorsVersion : CreatorsVersion - 1),
            < FormatLevel.Five => TrailingLevelVersion,
            _ => Version,
        };

    /// <summary>
    /// Returns true if the image needs version 6: it records a creator, or a user or client has a limit that previously existed only for
    /// tenants.
    /// </summary>
    private static bool HaveCreators(MetadataImage image) =>
        image.Topics.Any(static topic => topic.Creator != Creator.None)
        || image.DeletedTopics.All.Any(static deleted => deleted.Topic.Creator != Creator.None)
        || image.Transactions.All.Any(static transaction => transaction.Creator != Creator.None)
        || image.Quotas.All.Any(static quota => quota.Value.HasNonTenantUsageLimits(quota.Key));

    private static Result<MetadataImage> ReadImage(FieldReader from, byte format, byte? leadingLevel)
    {
        bool isV1 = format == OldestVersion;
        long version = from.ReadInt64();
        string clusterId = from.ReadName(ClusterName.MaxLength);
        ProducerId nextProducerId = new(from.ReadInt64());
        long reassignmentRate = isV1 ? 0 : from.ReadInt64();
        int reassignmentTotal = isV1 ? 0 : from.ReadInt32();
        if (
            from.IsBroken
            || version < 0
            || nextProducerId.IsNone
            || (clusterId.Length > 0 && ClusterName.Validate(clusterId, "cluster id") is not null)
            || new SetReassignmentRateCommand(reassignmentRate).Validate() is not null
        )
        {
            return Corrupt("its first fields are truncated or out of bounds");
        }

        Dictionary<string, NodeId> nodes = [];
        BrokerRegistry? brokers = isV1 ? BrokerRegistry.Empty : from.ReadBrokers(nodes, version, hasKafka: format >= 5);
        EventHistory? events = isV1 ? EventHistory.Empty : from.ReadEvents(nodes, version);
        if (brokers is null || events is null)
        {
            return Corrupt("its brokers or events are truncated, out of order or out of bounds");
        }

        if (!ReadTopics(ref from, nodes, version, reassignmentTotal, format).TryGet(out TopicRegistry? topics, out Error error))
        {
            return error;
        }

        GroupRegistry? groups = format < 3 ? GroupRegistry.Empty : from.ReadGroups(version);
        if (groups is null)
        {
            return Corrupt("its consumer groups are truncated, out of order or out of bounds");
        }

        TransactionRegistry? transactions =
            format < 5 ? TransactionRegistry.Empty : from.ReadTransactions(nextProducerId, haveCreators: format >= 6);
        if (transactions is null)
        {
            return Corrupt("its transactions are truncated, out of order or out of bounds");
        }

        SettingRegistry? settings = format < 5 ? SettingRegistry.Empty : from.ReadStoredSettings();
        if (settings is null)
        {
            return Corrupt("its settings are truncated, out of order or out of bounds");
        }

        SchemaRegistry? schemas = format < 5 ? SchemaRegistry.Empty : from.ReadSchemas(version);
        if (schemas is null)
        {
            return Corrupt("its schemas are truncated, out of order or out of bounds");
        }

        AccessRegistry? access = format < 5 ? AccessRegistry.Empty : from.ReadAccess();
        if (access is null)
        {
            return Corrupt("its API keys and ACLs are truncated, out of order or out of bounds");
        }

        TenantRegistry? tenants = format < 5 ? TenantRegistry.Empty : from.ReadTenants();
        if (tenants is null)
        {
            return Corrupt("its tenants are truncated, out of order or out of bounds");
        }

        QuotaRegistry? quotas = format < 5 ? QuotaRegistry.Empty : from.ReadQuotas();
        if (quotas is null)
        {
            return Corrupt("its quotas are truncated, out of order or out of bounds");
        }

        DeletedTopics? deletedTopics = format < 5 ? DeletedTopics.None : from.ReadDeletedTopics(nodes, version, format, topics);
        if (deletedTopics is null)
        {
            return Corrupt("its deleted topics are truncated, out of order or out of bounds");
        }

        ImmutableSortedDictionary<long, JobImage>? jobs = format < 5 ? ImmutableSortedDictionary<long, JobImage>.Empty : from.ReadJobs();
        if (jobs is null)
        {
            return Corrupt("its jobs are truncated, out of order or out of bounds");
        }

        byte level = format switch
        {
            <= FirstLevelVersion => FormatLevel.First,
            < TrailingLevelVersion => FormatLevel.One,
            _ => leadingLevel ?? from.ReadByte(),
        };
        OffsetRegistry offsets = level >= FeatureLevel.KafkaGroups ? from.ReadKafkaGroups(ref groups) : OffsetRegistry.Empty;
        BackupState? backup = level >= FeatureLevel.Backups ? BackupState.Read(ref from) : null;
        VerificationSection? verification = level >= FeatureLevel.VerifiedRestarts ? VerificationSection.Read(ref from) : null;
        backup = backup?.ReadClaim(ref from, level);
        DeadLetterSources sources = level >= FeatureLevel.DeadLetterSources ? DeadLetterSources.Read(ref from) : DeadLetterSources.Empty;
        backup = backup?.ReadJobIds(ref from, level);
        ClusterRole role = ClusterRole.Read(ref from, level);
        if (!from.IsAtEnd)
        {
            return Corrupt("bytes follow its last field");
        }

        MetadataImage image = new()
        {
            Version = version,
            Level = level,
            ClusterId = clusterId.Length > 0 ? clusterId : null,
            NextProducerId = nextProducerId,
            ReassignmentBytesPerSecond = reassignmentRate,
            Registry = topics,
            BrokerRegistry = brokers,
            EventHistory = events,
            GroupRegistry = groups,
            Offsets = offsets,
            Transactions = transactions,
            Settings = settings,
            Schemas = schemas,
            Access = access,
            DeadLetterSources = sources,
            Tenants = tenants,
            Quotas = quotas,
            DeletedTopics = deletedTopics,
            Jobs = jobs,
            Backup = backup,
            Role = role,
        };
        if (jobs.Values.Any(job => job.Version > image.JobVersionAt(version)))
        {
            return Corrupt("its jobs are out of bounds");
        }

        if (verification is not null)
        {
            if (verification.ApplyTo(image) is not { } marked)
            {
                return Corrupt("its unverified replicas do not fit the partitions");
            }

            image = marked;
        }

        return format < 5 || VersionOf(image) == format
            ? image
            : Corrupt($"it uses version {format} although its content requires another version");
    }

    private static Result<TopicRegistry> ReadTopics(
        ref FieldReader from,
        Dictionary<string, NodeId> nodes,
        long version,
        int reassignmentTotal,
        byte format
    )
    {
        bool isV1 = format == OldestVersion;
        TopicRegistry.Builder topics = new();
        string previous = string.Empty;
        int count = from.ReadCount(TopicImageFields.SmallestTopic, int.MaxValue);
        for (int i = 0; i < count; i++)
        {
            TopicImage? topic = isV1 ? from.ReadTopicV1(nodes) : from.ReadTopic(nodes, format);
            if (topic is null)
            {
                return Corrupt($"topic {i} of {count} is truncated");
            }

            if (topic.CheckTopic(version) is { } fault)
            {
                return Corrupt($"topic {i} of {count} is invalid: {fault}");
            }

            if (string.CompareOrdinal(previous, topic.Name) >= 0 || !topics.TryAdd(topic))
            {
                return Corrupt($"topic {topic.Name} is out of order or duplicated");
            }

            previous = topic.Name;
        }

        int deleted = from.ReadCount(itemSize: 16, TopicRegistry.MaxDeleted);
        for (int i = 0; i < deleted; i++)
        {
            // Version 1 stored only the order of deletions, so number them below all real versions.
            long when = isV1 ? i - (long)deleted : from.ReadInt64();
            TopicId id = from.ReadTopicId();
            if (when > version || TopicIds.Validate(id) is not null || !topics.TryAddDeleted(new TopicVersion(when, id)))
            {
                return Corrupt($"the deleted topic {id} is out of order or duplicated");
            }
        }

        return topics.Build(reassignmentTotal) is { } registry
            ? registry
            : Corrupt($"{reassignmentTotal} reassignments do not fit the partitions");
    }

    private static Error Corrupt(string reason) => new(ErrorCode.CorruptLog, "the metadata snapshot cannot be used: " + reason);
}
