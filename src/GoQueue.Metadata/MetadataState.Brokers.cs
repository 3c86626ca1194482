using GoQueue.Core;
using GoQueue.Metadata.Brokers;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Events;
using GoQueue.Metadata.Recovery;
using GoQueue.Metadata.Topics;

namespace GoQueue.Metadata;

/// <summary>
/// Applies broker commands. L3 is enforced here because a registration and the resulting ISR and ELR removals must be atomic.
/// </summary>
public sealed partial class MetadataState
{
    private MetadataOutcome RegisterBroker(RegisterBrokerCommand command, long version)
    {
        bool isKnown = Image.TryGetBroker(command.Node, out BrokerImage? before);
        if (!isKnown && Image.BrokerRegistry.Count >= BrokerRegistry.MaxBrokers)
        {
            return Refused(
                ErrorCode.PreconditionFailed,
                $"the cluster has reached the limit of {BrokerRegistry.MaxBrokers} brokers and cannot add {command.Node}"
            );
        }

        bool isOtherDisk = isKnown && before!.Incarnation != command.Incarnation;
        if (isOtherDisk && !before!.IsFenced)
        {
            return Refused(
                ErrorCode.PreconditionFailed,
                $"node {command.Node} is running with data directory {before.Incarnation}; a node with data directory "
                    + $"{command.Incarnation} can use its id only after it has stopped"
            );
        }

        if (command.KeepsEpoch && before?.Epoch != command.Previous)
        {
            return before is null ? UnknownNode(command.Node) : StaleBroker(before, command.Previous);
        }

        MetadataImage unchanged = Image;
        BrokerImage after = command.ApplyTo(before, version);
        RestartKind how =
            isOtherDisk ? RestartKind.WithOtherDisk
            : isKnown && before!.Epoch != command.Previous ? RestartKind.AfterUncleanStop
            : RestartKind.AfterCleanStop;
        int removedFrom = command.KeepsEpoch ? 0 : DemoteRestartedBroker(command.Node, how, before?.Epoch ?? BrokerEpoch.None, version);
        if (!command.KeepsEpoch)
        {
            DemoteInDeletedTopics(command.Node, how, before?.Epoch ?? BrokerEpoch.None, version);
        }

        Image = Image with { Version = version, BrokerRegistry = Image.BrokerRegistry.With(after) };
        if (isOtherDisk)
        {
            Image = ReturningDisks.AfterReplacement(unchanged, Image, before!, command);
        }

        return new MetadataOutcome.BrokerRegistered(after, removedFrom);
    }

    private MetadataOutcome AlterBroker(AlterBrokerCommand command, long version)
    {
        if (!Image.TryGetBroker(command.Node, out BrokerImage? before))
        {
            return UnknownNode(command.Node);
        }

        if (!command.Epoch.IsNone && command.Epoch != before.Epoch)
        {
            return StaleBroker(before, command.Epoch);
        }

        BrokerImage after = command.Change switch
        {
            BrokerChange.Fence => before with { IsFenced = true },
            BrokerChange.Unfence => before with { IsFenced = false },
            BrokerChange.Drain => before with { IsDraining = true },
            BrokerChange.Undrain => before with { IsDraining = false },
            BrokerChange.Stop => before with { IsStopping = true },
            _ => throw new InvariantViolationException($"broker change {command.Change} has no rule"),
        };
        if (after != before)
        {
            Image = Image with { Version = version, BrokerRegistry = Image.BrokerRegistry.With(after) };
        }

        return new MetadataOutcome.BrokerAltered(after);
    }

    private MetadataOutcome UnregisterBroker(UnregisterBrokerCommand command, long version)
    {
        if (!Image.TryGetBroker(command.Node, out BrokerImage? before))
        {
            return UnknownNode(command.Node);
        }

        if (command.Epoch != before.Epoch)
        {
            return StaleBroker(before, command.Epoch);
        }

        if (!before.IsFenced || Image.Registry.IsHost(command.Node))
        {
            return Refused(
                ErrorCode.PreconditionFailed,
                $"broker {command.Node} {(before.IsFenced ? "still has replicas" : "is running")}"
            );
        }

        Image = Image with
        {
            Version = version,
            BrokerRegistry = Image.BrokerRegistry.Without(command.Node),
            Settings = Image.Settings.Without(command.Node),
        };
        RemoveFromDeletedTopics(command.Node, version);
        return new MetadataOutcome.BrokerUnregistered(before);
    }

    /// <summary>
    /// Removes a restarted broker's leaderships, and its ISR and ELR memberships where it may have lost records. Takes linear time in its
    /// partitions.
    /// </summary>
    /// <returns>The number of partitions from whose ISR or ELR the broker was removed.</returns>
    private int DemoteRestartedBroker(NodeId node, RestartKind how, BrokerEpoch before, long version)
    {
        TopicRegistry registry = Image.Registry;
        List<ClusterEvent> events = [];
        int removedFrom = 0;
        foreach (TopicImage topic in Image.TopicsOn(node))
        {
            bool mayLackRecords = how == RestartKind.WithOtherDisk || (how == RestartKind.AfterUncleanStop && !WasFlushedBy(topic, before));
            List<PartitionImage> changed = [];
            foreach (PartitionImage partition in topic.Partitions)
            {
                bool hadPlace = partition.InSync.Contains(node) || partition.EligibleLeaders.Contains(node);
                bool isLast = partition.InSync.Count + partition.EligibleLeaders.Count == 1;
                bool loses = hadPlace && mayLackRecords && (!isLast || how == RestartKind.WithOtherDisk);
                bool lostLastLeader = how == RestartKind.WithOtherDisk && (partition.Leader ?? partition.LastKnownLeader) == node;
                bool isUnverified = !before.IsNone && PartitionRules.BecomesUnverified(partition, node, Image.Level);
                if (loses || partition.Leader == node || lostLastLeader || isUnverified)
                {
                    PartitionImage after = PartitionRules.WithoutReturned(partition, node, loses, topic.Settings.MinInSyncReplicas);
                    if (isUnverified)
                    {
                        after = PartitionRules.WithUnverified(after, node, Image.Level);
                    }

                    changed.Add(lostLastLeader ? after with { LastKnownLeader = null } : after);
                    removedFrom += loses ? 1 : 0;
                }

                if (hadPlace && mayLackRecords && isLast)
                {
                    ClusterEventKind kind =
                        how == RestartKind.WithOtherDisk ? ClusterEventKind.LastReplicaLost : ClusterEventKind.LastReplicaUnclean;
                    events.Add(
                        new ClusterEvent(
                            version,
                            kind,
                            new TopicPartition(topic.Id, partition.Index),
                            node,
                            partition.Leader ?? partition.LastKnownLeader,
                            partition.LeaderEpoch,
                            null
                        )
                    );
                }
            }

            registry = changed.Count == 0 ? registry : registry.Replace(topic.With(changed, version), changed);
        }

        CleanRestarts clean = CleanRestarts.AfterRestart(Image, node, how == RestartKind.AfterCleanStop && !before.IsNone);
        Image = Image with { Registry = registry, EventHistory = Image.EventHistory.With(events), CleanRestarts = clean };
        return removedFrom;
    }

    /// <summary>
    /// Returns true if the topic was in flush mode for the whole lifetime of the stopped process. In that mode a record counts towards the
    /// high watermark only after fsync, so an unclean shutdown loses no committed record (docs/adr/0009).
    /// </summary>
    private static bool WasFlushedBy(TopicImage topic, BrokerEpoch registered) =>
        topic.FlushedSince >= 0 && topic.FlushedSince < Math.Max(registered.Value, 1);

    private static MetadataOutcome.Refused UnknownNode(NodeId node) => Refused(ErrorCode.UnknownNode, $"broker {node} is not registered");

    private static MetadataOutcome.Refused StaleBroker(BrokerImage broker, BrokerEpoch seen) =>
        Refused(ErrorCode.StaleBrokerEpoch, $"broker {broker.Node} is registered with epoch {broker.Epoch}, the change was for {seen}");

    /// <summary>The circumstances of a broker's restart.</summary>
    private enum RestartKind
    {
        AfterCleanStop,
        AfterUncleanStop,
        WithOtherDisk,
    }
}
