using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Metadata.Brokers;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Topics;
using GoQueue.Metadata.Transactions;

namespace GoQueue.Metadata;

/// <summary>Applies soft deletion, restoration and permanent deletion of topics (docs/adr/0044).</summary>
public sealed partial class MetadataState
{
    private MetadataOutcome DeleteTopic(DeleteTopicCommand command, long version)
    {
        if (Image.TryGetTopic(command.Id, out TopicImage? topic))
        {
            Image = Image with { Version = version, Registry = Image.Registry.Remove(topic) };
            if (command.KeptUntil.IsNone)
            {
                Forget(topic.Id, version);
            }
            else
            {
                Keep(new DeletedTopic(PartitionRules.WithoutLeaders(topic, version), version, command.At, command.KeptUntil));
            }

            return new MetadataOutcome.TopicDeleted(topic);
        }

        if (command.KeptUntil.IsNone && Image.DeletedTopics.TryGet(command.Id, out DeletedTopic? deleted))
        {
            Image = Image with { Version = version };
            Forget(command.Id, version);
            return new MetadataOutcome.TopicDeleted(deleted.Topic);
        }

        return UnknownTopic(command.Id);
    }

    private MetadataOutcome RestoreTopic(RestoreTopicCommand command, long version)
    {
        if (!Image.DeletedTopics.TryGet(command.Id, out DeletedTopic? deleted))
        {
            return Refused(ErrorCode.UnknownTopic, $"no deleted topic has the id {command.Id}: it was restored or permanently removed");
        }

        int partitions = deleted.Topic.Partitions.Count;
        if (
            (
                CheckTenantOf(command.Name, TopicName.Validate(command.Name))
                ?? Image.Registry.CheckAdd(command.Name, partitions)
                ?? CheckTopicQuotas(command.Name, deleted.Topic.Creator, 1, partitions)
            ) is
            { } rejection
        )
        {
            return new MetadataOutcome.Refused(rejection);
        }

        // Transactions that are still ending may have skipped the markers for this topic while it was deleted.
        IEnumerable<MissedMarker> passed = Image
            .Transactions.Open.Where(static transaction => transaction.IsEnding)
            .SelectMany(transaction => MissedMarker.Of(transaction, id => id == command.Id));
        TopicImage closed =
            Image.Level < FeatureLevel.RestoredTopics
                ? deleted.Topic
                : DeadLetterSettings.Restore(Image, deleted.Topic, command.Name, version);
        TopicImage topic = WithLeaders(closed, version).Renamed(command.Name, version);
        Image = Image with
        {
            Version = version,
            Registry = Image.Registry.Add(topic),
            DeletedTopics = Image.DeletedTopics.Restored(deleted, command.At, passed),
        };
        return new MetadataOutcome.TopicRestored(topic);
    }

    private MetadataOutcome ForgetMissedMarkers(ForgetMissedMarkersCommand command, long version)
    {
        if (!Image.TryGetTopic(command.Id, out TopicImage? topic) || topic.Version != command.ExpectedVersion)
        {
            return Refused(ErrorCode.PreconditionFailed, $"topic {command.Id} is not at version {command.ExpectedVersion}");
        }

        Image = Image with
        {
            Version = version,
            DeletedTopics = Image.DeletedTopics with { MissedMarkers = Image.DeletedTopics.WithoutMarkers(command.Id) },
        };
        return new MetadataOutcome.MissedMarkersForgotten();
    }

    private void Keep(DeletedTopic topic)
    {
        Image = Image with { DeletedTopics = Image.DeletedTopics.With(topic) };
        if (Image.DeletedTopics.Count > DeletedTopics.MaxCount)
        {
            // From level 3, the tenant with the most deleted topics loses one, so that no tenant can evict those of the others.
            IEnumerable<DeletedTopic> candidates =
                Image.Level < FeatureLevel.TenantIsolation
                    ? Image.DeletedTopics.All
                    : Image.DeletedTopics.All.GroupBy(one => Image.Tenants.OwnerOf(one.Name)).MaxBy(static all => all.Count())!;
            Forget(candidates.MinBy(static one => one.Version)!.Topic.Id, topic.Version);
        }
    }

    /// <summary>Permanently deletes a topic, which allows nodes to remove its data.</summary>
    private void Forget(TopicId id, long version) =>
        Image = Image with { Registry = Image.Registry.Forget(id, version), DeletedTopics = Image.DeletedTopics.Without(id) };

    /// <summary>Elects the first verified ISR member that may lead. If a partition has none, the controller elects a leader later.</summary>
    private TopicImage WithLeaders(TopicImage topic, long version)
    {
        List<PartitionImage> led = [];
        foreach (PartitionImage partition in topic.Partitions)
        {
            NodeId[] able =
            [
                .. partition.InSync.Where(node =>
                    !partition.Unverified.Contains(node)
                    && (Image.BrokerRegistry.Count == 0 || (Image.TryGetBroker(node, out BrokerImage? broker) && broker.MayLead))
                ),
            ];
            if (able.Length > 0)
            {
                led.Add(
                    PartitionRules.Next(
                        partition,
                        able[0],
                        partition.InSync,
                        null,
                        NodeList.Empty,
                        ElectionKind.Clean,
                        topic.Settings.MinInSyncReplicas
                    )
                );
            }
        }

        return topic.With(led, version);
    }

    /// <summary>
    /// Updates the ISRs of soft-deleted topics when a broker restarts. Its data is intact unless its disk changed, or the process that
    /// crashed was already running at the deletion and may not have closed the logs.
    /// </summary>
    private void DemoteInDeletedTopics(NodeId node, RestartKind how, BrokerEpoch before, long version)
    {
        foreach (DeletedTopic deleted in Image.DeletedTopics.All.Where(deleted => deleted.Topic.Hosts.Contains(node)))
        {
            bool mayLackRecords =
                how == RestartKind.WithOtherDisk
                || (how == RestartKind.AfterUncleanStop && before.Value <= deleted.Version && !WasFlushedBy(deleted.Topic, before));
            List<PartitionImage> changed = [];
            foreach (PartitionImage partition in deleted.Topic.Partitions)
            {
                bool loses =
                    mayLackRecords && partition.InSync.Contains(node) && (partition.InSync.Count > 1 || how == RestartKind.WithOtherDisk);
                if (loses || PartitionRules.BecomesUnverified(partition, node, Image.Level))
                {
                    PartitionImage after = PartitionRules.WithoutReturned(partition, node, loses, deleted.Topic.Settings.MinInSyncReplicas);
                    changed.Add(PartitionRules.WithUnverified(after, node, Image.Level));
                }
            }

            if (changed.Count > 0)
            {
                Image = Image with
                {
                    DeletedTopics = Image.DeletedTopics.With(deleted with { Topic = deleted.Topic.With(changed, version) }),
                };
            }
        }
    }

    /// <summary>
    /// Removes an unregistered broker's replicas from soft-deleted topics. A topic that depended on them alone is permanently deleted.
    /// </summary>
    private void RemoveFromDeletedTopics(NodeId node, long version)
    {
        foreach (DeletedTopic deleted in Image.DeletedTopics.All.Where(deleted => deleted.Topic.Hosts.Contains(node)))
        {
            if (
                deleted.Topic.Partitions.Any(partition =>
                    partition.InSync.Without(node).Count == 0 || partition.Target.Without(node).Count == 0
                )
            )
            {
                Forget(deleted.Topic.Id, version);
                continue;
            }

            PartitionImage[] left =
            [
                .. deleted
                    .Topic.Partitions.Where(partition => partition.Replicas.Contains(node))
                    .Select(partition =>
                        PartitionRules.Next(
                            partition,
                            null,
                            partition.InSync.Without(node),
                            new ReplicaAssignment(
                                partition.Replicas.Without(node),
                                partition.Adding.Without(node),
                                partition.Removing.Without(node)
                            ),
                            NodeList.Of(node),
                            ElectionKind.Clean,
                            deleted.Topic.Settings.MinInSyncReplicas
                        )
                    ),
            ];
            Image = Image with { DeletedTopics = Image.DeletedTopics.With(deleted with { Topic = deleted.Topic.With(left, version) }) };
        }
    }

    /// <summary>Permanently deletes the soft-deleted topics of a tenant that is being deleted.</summary>
    private void ForgetDeletedOf(string tenant, long version)
    {
        foreach (DeletedTopic deleted in Image.DeletedTopics.All.Where(deleted => Image.Tenants.OwnerOf(deleted.Name) == tenant))
        {
            Forget(deleted.Topic.Id, version);
        }
    }
}
