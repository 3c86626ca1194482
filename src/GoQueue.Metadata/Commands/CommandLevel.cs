using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Metadata.Encoding;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Settings;
using GoQueue.Metadata.Tenants;
using GoQueue.Metadata.Topics;
using GoQueue.Metadata.Transactions;

namespace GoQueue.Metadata.Commands;

/// <summary>
/// Determines the <see cref="FormatLevel"/> that a command requires, and downgrades commands for clusters at a lower level (docs/adr/0054).
/// </summary>
public static class CommandLevel
{
    /// <summary>Returns the lowest level at which all programs can read the command and apply it identically.</summary>
    public static byte Of(MetadataCommand command)
    {
        byte level = OfFields(command);
        if (NamesIn(command).Any(static name => name?.Length > TopicName.MaxLength))
        {
            level = Math.Max(level, FeatureLevel.LongNames);
        }

        return command.BasedOn is null ? level : Math.Max(level, FeatureLevel.Administration);
    }

    /// <summary>Returns the lowest level at which all programs can read the settings of a group.</summary>
    public static byte Of(GroupSettings settings) =>
        settings switch
        {
            { SnsTopic: not null } => FeatureLevel.SnsTopics,
            { IsJobQueue: true } or { IsObserver: true } or { DeclaredFields: not null } => FeatureLevel.MergedDeclarations,
            { Queue: not null } => FeatureLevel.SqsQueues,
            { Rate.Burst: > 0 } or { KeyRate.Burst: > 0 } => FeatureLevel.DurableRates,
            _ => FeatureLevel.DeclaredGroups,
        };

    /// <summary>
    /// Adapts a command to the cluster's format level by dropping fields that the caller did not request. If it still does not fit, returns
    /// <c>InvalidArgument</c> with the nodes to upgrade.
    /// </summary>
    /// <param name="levelOf">Returns a node's format level; null if unknown.</param>
    public static Result<MetadataCommand> Fit(MetadataCommand command, MetadataImage image, Func<NodeId, byte?> levelOf)
    {
        if (command is RaiseLevelCommand || Of(command) <= image.Level)
        {
            return command;
        }

        if (command is CreateTopicCommand { Settings.InheritsRetention: true } deadLetters)
        {
            return Fit(deadLetters with { Settings = deadLetters.Settings with { InheritsRetention = false } }, image, levelOf);
        }

        switch (command)
        {
            case RegisterBrokerCommand { Endpoints.KafkaExternal: not null, KeepsEpoch: false } register:
                return Fit(register with { Endpoints = register.Endpoints with { KafkaExternal = null } }, image, levelOf);
            case CreateTopicCommand { Settings.KafkaHints.HasExplicitConfigs: true } create:
                return Fit(create with { Settings = WithoutExplicitConfigs(create.Settings) }, image, levelOf);
            case AlterTopicCommand { Settings.KafkaHints.HasExplicitConfigs: true } alter:
                return Fit(alter with { Settings = WithoutExplicitConfigs(alter.Settings) }, image, levelOf);
        }

        MetadataCommand fitting = command switch
        {
            CreateTopicCommand create => create with { Creator = Creator.None },
            RegisterBrokerCommand register => register with { Endpoints = register.Endpoints with { Kafka = null } },
            AlterJobCommand job => job with { Evicts = 0 },
            _ => command,
        };
        return Of(fitting) <= image.Level ? fitting : UpgradeRequired(image, levelOf);
    }

    /// <summary>Returns the error for an operation that requires nodes to be upgraded first.</summary>
    public static Error UpgradeRequired(MetadataImage image, Func<NodeId, byte?> levelOf)
    {
        string[] old =
        [
            .. image
                .Brokers.Where(broker => levelOf(broker.Node) is not { } level || level <= image.Level)
                .Select(static broker => broker.Node.Value),
        ];
        string remedy =
            old.Length > 0 ? $"; upgrade {string.Join(", ", old)}" : " and the upgrade is finalized (`goqueue cluster finalize-upgrade`)";
        return new Error(
            ErrorCode.InvalidArgument,
            "older nodes in the cluster do not support this operation: it is available once every node runs this release of "
                + $"goqueue-server{remedy}"
        );
    }

    private static TopicSettings WithoutExplicitConfigs(TopicSettings settings) =>
        settings with
        {
            KafkaHints = settings.KafkaHints.With(KafkaHint.ExplicitConfigs, string.Empty),
        };

    /// <summary>The cases of each command type are in descending order of their levels.</summary>
    private static byte OfFields(MetadataCommand command) =>
        command switch
        {
            FormClusterCommand form => form.Level,
            RegisterBrokerCommand { Endpoints.KafkaExternal: not null } => FeatureLevel.ExternalKafkaListener,
            RegisterBrokerCommand { Endpoints.Kafka: not null } => FeatureLevel.KafkaListener,
            RegisterBrokerCommand or AlterBrokerCommand or UnregisterBrokerCommand or AllocateProducerIdsCommand => FormatLevel.First,

            CreateTopicCommand create when create.Creator != Creator.None => Math.Max(Of(create.Settings), FeatureLevel.AccessControl),
            CreateTopicCommand create => Of(create.Settings),
            AlterTopicCommand alter => Of(alter.Settings),
            DeleteTopicCommand { KeptUntil.IsNone: true } or AddPartitionsCommand { AddedAt.IsNone: true } => FormatLevel.First,
            DeleteTopicCommand or RestoreTopicCommand or AddPartitionsCommand or EndSplitCommand => FeatureLevel.Administration,
            AddDeadLetterSourceCommand => FeatureLevel.DeadLetterSources,
            RemoveSourceCommand => FeatureLevel.RemovedSources,

            AlterPartitionsCommand alter when alter.Changes.Any(static one => one.Verification != Verification.None || one.SkipsEpochs) =>
                FeatureLevel.VerifiedRestarts,
            AlterPartitionsCommand or AlterInSyncCommand or ReportLossCommand or SetReassignmentRateCommand => FormatLevel.First,
            RecordLossCommand or ClearLossCommand => FeatureLevel.LossEvents,

            DeclareGroupCommand declare => Of(declare.Settings),
            RebalanceGroupCommand rebalance when rebalance.Joined.Any(HasIdentity) => FeatureLevel.MemberIdentities,
            UpdateMembersCommand update when update.Members.Any(static one => HasIdentity(one) || one.Profile is null) =>
                FeatureLevel.MemberIdentities,
            _ when UsesKafkaGroups(command) => FeatureLevel.KafkaGroups,
            CreateGroupCommand or AlterGroupCommand or DeleteGroupCommand or RebalanceGroupCommand => FeatureLevel.Groups,

            AlterTransactionsCommand alter when alter.Changes.Any(IsLong) => FeatureLevel.LongTransactions,
            AlterTransactionsCommand or ForgetMissedMarkersCommand => FeatureLevel.Transactions,
            ImportCommand or RegisterSchemaCommand { BypassesIdCounter: true } => FeatureLevel.Backups,
            RegisterSchemaCommand or DeleteSchemasCommand or SetSchemaSettingCommand => FeatureLevel.Schemas,
            _ when IsKafkaAdministration(command) => FeatureLevel.KafkaAdministration,
            AlterAccessCommand or AlterTenantCommand => FeatureLevel.AccessControl,
            AlterJobCommand { Evicts: > 0 } => FeatureLevel.TargetedRedrives,
            AlterJobCommand or AlterSettingsCommand or RaiseLevelCommand => FeatureLevel.Administration,
            _ => throw new InvariantViolationException($"{command.GetType().Name} has no format level"),
        };

    private static byte Of(TopicSettings settings) =>
        settings.IsSnsLog ? FeatureLevel.SnsLogs
        : settings.ReleaseSettled != ReleaseSettled.WhenFull ? FeatureLevel.ReleasedMessages
        : settings.HasDefaultFactor ? FeatureLevel.DefaultFactors
        : settings.Partitioner == Partitioner.Crc32 ? FeatureLevel.Crc32Partitioner
        : settings.JobHistoryMillis > 0 ? FeatureLevel.JobHistory
        : settings.KafkaHints.HasExplicitConfigs ? FeatureLevel.ExplicitConfigs
        : TopicFields.AreExtended(settings) ? FeatureLevel.ExtendedSettings
        : IsOld(settings) ? FormatLevel.First
        : FeatureLevel.DeliverySettings;

    private static bool IsLong(TransactionChange change) =>
        change is TransactionChange.Begin { TimeoutMillis: > TransactionImage.MaxLevelTwoTimeoutMillis };

    private static bool HasIdentity(MemberImage member) =>
        member.Profile?.KafkaId is not null || !member.Owner.IsNone || member.ExcludedTopics.Count > 0;

    private static bool IsKafkaAdministration(MetadataCommand command) =>
        command switch
        {
            AlterAccessCommand access => access.Changes.Any(static change =>
                change is AccessChange.AddRule { Rule.IsKafka: true } or AccessChange.AddKey { Key.Password: not null }
            ),
            AlterTenantCommand tenant => tenant.Change is TenantChange.SetQuota { Subject.Kind: QuotaKind.Entity },
            AlterSettingsCommand settings => settings.Changes.Any(static change => StoredSetting.IsKafkaConfig(change.Key)),
            _ => false,
        };

    /// <summary>The topic and group names that a command adds to the metadata.</summary>
    private static IEnumerable<string> NamesIn(MetadataCommand command) =>
        command switch
        {
            CreateTopicCommand create => [create.Name],
            RestoreTopicCommand restore => [restore.Name],
            CreateGroupCommand group => [group.Name],
            RebalanceGroupCommand rebalance => rebalance.Topics.Select(static topic => topic.Name),
            _ => [],
        };

    /// <summary>Returns true if all settings introduced in level 1 have their defaults.</summary>
    private static bool IsOld(TopicSettings settings) =>
        settings
        == TopicSettings.Default with
        {
            RetentionMillis = settings.RetentionMillis,
            RetentionBytes = settings.RetentionBytes,
            SegmentBytes = settings.SegmentBytes,
            SegmentMillis = settings.SegmentMillis,
            CleanupPolicy = settings.CleanupPolicy,
            MaxMessageBytes = settings.MaxMessageBytes,
            FlushMode = settings.FlushMode,
            FlushIntervalMillis = settings.FlushIntervalMillis,
            ReplicationFactor = settings.ReplicationFactor,
            MinInSyncReplicas = settings.MinInSyncReplicas,
            UncleanLeaderElection = settings.UncleanLeaderElection,
        };

    private static bool UsesKafkaGroups(MetadataCommand command) =>
        command switch
        {
            RebalanceGroupCommand rebalance => rebalance.Phase != RebalancePhase.None
                || rebalance.Joined.Any(static member => member.Profile is not null),
            CreateGroupCommand create => EscapedGroupName.IsEscaped(create.Name),
            _ => command is AlterOffsetsCommand or UpdateMembersCommand,
        };
}
