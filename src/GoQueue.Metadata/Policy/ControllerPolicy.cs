using GoQueue.Core;
using GoQueue.Metadata.Brokers;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Topics;

namespace GoQueue.Metadata.Policy;

/// <summary>Computes the controller's proposals. Pure: the same image, liveness and time give the same commands.</summary>
public static class ControllerPolicy
{
    /// <summary>
    /// The target size of a command, enough for a few thousand partitions. Further changes go into additional, independent commands.
    /// </summary>
    public const int MaxCommandBytes = 128 << 10;

    private const int ChangeBytes = 48; // An estimate for three replicas, including an assignment. It need not be exact for more.

    /// <summary>Returns the required broker state changes, sorted by node id.</summary>
    public static IEnumerable<AlterBrokerCommand> Brokers(MetadataImage image, BrokerLiveness liveness, NodeId self, TimeSpan now)
    {
        foreach (BrokerImage broker in image.Brokers)
        {
            bool isGone = broker.Node != self && liveness.IsGone(broker.Node, now);
            if (!broker.IsFenced && isGone)
            {
                yield return new AlterBrokerCommand(broker.Node, broker.Epoch, BrokerChange.Fence);
            }
            else if (broker.IsFenced && !broker.IsStopping && !isGone && liveness.IsReady(broker, now))
            {
                yield return new AlterBrokerCommand(broker.Node, broker.Epoch, BrokerChange.Unfence);
            }

            if (!broker.IsStopping && !isGone && liveness.WantsToStop(broker))
            {
                yield return new AlterBrokerCommand(broker.Node, broker.Epoch, BrokerChange.Stop);
            }
        }
    }

    /// <summary>The changes that partitions of these topics need now, in order of topic ids and partitions.</summary>
    public static List<PartitionChange> Partitions(IEnumerable<TopicId> topics, ClusterView view)
    {
        List<PartitionChange> changes = [];
        foreach (TopicId id in topics.Order())
        {
            if (!view.Image.TryGetTopic(id, out TopicImage? topic))
            {
                continue;
            }

            foreach (PartitionImage partition in topic.Partitions)
            {
                if (PartitionPolicy.Next(topic, partition, view) is { } change)
                {
                    changes.Add(change);
                }
            }
        }

        return changes;
    }

    /// <summary>Returns the changes that move leadership back to preferred replicas, in partition order.</summary>
    /// <param name="maxChanges">
    /// The limit per round, because each change briefly interrupts its partition. The rest follow in the next round.
    /// </param>
    public static List<PartitionChange> PreferredLeaders(ClusterView view, int maxChanges)
    {
        List<PartitionChange> changes = [];
        foreach (TopicImage topic in view.Image.Topics)
        {
            foreach (PartitionImage partition in topic.Partitions)
            {
                if (changes.Count < maxChanges && PartitionPolicy.Prefer(topic, partition, view) is { } change)
                {
                    changes.Add(change);
                }
            }
        }

        changes.Sort(static (left, right) => left.Partition.CompareTo(right.Partition));
        return changes;
    }

    /// <summary>Splits sorted changes into commands that fit the size limit.</summary>
    public static IEnumerable<AlterPartitionsCommand> Batches(IReadOnlyList<PartitionChange> changes)
    {
        int perCommand = Math.Min(MaxCommandBytes / ChangeBytes, AlterPartitionsCommand.MaxChanges);
        for (int from = 0; from < changes.Count; from += perCommand)
        {
            yield return new AlterPartitionsCommand([.. changes.Skip(from).Take(perCommand)]);
        }
    }

    /// <summary>
    /// Returns true if a stopping broker may shut down, because none of its remaining leaderships can move, and no partition needs it in
    /// the ISR until another replica has caught up. The partitions that it still leads unavoidably go offline.
    /// </summary>
    public static bool MayStop(BrokerImage broker, ClusterView view) =>
        broker.IsStopping
        && view.Image.TopicsOn(broker.Node)
            .All(topic =>
                topic.Partitions.All(partition =>
                    (partition.Leader != broker.Node || PartitionPolicy.Next(topic, partition, view) is null)
                    && !(partition.InSync.Contains(broker.Node) && PartitionPolicy.NeedsStopping(topic, partition, view))
                )
            );
}
