using GoQueue.Core;
using GoQueue.Metadata.Topics;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Api.Topics;

/// <summary>Topics and their settings between the broker's types and the wire.</summary>
internal static class TopicMapping
{
    public static V1.Topic ToWire(TopicImage topic)
    {
        V1.Topic wire = new()
        {
            Name = topic.Name,
            Id = topic.Id.ToString(),
            Settings = ToWire(topic.Settings),
            Version = topic.Version,
            CreatedMs = topic.Created.Value,
        };
        foreach (PartitionImage partition in topic.Partitions)
        {
            wire.Partitions.Add(ToWire(partition));
        }

        return wire;
    }

    public static V1.Partition ToWire(PartitionImage partition)
    {
        V1.Partition wire = new()
        {
            Index = partition.Index.Value,
            FirstHash = partition.Keys.First,
            LastHash = partition.Keys.Last,
            Leader = partition.Leader?.Value ?? string.Empty,
            LeaderEpoch = partition.LeaderEpoch.Value,
            PartitionEpoch = partition.PartitionEpoch.Value,
            LastKnownLeader = partition.LastKnownLeader?.Value ?? string.Empty,
        };
        Add(wire.Replicas, partition.Replicas);
        Add(wire.InSync, partition.InSync);
        Add(wire.EligibleLeaders, partition.EligibleLeaders);
        Add(wire.Adding, partition.Adding);
        Add(wire.Removing, partition.Removing);
        if (partition.Origin is { } origin)
        {
            wire.Parent = origin.Parent.Value;
            if (!origin.End.IsNone)
            {
                wire.ParentEnd = origin.End.Value;
            }
        }

        return wire;

        static void Add(ICollection<string> to, NodeList nodes)
        {
            foreach (NodeId node in nodes)
            {
                to.Add(node.Value);
            }
        }
    }

    /// <summary>Codes: InvalidConfiguration for an enum value that has no name.</summary>
    public static Result<TopicSettingsPatch> ToPatch(V1.TopicSettings? settings)
    {
        if (settings is null)
        {
            return TopicSettingsPatch.Nothing;
        }

        if (!Enum.IsDefined(settings.CleanupPolicy))
        {
            return new Error(ErrorCode.InvalidConfiguration, $"cleanup_policy {(int)settings.CleanupPolicy}: use DELETE (1) or COMPACT (2)");
        }

        if (!Enum.IsDefined(settings.FlushMode))
        {
            return new Error(ErrorCode.InvalidConfiguration, $"flush_mode {(int)settings.FlushMode}: use FLUSH (1), INTERVAL (2) or NONE (3)");
        }

        if (!Enum.IsDefined(settings.TimestampType))
        {
            return new Error(ErrorCode.InvalidConfiguration, $"timestamp_type {(int)settings.TimestampType}: use CREATE (1) or APPEND (2)");
        }

        LaneWeights weights = LaneWeights.Default;
        if (settings.PriorityWeights.Length > 0 && !LaneWeights.TryParse(settings.PriorityWeights, out weights))
        {
            return new Error(ErrorCode.InvalidConfiguration, $"priority_weights '{settings.PriorityWeights}': {LaneWeights.Expected}");
        }

        if (!Enum.IsDefined(settings.PriorityUnit))
        {
            return new Error(ErrorCode.InvalidConfiguration, $"priority_unit {(int)settings.PriorityUnit}: use BYTES (1) or MESSAGES (2)");
        }

        if (!Enum.IsDefined(settings.RetryBackoffType))
        {
            return new Error(ErrorCode.InvalidConfiguration, $"retry_backoff_type {(int)settings.RetryBackoffType}: use EXPONENTIAL (1) or LINEAR (2)");
        }

        if (!Enum.IsDefined(settings.SchemaValidation))
        {
            return new Error(ErrorCode.InvalidConfiguration, $"schema_validation {(int)settings.SchemaValidation}: use OFF (1), WARN (2) or ENFORCE (3)");
        }

        if (!Enum.IsDefined(settings.Partitioner))
        {
            return new Error(ErrorCode.InvalidConfiguration, $"partitioner {(int)settings.Partitioner}: use RANGES (1) or MURMUR2 (2)");
        }

        TraceSampling tracing = default;
        if (settings.Tracing.Length > 0 && !TraceSampling.TryParse(settings.Tracing, out tracing))
        {
            return new Error(ErrorCode.InvalidConfiguration, $"tracing '{settings.Tracing}': {TraceSampling.Expected}");
        }

        return new TopicSettingsPatch
        {
            RetentionMillis = settings.HasRetentionMs ? settings.RetentionMs : null,
            RetentionBytes = settings.HasRetentionBytes ? settings.RetentionBytes : null,
            SegmentBytes = settings.HasSegmentBytes ? settings.SegmentBytes : null,
            SegmentMillis = settings.HasSegmentMs ? settings.SegmentMs : null,
            CleanupPolicy = settings.CleanupPolicy switch
            {
                V1.CleanupPolicy.Delete => CleanupPolicy.Delete,
                V1.CleanupPolicy.Compact => CleanupPolicy.Compact,
                _ => null,
            },
            MaxMessageBytes = settings.HasMaxMessageBytes ? settings.MaxMessageBytes : null,
            FlushMode = settings.FlushMode switch
            {
                V1.FlushMode.Flush => TopicFlushMode.Flush,
                V1.FlushMode.Interval => TopicFlushMode.Interval,
                V1.FlushMode.None => TopicFlushMode.None,
                _ => null,
            },
            FlushIntervalMillis = settings.HasFlushIntervalMs ? settings.FlushIntervalMs : null,
            ReplicationFactor = settings.HasReplicationFactor ? settings.ReplicationFactor : null,
            MinInSyncReplicas = settings.HasMinInSyncReplicas ? settings.MinInSyncReplicas : null,
            UncleanLeaderElection = settings.HasUncleanLeaderElection ? settings.UncleanLeaderElection : null,
            MaxAttempts = settings.HasMaxAttempts ? settings.MaxAttempts : null,
            VisibilityMillis = settings.HasVisibilityMs ? settings.VisibilityMs : null,
            RetryBackoffMillis = settings.HasRetryBackoffMs ? settings.RetryBackoffMs : null,
            RetryBackoffType = settings.RetryBackoffType switch
            {
                V1.RetryBackoffType.Exponential => RetryBackoffType.Exponential,
                V1.RetryBackoffType.Linear => RetryBackoffType.Linear,
                _ => null,
            },
            DeadLetter = settings.HasDeadLetter ? settings.DeadLetter : null,
            DeadLetterExpired = settings.HasDeadLetterExpired ? settings.DeadLetterExpired : null,
            TimestampType = settings.TimestampType switch
            {
                V1.TimestampType.Create => TimestampType.Create,
                V1.TimestampType.Append => TimestampType.Append,
                _ => null,
            },
            TimestampDifferenceMillis = settings.HasTimestampDifferenceMs ? settings.TimestampDifferenceMs : null,
            DeduplicationWindowMillis = settings.HasDeduplicationWindowMs ? settings.DeduplicationWindowMs : null,
            PriorityWeights = settings.PriorityWeights.Length > 0 ? weights : null,
            PriorityUnit = settings.PriorityUnit switch
            {
                V1.PriorityUnit.Bytes => PriorityUnit.Bytes,
                V1.PriorityUnit.Messages => PriorityUnit.Messages,
                _ => null,
            },
            SchemaValidation = settings.SchemaValidation == V1.SchemaValidation.Unspecified ? null : (SchemaValidation)(settings.SchemaValidation - 1),
            Partitioner = settings.Partitioner == V1.Partitioner.Unspecified ? null : (Partitioner)(settings.Partitioner - 1),
            Tracing = settings.Tracing.Length > 0 ? tracing : null,
        };
    }

    public static V1.TopicSettings ToWire(TopicSettings settings) => new()
    {
        RetentionMs = settings.RetentionMillis,
        RetentionBytes = settings.RetentionBytes,
        SegmentBytes = settings.SegmentBytes,
        SegmentMs = settings.SegmentMillis,
        CleanupPolicy = settings.CleanupPolicy == CleanupPolicy.Compact ? V1.CleanupPolicy.Compact : V1.CleanupPolicy.Delete,
        MaxMessageBytes = settings.MaxMessageBytes,
        FlushMode = settings.FlushMode switch
        {
            TopicFlushMode.Interval => V1.FlushMode.Interval,
            TopicFlushMode.None => V1.FlushMode.None,
            _ => V1.FlushMode.Flush,
        },
        FlushIntervalMs = settings.FlushIntervalMillis,
        ReplicationFactor = settings.ReplicationFactor,
        MinInSyncReplicas = settings.MinInSyncReplicas,
        UncleanLeaderElection = settings.UncleanLeaderElection,
        MaxAttempts = settings.MaxAttempts,
        VisibilityMs = settings.VisibilityMillis,
        RetryBackoffMs = settings.RetryBackoffMillis,
        RetryBackoffType = settings.RetryBackoffType == RetryBackoffType.Linear ? V1.RetryBackoffType.Linear : V1.RetryBackoffType.Exponential,
        DeadLetter = settings.DeadLetter,
        DeadLetterExpired = settings.DeadLetterExpired,
        TimestampType = settings.TimestampType == TimestampType.Append ? V1.TimestampType.Append : V1.TimestampType.Create,
        TimestampDifferenceMs = settings.TimestampDifferenceMillis,
        DeduplicationWindowMs = settings.DeduplicationWindowMillis,
        PriorityWeights = settings.PriorityWeights.ToString(),
        PriorityUnit = settings.PriorityUnit == PriorityUnit.Messages ? V1.PriorityUnit.Messages : V1.PriorityUnit.Bytes,
        SchemaValidation = (V1.SchemaValidation)settings.SchemaValidation + 1,
        Partitioner = (V1.Partitioner)settings.Partitioner + 1,
        Tracing = settings.Tracing.ToString(),
    };
}
