using System.Buffers;
using GoQueue.Core;
using GoQueue.Core.Fields;
using GoQueue.Core.Peers;
using GoQueue.Metadata.Cluster;
using GoQueue.Metadata.Schemas;
using GoQueue.Metadata.Topics;

namespace GoQueue.Metadata.Encoding;

/// <summary>
/// Encodes fields shared by commands and snapshots (docs/internals/formats/metadata-commands.md): topic settings, and version 1 partitions,
/// whose only replica was the leader.
/// </summary>
internal static class TopicFields
{
    private const int HalfByte = 4;
    private const int PartitionSizeV1 = 4 + 4 + 2 + 4;

    /// <summary>Stores <see cref="TopicSettings.HasDefaultFactor"/> in the byte of the factor. Requires format level 5.</summary>
    private const int DefaultFactorFlag = 0x80;

    /// <summary>Set in the last byte of the level 1 settings if the level 2 settings follow.</summary>
    private const int ExtendedFlag = 0x80;

    /// <summary>Set in the subject strategy byte if the <see cref="TopicLogFields"/> follow the subject.</summary>
    private const int LogFieldsFlag = 0x80;

    /// <summary>Stores <see cref="TopicSettings.InheritsRetention"/> in the byte of the subject strategy.</summary>
    private const int InheritsRetentionFlag = 0x10;

    /// <summary>Set in the subject strategy byte if the settings of retention by acknowledgement follow that byte.</summary>
    private const int SettledFieldsFlag = 0x20;

    /// <summary>Set in the subject strategy byte if the job history period directly follows that byte. Requires format level 4.</summary>
    private const int JobHistoryFlag = 0x08;

    /// <summary>Stores <see cref="TopicSettings.IsSnsLog"/> in the byte of the retention modes.</summary>
    private const int SnsLogFlag = 0x02;

    /// <summary>Whether the settings have a field that level 1 lacks, or a value that level 1 rejects.</summary>
    public static bool AreExtended(TopicSettings settings) =>
        HasExtendedFields(settings)
        || settings.PendingMinInSyncReplicas > 0
        || settings.CleanupPolicy is CleanupPolicy.CompactDelete or CleanupPolicy.None
        || (settings.Validate() is not null && settings.ValidateStored() is null);

    /// <param name="level">
    /// The cluster's format level. Below level 1, the settings introduced by that level have their defaults and are omitted.
    /// </param>
    public static void WriteSettings(this IBufferWriter<byte> to, TopicSettings settings, byte level)
    {
        to.WriteInt64(settings.RetentionMillis);
        to.WriteInt64(settings.RetentionBytes);
        to.WriteInt64(settings.SegmentBytes);
        to.WriteInt64(settings.SegmentMillis);
        to.WriteByte(checked((byte)settings.CleanupPolicy));
        to.WriteInt32(settings.MaxMessageBytes);
        to.WriteByte(checked((byte)settings.FlushMode));
        to.WriteInt64(settings.FlushIntervalMillis);
        to.WriteByte(checked((byte)(settings.ReplicationFactor | (settings.HasDefaultFactor ? DefaultFactorFlag : 0))));
        to.WriteByte(checked((byte)(settings.MinInSyncReplicas | (settings.PendingMinInSyncReplicas << HalfByte))));
        to.WriteByte(settings.UncleanLeaderElection ? (byte)1 : (byte)0);
        if (level == FormatLevel.First)
        {
            return;
        }

        to.WriteInt16(checked((short)settings.MaxAttempts));
        to.WriteInt32(settings.VisibilityMillis);
        to.WriteInt32(settings.RetryBackoffMillis);
        to.WriteByte(settings.DeadLetter ? (byte)1 : (byte)0);
        to.WriteByte(checked((byte)settings.TimestampType));
        to.WriteInt64(settings.TimestampDifferenceMillis);
        to.WriteInt64(settings.DeduplicationWindowMillis);
        to.WriteInt16(settings.PriorityWeights.Critical);
        to.WriteInt16(settings.PriorityWeights.High);
        to.WriteInt16(settings.PriorityWeights.Normal);
        to.WriteInt16(settings.PriorityWeights.Low);
        to.WriteInt16(settings.PriorityWeights.Background);
        to.WriteByte(checked((byte)settings.PriorityUnit));
        to.WriteByte(checked((byte)settings.RetryBackoffType));
        to.WriteByte(settings.DeadLetterExpired ? (byte)1 : (byte)0);
        to.WriteInt32(settings.Tracing.Millionths);
        to.WriteByte(settings.Tracing.IsFlagged ? (byte)1 : (byte)0);
        int flag = HasExtendedFields(settings) ? ExtendedFlag : 0;
        to.WriteByte(checked((byte)((int)settings.SchemaValidation | ((int)settings.Partitioner << HalfByte) | flag)));
        if (flag != 0)
        {
            bool hasLogFields = TopicLogFields.AreSet(settings);
            int inherits = settings.InheritsRetention ? InheritsRetentionFlag : 0;
            to.WriteByte(
                checked(
                    (byte)(
                        (int)settings.SchemaSubject.Strategy
                        | inherits
                        | (settings.JobHistoryMillis != 0 ? JobHistoryFlag : 0)
                        | (hasLogFields ? LogFieldsFlag : 0)
                        | (HasSettledFields(settings) ? SettledFieldsFlag : 0)
                        | (TopicTierFields.AreSet(settings) ? TopicTierFields.Flag : 0)
                    )
                )
            );
            if (settings.JobHistoryMillis != 0)
            {
                to.WriteInt64(settings.JobHistoryMillis);
            }

            if (HasSettledFields(settings))
            {
                int flags = (settings.KeepUnsettled ? 1 : 0) | (settings.IsSnsLog ? SnsLogFlag : 0);
                to.WriteByte(checked((byte)(flags | ((int)settings.ReleaseSettled << HalfByte))));
                to.WriteInt64(settings.DeleteSettledAfterMillis);
            }

            if (TopicTierFields.AreSet(settings))
            {
                TopicTierFields.Write(to, settings);
            }

            to.WriteText(settings.SchemaSubject.Name ?? string.Empty);
            if (hasLogFields)
            {
                TopicLogFields.Write(to, settings);
            }
        }
    }

    /// <summary>Reads topic settings. The caller must check them with <see cref="TopicSettings.ValidateStored"/>.</summary>
    /// <param name="version">
    /// The command or snapshot version. Version 1 predates replication, so a topic has and requires one replica. Version 2 predates leases.
    /// Version 3 predates timestamp limits, message ids, priority weights, tracing and schemas.
    /// </param>
    public static TopicSettings ReadSettings(this ref FieldReader from, int version)
    {
        TopicSettings settings = new()
        {
            RetentionMillis = from.ReadInt64(),
            RetentionBytes = from.ReadInt64(),
            SegmentBytes = from.ReadInt64(),
            SegmentMillis = from.ReadInt64(),
            CleanupPolicy = (CleanupPolicy)from.ReadByte(),
            MaxMessageBytes = from.ReadInt32(),
            FlushMode = (TopicFlushMode)from.ReadByte(),
            FlushIntervalMillis = from.ReadInt64(),
        };
        if (version >= 2)
        {
            (int factor, int minimums) = (from.ReadByte(), from.ReadByte());
            settings = settings with
            {
                ReplicationFactor = version < 4 ? factor : factor & ~DefaultFactorFlag,
                HasDefaultFactor = version >= 4 && (factor & DefaultFactorFlag) != 0,
                MinInSyncReplicas = version < 4 ? minimums : minimums & 0x0F,
                PendingMinInSyncReplicas = version < 4 ? 0 : minimums >> HalfByte,
                UncleanLeaderElection = from.ReadBoolean(),
            };
        }

        if (version >= 3)
        {
            settings = settings with
            {
                MaxAttempts = from.ReadInt16(),
                VisibilityMillis = from.ReadInt32(),
                RetryBackoffMillis = from.ReadInt32(),
                DeadLetter = from.ReadBoolean(),
            };
        }

        if (version < 4)
        {
            return settings;
        }

        settings = settings with
        {
            TimestampType = (TimestampType)from.ReadByte(),
            TimestampDifferenceMillis = from.ReadInt64(),
            DeduplicationWindowMillis = from.ReadInt64(),
            PriorityWeights = new LaneWeights(from.ReadInt16(), from.ReadInt16(), from.ReadInt16(), from.ReadInt16(), from.ReadInt16()),
            PriorityUnit = (PriorityUnit)from.ReadByte(),
            RetryBackoffType = (RetryBackoffType)from.ReadByte(),
            DeadLetterExpired = from.ReadBoolean(),
            Tracing = new TraceSampling(from.ReadInt32(), from.ReadBoolean()),
        };
        byte packed = from.ReadByte();
        settings = settings with
        {
            SchemaValidation = (SchemaValidation)(packed & 0xF),
            Partitioner = (Partitioner)((packed & ~ExtendedFlag) >> HalfByte),
        };
        return (packed & ExtendedFlag) == 0 ? settings : ReadExtendedSettings(ref from, settings);
    }

    /// <summary>Reads version 1 partitions. The caller must check them with <see cref="PartitionLayout.Validate"/>.</summary>
    /// <param name="names">Interns node names, so that all topics share one string per node.</param>
    public static IReadOnlyList<PartitionImage> ReadPartitionsV1(this ref FieldReader from, Dictionary<string, NodeId> names)
    {
        NodeId[] nodes = new NodeId[from.ReadCount(itemSize: 2, PartitionLayout.MaxPartitions)];
        HashSet<NodeId> seen = [];
        for (int i = 0; i < nodes.Length; i++)
        {
            nodes[i] = ReadNode(ref from, names);
            if (!seen.Add(nodes[i]))
            {
                from.Break();
            }
        }

        NodeList[] alone = Array.ConvertAll(nodes, node => NodeList.Of(node));
        PartitionImage[] partitions = new PartitionImage[from.ReadCount(PartitionSizeV1, PartitionLayout.MaxPartitions)];
        int mentioned = 0;
        for (int i = 0; i < partitions.Length; i++)
        {
            HashRange keys = new(from.ReadUInt32(), from.ReadUInt32());
            int node = from.ReadInt16();
            LeaderEpoch epoch = new(from.ReadInt32());
            if (node < 0 || node > mentioned || node >= nodes.Length)
            {
                from.Break();
                return [];
            }

            mentioned = Math.Max(mentioned, node + 1);
            partitions[i] = PartitionImage.New(new PartitionIndex(i), keys, alone[node]) with { LeaderEpoch = epoch };
        }

        if (mentioned != nodes.Length)
        {
            from.Break();
        }

        return from.IsBroken ? [] : partitions;
    }

    /// <summary>Whether a setting of format level 2 differs from its default. Otherwise, those settings are not written.</summary>
    private static bool HasExtendedFields(TopicSettings settings) =>
        settings.SchemaSubject != SchemaSubject.Any
        || settings.InheritsRetention
        || settings.JobHistoryMillis != 0
        || HasSettledFields(settings)
        || TopicTierFields.AreSet(settings)
        || TopicLogFields.AreSet(settings);

    private static bool HasSettledFields(TopicSettings settings) =>
        settings.KeepUnsettled
        || settings.IsSnsLog
        || settings.DeleteSettledAfterMillis != -1
        || settings.ReleaseSettled != ReleaseSettled.WhenFull;

    private static TopicSettings ReadExtendedSettings(ref FieldReader from, TopicSettings settings)
    {
        byte packed = from.ReadByte();
        SubjectStrategy strategy = (SubjectStrategy)(
            packed & ~JobHistoryFlag & ~SettledFieldsFlag & ~LogFieldsFlag & ~InheritsRetentionFlag & ~TopicTierFields.Flag
        );
        if ((packed & JobHistoryFlag) != 0)
        {
            settings = settings with { JobHistoryMillis = from.ReadInt64() };
            if (settings.JobHistoryMillis == 0)
            {
                from.Break();
            }
        }

        if ((packed & SettledFieldsFlag) != 0)
        {
            byte modes = from.ReadByte();
            settings = settings with
            {
                KeepUnsettled = (modes & 1) != 0,
                IsSnsLog = (modes & SnsLogFlag) != 0,
                ReleaseSettled = (ReleaseSettled)(modes >> HalfByte),
                DeleteSettledAfterMillis = from.ReadInt64(),
            };
            if (!HasSettledFields(settings) || (modes & 0x0F & ~SnsLogFlag) > 1)
            {
                from.Break();
            }
        }

        if ((packed & TopicTierFields.Flag) != 0)
        {
            settings = TopicTierFields.Read(ref from, settings);
        }

        string subject = from.ReadText(SubjectName.MaxLength);
        settings = settings with { SchemaSubject = new SchemaSubject(strategy, subject.Length == 0 ? null : subject) };
        settings = settings with { InheritsRetention = (packed & InheritsRetentionFlag) != 0 };
        if ((packed & LogFieldsFlag) != 0)
        {
            settings = TopicLogFields.Read(ref from, settings);
        }

        if (!HasExtendedFields(settings))
        {
            from.Break(); // the defaults are always encoded without the flag
        }

        return settings;
    }

    private static NodeId ReadNode(ref FieldReader from, Dictionary<string, NodeId> names)
    {
        string name = from.ReadName(ClusterName.MaxLength);
        if (!names.TryGetValue(name, out NodeId node))
        {
            node = new NodeId(name);
            names.Add(name, node);
        }

        return node;
    }
}
