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
        if (command is FormClusterCommand { Level: > FormatLevel.One } later)
        {
            return later.Level;
        }

        if (command is RegisterBrokerCommand { Endpoints.KafkaExternal: not null })
        {
            return FormatLevel.Four;
        }

        if (command is CreateTopicCommand { Settings.JobHistoryMillis: > 0 } or AlterTopicCommand { Settings.JobHistoryMillis: > 0 })
        {
            return FormatLevel.Four;
        }

        if (
            command is RecordLossCommand or ClearLossCommand or AddDeadLetterSourceCommand
            || command is DeclareGroupCommand { Settings: { Rate.Burst: > 0 } or { KeyRate.Burst: > 0 } or { Queue: not null } }
            || UsesKafkaLevelThree(command)
            || (
                command is AlterPartitionsCommand altering
                && altering.Changes.Any(static change => change.Verification != Verification.None || change.SkipsEpochs)
            )
        )
        {
            return FormatLevel.Three;
        }

        if (UsesKafkaGroups(command))
        {
            return FormatLevel.Two;
        }

        if (command is RegisterSchemaCommand { BypassesIdCounter: true } or AlterJobCommand { Evicts: > 0 } or ImportCommand)
        {
            return FormatLevel.Two;
        }

        if (
            command is DeclareGroupCommand
            || IsKafkaAdministration(command)
            || NamesIn(command).Any(static name => name?.Length > TopicName.MaxLength)
        )
        {
            return FormatLevel.Two;
        }

        TopicSettings? settings = (command as CreateTopicCommand)?.Settings ?? (command as AlterTopicCommand)?.Settings;
        if (settings is not null && TopicFields.AreExtended(settings))
        {
            return FormatLevel.Two;
        }

        bool isOld =
            command.BasedOn is null
            && command switch
            {
                FormClusterCommand form => form.Level == FormatLevel.First,
                CreateTopicCommand create => create.Creator == Creator.None && IsOld(create.Settings),
                AlterTopicCommand alter => IsOld(alter.Settings),
                DeleteTopicCommand delete => delete.KeptUntil.IsNone,
                AddPartitionsCommand add => add.AddedAt.IsNone,
                RegisterBrokerCommand register => register.Endpoints.Kafka is null,
                AllocateProducerIdsCommand
                or AlterBrokerCommand
                or UnregisterBrokerCommand
                or AlterPartitionsCommand
                or AlterInSyncCommand
                or ReportLossCommand
                or SetReassignmentRateCommand => true,
                _ => false,
            };
        return isOld ? FormatLevel.First : FormatLevel.One;
    }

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

    private static bool UsesKafkaLevelThree(MetadataCommand command) =>
        command switch
        {
            CreateTopicCommand create => create.Settings.KafkaHints.HasExplicitConfigs,
            AlterTopicCommand alter => alter.Settings.KafkaHints.HasExplicitConfigs,
            RebalanceGroupCommand rebalance => rebalance.Joined.Any(NeedsLevelThree),
            UpdateMembersCommand update => update.Members.Any(static member => NeedsLevelThree(member) || member.Profile is null),
            AlterTransactionsCommand transactions => transactions.Changes.Any(static change =>
                change is TransactionChange.Begin { TimeoutMillis: > TransactionImage.MaxLevelTwoTimeoutMillis }
            ),
            _ => false,
        };

    private static bool NeedsLevelThree(MemberImage member) =>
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
