using GoQueue.Core;

namespace GoQueue.Metadata.Topics;

/// <summary>A partial <see cref="TopicSettings"/>: null means unchanged (alter) or the default (create).</summary>
public sealed record TopicSettingsPatch
{
    public static readonly TopicSettingsPatch Nothing = new();

    /// <summary>A fallback patch for the settings that this one leaves unset.</summary>
    public TopicSettingsPatch? Below { get; init; }

    public long? RetentionMillis { get; init; }

    public long? RetentionBytes { get; init; }

    public long? SegmentBytes { get; init; }

    public long? SegmentMillis { get; init; }

    public CleanupPolicy? CleanupPolicy { get; init; }

    public int? MaxMessageBytes { get; init; }

    /// <summary>Whether the retention in this patch comes from the source of a dead-letter topic.</summary>
    internal bool InheritsRetention { get; init; }

    internal bool IsSnsLog { get; init; }

    public TopicFlushMode? FlushMode { get; init; }

    public long? FlushIntervalMillis { get; init; }

    public int? ReplicationFactor { get; init; }

    public int? MinInSyncReplicas { get; init; }

    public bool? UncleanLeaderElection { get; init; }

    public int? MaxAttempts { get; init; }

    public int? VisibilityMillis { get; init; }

    public int? RetryBackoffMillis { get; init; }

    public RetryBackoffType? RetryBackoffType { get; init; }

    public bool? DeadLetter { get; init; }

    public bool? DeadLetterExpired { get; init; }

    public TimestampType? TimestampType { get; init; }

    public long? TimestampDifferenceMillis { get; init; }

    public long? DeduplicationWindowMillis { get; init; }

    public LaneWeights? PriorityWeights { get; init; }

    public PriorityUnit? PriorityUnit { get; init; }

    public SchemaValidation? SchemaValidation { get; init; }

    public SchemaSubject? SchemaSubject { get; init; }

    public Partitioner? Partitioner { get; init; }

    public TraceSampling? Tracing { get; init; }

    public long? DeleteRetentionMillis { get; init; }

    public long? MinCompactionLagMillis { get; init; }

    public long? MaxCompactionLagMillis { get; init; }

    public long? TimestampBeforeMaxMillis { get; init; }

    public long? TimestampAfterMaxMillis { get; init; }

    public double? MinCleanableDirtyRatio { get; init; }

    public bool? KeepUnsettled { get; init; }

    public long? DeleteSettledAfterMillis { get; init; }

    public ReleaseSettled? ReleaseSettled { get; init; }

    public long? JobHistoryMillis { get; init; }

    public bool? Tiered { get; init; }

    public long? LocalRetentionMillis { get; init; }

    public long? LocalRetentionBytes { get; init; }

    /// <summary>Replaces all hints.</summary>
    public KafkaHints? KafkaHints { get; init; }

    /// <summary>Sets single hints to canonical values, in order. Concurrent changes to other hints are preserved.</summary>
    public IReadOnlyList<(KafkaHint Hint, string Value)> HintChanges { get; init; } = [];

    /// <summary>The Kafka configs that become set on the topic, or return to their defaults.</summary>
    public IReadOnlyList<(string Config, bool IsSet)> ExplicitChanges { get; init; } = [];

    /// <summary>Whether the values only have to be within Kafka's bounds, which are wider than those of the native interfaces.</summary>
    public bool UsesKafkaBounds { get; init; }

    /// <summary>Validates the settings that result from this patch.</summary>
    /// <param name="current">The settings before the change; null for a new topic.</param>
    public Error? Validate(TopicSettings result, TopicSettings? current = null) =>
        UsesKafkaBounds ? result.ValidateStored() : result.Validate(current);

    public bool SetsReplicationFactor() => ReplicationFactor is not null || Below?.SetsReplicationFactor() == true;

    public bool SetsMinInSync() => MinInSyncReplicas is not null || Below?.SetsMinInSync() == true;

    public TopicSettings ApplyTo(TopicSettings settings) => Below is null ? Change(settings) : Change(Below.ApplyTo(settings));

    /// <summary>A change that ends a dead-letter topic's inheritance must not lower the size at which it deletes pending messages.</summary>
    private long KeptRetentionBytes(TopicSettings settings) =>
        !InheritsRetention && (RetentionMillis is not null || KeepUnsettled is not null)
            ? DeadLetterSettings.PendingBytesOf(settings)
            : settings.RetentionBytes;

    private TopicSettings Change(TopicSettings settings) =>
        settings with
        {
            RetentionMillis = RetentionMillis ?? settings.RetentionMillis,
            RetentionBytes = RetentionBytes ?? KeptRetentionBytes(settings),
            InheritsRetention =
                RetentionMillis is null && RetentionBytes is null && KeepUnsettled is null ? settings.InheritsRetention : InheritsRetention,
            SegmentBytes = SegmentBytes ?? settings.SegmentBytes,
            SegmentMillis = SegmentMillis ?? settings.SegmentMillis,
            CleanupPolicy = CleanupPolicy ?? settings.CleanupPolicy,
            MaxMessageBytes = MaxMessageBytes ?? settings.MaxMessageBytes,
            FlushMode = FlushMode ?? settings.FlushMode,
            FlushIntervalMillis = FlushIntervalMillis ?? settings.FlushIntervalMillis,
            ReplicationFactor = ReplicationFactor ?? settings.ReplicationFactor,
            MinInSyncReplicas = MinInSyncReplicas ?? settings.MinInSyncReplicas,
            UncleanLeaderElection = UncleanLeaderElection ?? settings.UncleanLeaderElection,
            MaxAttempts = MaxAttempts ?? settings.MaxAttempts,
            VisibilityMillis = VisibilityMillis ?? settings.VisibilityMillis,
            RetryBackoffMillis = RetryBackoffMillis ?? settings.RetryBackoffMillis,
            RetryBackoffType = RetryBackoffType ?? settings.RetryBackoffType,
            DeadLetter = DeadLetter ?? settings.DeadLetter,
            DeadLetterExpired = DeadLetterExpired ?? settings.DeadLetterExpired,
            TimestampType = TimestampType ?? settings.TimestampType,
            TimestampDifferenceMillis = TimestampDifferenceMillis ?? settings.TimestampDifferenceMillis,
            DeduplicationWindowMillis = DeduplicationWindowMillis ?? settings.DeduplicationWindowMillis,
            PriorityWeights = PriorityWeights ?? settings.PriorityWeights,
            PriorityUnit = PriorityUnit ?? settings.PriorityUnit,
            SchemaValidation = SchemaValidation ?? settings.SchemaValidation,
            SchemaSubject = SchemaSubject ?? settings.SchemaSubject,
            Partitioner = Partitioner ?? settings.Partitioner,
            Tracing = Tracing ?? settings.Tracing,
            DeleteRetentionMillis = DeleteRetentionMillis ?? settings.DeleteRetentionMillis,
            MinCompactionLagMillis = MinCompactionLagMillis ?? settings.MinCompactionLagMillis,
            MaxCompactionLagMillis = MaxCompactionLagMillis ?? settings.MaxCompactionLagMillis,
            TimestampBeforeMaxMillis = TimestampBeforeMaxMillis ?? settings.TimestampBeforeMaxMillis,
            TimestampAfterMaxMillis = TimestampAfterMaxMillis ?? settings.TimestampAfterMaxMillis,
            MinCleanableDirtyRatio = MinCleanableDirtyRatio ?? settings.MinCleanableDirtyRatio,
            KeepUnsettled = KeepUnsettled ?? settings.KeepUnsettled,
            DeleteSettledAfterMillis = DeleteSettledAfterMillis ?? settings.DeleteSettledAfterMillis,
            ReleaseSettled = ReleaseSettled ?? settings.ReleaseSettled,
            IsSnsLog = IsSnsLog || settings.IsSnsLog,
            JobHistoryMillis = JobHistoryMillis ?? settings.JobHistoryMillis,
            Tiered = Tiered ?? settings.Tiered,
            LocalRetentionMillis = LocalRetentionMillis ?? settings.LocalRetentionMillis,
            LocalRetentionBytes = LocalRetentionBytes ?? settings.LocalRetentionBytes,
            KafkaHints = ExplicitChanges.Aggregate(
                HintChanges.Aggregate(KafkaHints ?? settings.KafkaHints, static (hints, change) => hints.With(change.Hint, change.Value)),
                static (hints, change) => hints.WithExplicit(change.Config, change.IsSet)
            ),
        };
}
