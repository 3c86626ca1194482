using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Metadata.Encoding;
using GoQueue.Metadata.Tenants;
using GoQueue.Metadata.Topics;

namespace GoQueue.Metadata.Commands;

/// <summary>Which <see cref="FormatLevel"/> a command needs, and what is left of it where a cluster has less (docs/adr/0054).</summary>
public static class CommandLevel
{
    /// <summary>The lowest level whose programs read the command and do the same with it.</summary>
    public static byte Of(MetadataCommand command)
    {
        if (command is FormClusterCommand { Level: > FormatLevel.One } later)
        {
            return later.Level;
        }

        if (command is RegisterSchemaCommand { BypassesIdCounter: true } or AlterJobCommand { Evicts: > 0 })
        {
            return FormatLevel.Two;
        }

        TopicSettings? settings = (command as CreateTopicCommand)?.Settings ?? (command as AlterTopicCommand)?.Settings;
        if (settings is not null && TopicFields.NeedsLevelTwo(settings))
        {
            return FormatLevel.Two;
        }

        bool isOld = command.BasedOn is null && command switch
        {
            FormClusterCommand form => form.Level == FormatLevel.First,
            CreateTopicCommand create => create.Creator == Creator.None && IsOld(create.Settings),
            AlterTopicCommand alter => IsOld(alter.Settings),
            DeleteTopicCommand delete => delete.KeptUntil.IsNone,
            AddPartitionsCommand add => add.AddedAt.IsNone,
            RegisterBrokerCommand register => register.Endpoints.Kafka is null,
            AllocateProducerIdsCommand or AlterBrokerCommand or UnregisterBrokerCommand or AlterPartitionsCommand or AlterInSyncCommand or ReportLossCommand or SetReassignmentRateCommand => true,
            _ => false,
        };
        return isOld ? FormatLevel.First : FormatLevel.One;
    }

    /// <summary>What may be written in a cluster of this level. Without what nobody asked for; the rest is refused (InvalidArgument), with the nodes that are to be upgraded.</summary>
    /// <param name="levelOf">Of a node; null when it is not known.</param>
    public static Result<MetadataCommand> Fit(MetadataCommand command, MetadataImage image, Func<NodeId, byte?> levelOf)
    {
        if (command is RaiseLevelCommand || Of(command) <= image.Level)
        {
            return command;
        }

        MetadataCommand fitting = command switch
        {
            CreateTopicCommand create => create with { Creator = Creator.None },
            RegisterBrokerCommand register => register with { Endpoints = register.Endpoints with { Kafka = null } },
            AlterJobCommand job => job with { Evicts = 0 },
            _ => command,
        };
        return Of(fitting) <= image.Level ? fitting : Refuse(image, levelOf);
    }

    /// <summary>Why something has to wait.</summary>
    public static Error Refuse(MetadataImage image, Func<NodeId, byte?> levelOf)
    {
        string[] old = [.. image.Brokers.Where(broker => levelOf(broker.Node) is not { } level || level <= image.Level).Select(static broker => broker.Node.Value)];
        return new Error(
            ErrorCode.InvalidArgument,
            "older nodes in the cluster do not support this operation: it is available once every node runs this release of "
                + $"goqueue-server{(old.Length > 0 ? $"; upgrade {string.Join(", ", old)}" : string.Empty)}");
    }

    /// <summary>Nothing is set that came with level 1.</summary>
    private static bool IsOld(TopicSettings settings) => settings == TopicSettings.Default with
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
}
