using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Metadata.Brokers;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Events;
using GoQueue.Metadata.Topics;

namespace GoQueue.Metadata.Recovery;

/// <summary>Records the partitions whose last replica leaves with a disk, and returns them to service when that disk comes back (L3).</summary>
public static class ReturningDisks
{
    /// <summary>Returns the nodes with an earlier disk whose return would bring a partition back.</summary>
    public static IEnumerable<NodeId> Awaited(MetadataImage image) =>
        image
            .Brokers.Where(broker =>
                broker.LostReplicas.Any(lost =>
                    image.TryGetPartition(lost.Partition, out PartitionImage? partition) && partition.LeaderEpoch == lost.Epoch
                )
            )
            .Select(static broker => broker.Node);

    /// <param name="before">The image before the registration.</param>
    /// <param name="image">The image after the registration, in which the node has left every ISR.</param>
    /// <param name="replaced">The node's registration with its previous disk.</param>
    internal static MetadataImage AfterReplacement(
        MetadataImage before,
        MetadataImage image,
        BrokerImage replaced,
        RegisterBrokerCommand command
    )
    {
        if (image.Level < FeatureLevel.ReturningDisks || !image.TryGetBroker(command.Node, out BrokerImage? broker))
        {
            return image;
        }

        Dictionary<TopicPartition, LostReplica> known = replaced.LostReplicas.ToDictionary(static one => one.Partition);
        Dictionary<TopicId, TopicImage> former = HostedBy(before, command.Node).ToDictionary(static topic => topic.Id);
        List<LostReplica> lost = [];
        List<ClusterEvent> events = [];
        foreach (TopicImage topic in HostedBy(image, command.Node))
        {
            List<PartitionImage> returned = [];
            foreach (PartitionImage partition in topic.Partitions.Where(static partition => partition.InSync.Count == 0))
            {
                TopicPartition id = new(topic.Id, partition.Index);
                LostReplica? last =
                    former[topic.Id].Partitions[partition.Index.Value].InSync.Count > 0
                        ? new(id, replaced.Incarnation, partition.LeaderEpoch)
                        : known.GetValueOrDefault(id);
                if (last?.Epoch != partition.LeaderEpoch || !partition.Replicas.Contains(command.Node))
                {
                    continue; // another leader has written since, or the last replica was on another node
                }

                if (last.Disk != command.Incarnation)
                {
                    lost.Add(last);
                    continue;
                }

                returned.Add(WithReplica(topic, partition, command.Node, image.Level));
                if (command.Previous.IsNone && topic.FlushedSince != 0)
                {
                    events.Add(
                        new(image.Version, ClusterEventKind.LastReplicaUnclean, id, command.Node, null, partition.LeaderEpoch, null)
                    );
                }
            }

            image = returned.Count == 0 ? image : With(image, topic.With(returned, image.Version), returned);
        }

        return image with
        {
            BrokerRegistry = image.BrokerRegistry.With(broker with { LostReplicas = [.. lost.OrderBy(static one => one.Partition)] }),
            EventHistory = image.EventHistory.With(events),
        };
    }

    private static IEnumerable<TopicImage> HostedBy(MetadataImage image, NodeId node) =>
        image
            .TopicsOn(node)
            .Concat(image.DeletedTopics.All.Select(static deleted => deleted.Topic).Where(topic => topic.Hosts.Contains(node)));

    private static PartitionImage WithReplica(TopicImage topic, PartitionImage partition, NodeId node, byte level) =>
        PartitionRules.WithUnverified(
            PartitionRules.Next(
                partition,
                null,
                NodeList.Of(node),
                null,
                NodeList.Empty,
                ElectionKind.Clean,
                topic.Settings.MinInSyncReplicas
            ),
            node,
            level
        );

    private static MetadataImage With(MetadataImage image, TopicImage topic, List<PartitionImage> changed) =>
        image.DeletedTopics.TryGet(topic.Id, out DeletedTopic? deleted)
            ? image with
            {
                DeletedTopics = image.DeletedTopics.With(deleted with { Topic = topic }),
            }
            : image with
            {
                Registry = image.Registry.Replace(topic, changed),
            };
}
