using System.Runtime.InteropServices;
using GoQueue.Core;
using GoQueue.Partitions.Cursors;

namespace GoQueue.Broker.PartitionLoops;

/// <summary>Maps each group to the topics in which a replica on this node has a cursor of that group. Thread-safe.</summary>
internal sealed class CursorIndex
{
    private readonly Lock gate = new();
    private readonly Dictionary<TopicPartition, CursorPart> attached = [];
    private readonly Dictionary<GroupId, Dictionary<TopicId, int>> replicas = [];

    public TopicId[] TopicsOf(GroupId group)
    {
        lock (gate)
        {
            return replicas.TryGetValue(group, out Dictionary<TopicId, int>? topics) ? [.. topics.Keys] : [];
        }
    }

    /// <summary>
    /// Follows the current state of a replica instead of its previous one. Neither state may change during the call. A replica that is
    /// being reopened keeps its entries.
    /// </summary>
    /// <param name="cursors">Null if the replica has been removed.</param>
    public void Attach(TopicPartition partition, CursorPart? cursors)
    {
        lock (gate)
        {
            if (attached.Remove(partition, out CursorPart? previous))
            {
                previous.OnGroupChange = null;
                CountAll(previous, -1);
            }

            if (cursors is not null)
            {
                attached.Add(partition, cursors);
                cursors.OnGroupChange = (group, change) => Count(group, partition.Topic, change);
                CountAll(cursors, 1);
            }
        }

        void CountAll(CursorPart part, int change)
        {
            foreach ((GroupId group, _) in part.All)
            {
                Count(group, partition.Topic, change);
            }
        }
    }

    private void Count(GroupId group, TopicId topic, int change)
    {
        lock (gate)
        {
            Dictionary<TopicId, int> topics = CollectionsMarshal.GetValueRefOrAddDefault(replicas, group, out _) ??= [];
            topics[topic] = topics.GetValueOrDefault(topic) + change;
            if (topics[topic] == 0 && topics.Remove(topic) && topics.Count == 0)
            {
                replicas.Remove(group);
            }
        }
    }
}
