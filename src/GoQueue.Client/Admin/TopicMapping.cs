using GoQueue.Contracts.V1;

namespace GoQueue.Client;

/// <summary>Converts topics and their settings between client types and protocol messages.</summary>
internal static class TopicMapping
{
    public static TopicDescription FromWire(Topic topic) =>
        new()
        {
            Name = topic.Name,
            Id = topic.Id,
            Configuration = FromWire(topic.Settings),
            Partitions = [.. topic.Partitions.Select(FromWire).OrderBy(p => p.Index)],
            Version = topic.Version,
            Created = DateTimeOffset.FromUnixTimeMilliseconds(topic.CreatedMs),
        };

    private static PartitionDescription FromWire(Partition partition) =>
        new(partition.Index, partition.FirstHash, partition.LastHash, partition.Leader, partition.LeaderEpoch)
        {
            PartitionEpoch = partition.PartitionEpoch,
            Replicas = [.. partition.Replicas],
            InSync = [.. partition.InSync],
            EligibleLeaders = [.. partition.EligibleLeaders],
            Parent = partition.HasParent ? partition.Parent : null,
            AwaitsParent = partition is { HasParent: true, HasParentEnd: false },
        };

    public static TopicSettings ToWire(TopicConfiguration? configuration)
    {
        TopicSettings wire = new();
        if (configuration is null)
        {
            return wire;
        }

        if (configuration.Retention is { } retention)
        {
            wire.RetentionMs = Millis(retention);
        }

        if (configuration.RetentionBytes is { } retentionBytes)
        {
            wire.RetentionBytes = retentionBytes;
        }

        if (configuration.SegmentBytes is { } segmentBytes)
        {
            wire.SegmentBytes = segmentBytes;
        }

        if (configuration.SegmentAge is { } segmentAge)
        {
            wire.SegmentMs = segmentAge == Timeout.InfiniteTimeSpan ? long.MaxValue : Millis(segmentAge);
        }

        if (configuration.MaxMessageBytes is { } maxMessageBytes)
        {
            wire.MaxMessageBytes = maxMessageBytes;
        }

        if (configuration.FlushInterval is { } flushInterval)
        {
            wire.FlushIntervalMs = Millis(flushInterval);
        }

        if (configuration.ReplicationFactor is { } replicationFactor)
        {
            wire.ReplicationFactor = replicationFactor;
        }

        if (configuration.MinInSyncReplicas is { } minInSync)
        {
            wire.MinInSyncReplicas = minInSync;
        }

        if (configuration.UncleanLeaderElection is { } unclean)
        {
            wire.UncleanLeaderElection = unclean;
        }

        if (configuration.MaxAttempts is { } maxAttempts)
        {
            wire.MaxAttempts = maxAttempts;
        }

        if (configuration.Visibility is { } visibility)
        {
            wire.VisibilityMs = (int)Math.Min(visibility.TotalMilliseconds, int.MaxValue);
        }

        if (configuration.RetryBackoff is { } retryBackoff)
        {
            wire.RetryBackoffMs = (int)Math.Min(retryBackoff.TotalMilliseconds, int.MaxValue);
        }

        if (configuration.DeadLetter is { } deadLetter)
        {
            wire.DeadLetter = deadLetter;
        }

        if (configuration.DeadLetterExpired is { } deadLetterExpired)
        {
            wire.DeadLetterExpired = deadLetterExpired;
        }

        if (configuration.TimestampDifference is { } difference)
        {
            wire.TimestampDifferenceMs = Millis(difference);
        }

        if (configuration.DeduplicationWindow is { } window)
        {
            wire.DeduplicationWindowMs = Millis(window);
        }

        if (configuration.DeleteRetention is { } deleteRetention)
        {
            wire.DeleteRetentionMs = Millis(deleteRetention);
        }

        if (configuration.MinCompactionLag is { } minCompactionLag)
        {
            wire.MinCompactionLagMs = Millis(minCompactionLag);
        }

        if (configuration.MaxCompactionLag is { } maxCompactionLag)
        {
            wire.MaxCompactionLagMs = Millis(maxCompactionLag);
        }

        if (configuration.TimestampBeforeMax is { } timestampBeforeMax)
        {
            wire.TimestampBeforeMaxMs = Millis(timestampBeforeMax);
        }

        if (configuration.TimestampAfterMax is { } timestampAfterMax)
        {
            wire.TimestampAfterMaxMs = Millis(timestampAfterMax);
        }

        if (configuration.JobHistory is { } jobHistory)
        {
            wire.JobHistoryMs = Millis(jobHistory);
        }

        if (configuration.KeepUnsettled is { } keepUnsettled)
        {
            wire.KeepUnsettled = keepUnsettled;
        }

        if (configuration.DeleteSettledAfter is { } deleteSettledAfter)
        {
            wire.DeleteSettledAfterMs = Millis(deleteSettledAfter);
        }

        if (configuration.Tiered is { } tiered)
        {
            wire.Tiered = tiered;
        }

        if (configuration.LocalRetention is { } localRetention)
        {
            wire.LocalRetentionMs = Millis(localRetention);
        }

        if (configuration.LocalRetentionBytes is { } localBytes)
        {
            wire.LocalRetentionBytes = localBytes;
        }

        if (configuration.MinCleanableDirtyRatio is { } ratio)
        {
            wire.MinCleanableDirtyRatio = ratio;
        }

        wire.KafkaHints = configuration.KafkaHints ?? string.Empty;
        wire.PriorityWeights = configuration.PriorityWeights ?? string.Empty;
        wire.Tracing = configuration.Tracing ?? string.Empty;
        wire.SchemaSubject = configuration.SchemaSubject ?? string.Empty;
        wire.PriorityUnit = configuration.PriorityUnit switch
        {
            TopicPriorityUnit.Bytes => PriorityUnit.Bytes,
            TopicPriorityUnit.Messages => PriorityUnit.Messages,
            _ => PriorityUnit.Unspecified,
        };
        wire.ReleaseSettled = configuration.ReleaseSettled switch
        {
            TopicReleaseSettled.WhenFull => ReleaseSettled.WhenFull,
            TopicReleaseSettled.Always => ReleaseSettled.Always,
            TopicReleaseSettled.Never => ReleaseSettled.Never,
            _ => ReleaseSettled.Unspecified,
        };
        wire.RetryBackoffType = configuration.RetryBackoffType switch
        {
            TopicRetryBackoff.Exponential => RetryBackoffType.Exponential,
            TopicRetryBackoff.Linear => RetryBackoffType.Linear,
            _ => RetryBackoffType.Unspecified,
        };
        wire.SchemaValidation = configuration.SchemaValidation is { } validation
            ? (SchemaValidation)validation + 1
            : SchemaValidation.Unspecified;
        wire.Partitioner = configuration.Partitioner is { } partitioner ? (Partitioner)partitioner + 1 : Partitioner.Unspecified;
        wire.TimestampType = configuration.Timestamps switch
        {
            TopicTimestamps.Create => TimestampType.Create,
            TopicTimestamps.Append => TimestampType.Append,
            _ => TimestampType.Unspecified,
        };
        wire.CleanupPolicy = configuration.Cleanup switch
        {
            TopicCleanup.Delete => CleanupPolicy.Delete,
            TopicCleanup.Compact => CleanupPolicy.Compact,
            TopicCleanup.CompactDelete => CleanupPolicy.CompactDelete,
            TopicCleanup.None => CleanupPolicy.None,
            _ => CleanupPolicy.Unspecified,
        };
        wire.FlushMode = configuration.Flush switch
        {
            TopicFlush.Flush => FlushMode.Flush,
            TopicFlush.Interval => FlushMode.Interval,
            TopicFlush.None => FlushMode.None,
            _ => FlushMode.Unspecified,
        };
        return wire;
    }

    public static TopicConfiguration FromWire(TopicSettings? settings) =>
        settings is null
            ? new()
            : new()
            {
                Retention = settings.HasRetentionMs ? Duration(settings.RetentionMs) : null,
                RetentionBytes = settings.HasRetentionBytes ? settings.RetentionBytes : null,
                SegmentBytes = settings.HasSegmentBytes ? settings.SegmentBytes : null,
                SegmentAge = settings.HasSegmentMs ? Duration(settings.SegmentMs) : null,
                Cleanup = settings.CleanupPolicy switch
                {
                    CleanupPolicy.Delete => TopicCleanup.Delete,
                    CleanupPolicy.Compact => TopicCleanup.Compact,
                    CleanupPolicy.CompactDelete => TopicCleanup.CompactDelete,
                    CleanupPolicy.None => TopicCleanup.None,
                    _ => null,
                },
                MaxMessageBytes = settings.HasMaxMessageBytes ? settings.MaxMessageBytes : null,
                Flush = settings.FlushMode switch
                {
                    FlushMode.Flush => TopicFlush.Flush,
                    FlushMode.Interval => TopicFlush.Interval,
                    FlushMode.None => TopicFlush.None,
                    _ => null,
                },
                FlushInterval = settings.HasFlushIntervalMs ? Duration(settings.FlushIntervalMs) : null,
                ReplicationFactor = settings.HasReplicationFactor ? settings.ReplicationFactor : null,
                MinInSyncReplicas = settings.HasMinInSyncReplicas ? settings.MinInSyncReplicas : null,
                UncleanLeaderElection = settings.HasUncleanLeaderElection ? settings.UncleanLeaderElection : null,
                MaxAttempts = settings.HasMaxAttempts ? settings.MaxAttempts : null,
                Visibility = settings.HasVisibilityMs ? Duration(settings.VisibilityMs) : null,
                RetryBackoff = settings.HasRetryBackoffMs ? Duration(settings.RetryBackoffMs) : null,
                RetryBackoffType = settings.RetryBackoffType switch
                {
                    RetryBackoffType.Exponential => TopicRetryBackoff.Exponential,
                    RetryBackoffType.Linear => TopicRetryBackoff.Linear,
                    _ => null,
                },
                DeadLetter = settings.HasDeadLetter ? settings.DeadLetter : null,
                DeadLetterExpired = settings.HasDeadLetterExpired ? settings.DeadLetterExpired : null,
                Timestamps = settings.TimestampType switch
                {
                    TimestampType.Create => TopicTimestamps.Create,
                    TimestampType.Append => TopicTimestamps.Append,
                    _ => null,
                },
                TimestampDifference = settings.HasTimestampDifferenceMs ? Duration(settings.TimestampDifferenceMs) : null,
                DeduplicationWindow = settings.HasDeduplicationWindowMs ? Duration(settings.DeduplicationWindowMs) : null,
                PriorityWeights = settings.PriorityWeights.Length > 0 ? settings.PriorityWeights : null,
                PriorityUnit = settings.PriorityUnit switch
                {
                    PriorityUnit.Bytes => TopicPriorityUnit.Bytes,
                    PriorityUnit.Messages => TopicPriorityUnit.Messages,
                    _ => null,
                },
                ReleaseSettled = settings.ReleaseSettled switch
                {
                    ReleaseSettled.WhenFull => TopicReleaseSettled.WhenFull,
                    ReleaseSettled.Always => TopicReleaseSettled.Always,
                    ReleaseSettled.Never => TopicReleaseSettled.Never,
                    _ => null,
                },
                SchemaValidation = settings.SchemaValidation is SchemaValidation.Unspecified or > SchemaValidation.Enforce
                    ? null
                    : (TopicSchemaValidation)(settings.SchemaValidation - 1),
                SchemaSubject = settings.SchemaSubject.Length > 0 ? settings.SchemaSubject : null,
                Partitioner = settings.Partitioner is Partitioner.Unspecified or > Partitioner.Crc32
                    ? null
                    : (TopicPartitioner)(settings.Partitioner - 1),
                Tracing = settings.Tracing.Length > 0 ? settings.Tracing : null,
                DeleteRetention = settings.HasDeleteRetentionMs ? Duration(settings.DeleteRetentionMs) : null,
                MinCompactionLag = settings.HasMinCompactionLagMs ? Duration(settings.MinCompactionLagMs) : null,
                MaxCompactionLag = settings.HasMaxCompactionLagMs ? Duration(settings.MaxCompactionLagMs) : null,
                TimestampBeforeMax = settings.HasTimestampBeforeMaxMs ? Duration(settings.TimestampBeforeMaxMs) : null,
                TimestampAfterMax = settings.HasTimestampAfterMaxMs ? Duration(settings.TimestampAfterMaxMs) : null,
                MinCleanableDirtyRatio = settings.HasMinCleanableDirtyRatio ? settings.MinCleanableDirtyRatio : null,
                JobHistory = settings.HasJobHistoryMs ? Duration(settings.JobHistoryMs) : null,
                KeepUnsettled = settings.HasKeepUnsettled ? settings.KeepUnsettled : null,
                DeleteSettledAfter = settings.HasDeleteSettledAfterMs ? Duration(settings.DeleteSettledAfterMs) : null,
                Tiered = settings.HasTiered ? settings.Tiered : null,
                LocalRetention = settings.HasLocalRetentionMs ? Duration(settings.LocalRetentionMs) : null,
                LocalRetentionBytes = settings.HasLocalRetentionBytes ? Math.Max(-1, settings.LocalRetentionBytes) : null,
                KafkaHints = settings.KafkaHints.Length > 0 ? settings.KafkaHints : null,
            };

    private static long Millis(TimeSpan span) => span == Timeout.InfiniteTimeSpan ? -1 : (long)span.TotalMilliseconds;

    /// <summary>Converts milliseconds to a duration. Negative values and values beyond the TimeSpan range mean unlimited.</summary>
    private static TimeSpan Duration(long millis) =>
        millis < 0 || millis > TimeSpan.MaxValue.Ticks / TimeSpan.TicksPerMillisecond
            ? Timeout.InfiniteTimeSpan
            : TimeSpan.FromMilliseconds(millis);
}
