using System.Collections.Immutable;
using GoQueue.Core;

namespace GoQueue.Metadata.Topics;

/// <summary>
/// The sums over all partitions that requests need. A change costs only as much as the partitions that it touches. Immutable.
/// </summary>
/// <param name="Offline">The number of partitions without a leader, for each topic that has one.</param>
/// <param name="Loads">For each node, the partitions whose target includes it, and those whose preferred leader it is.</param>
internal sealed record PartitionTotals(
    ImmutableSortedDictionary<TopicId, int> Offline,
    ImmutableSortedDictionary<NodeId, (int Replicas, int Leaders)> Loads
)
{
    public static readonly PartitionTotals Empty = new(
        ImmutableSortedDictionary<TopicId, int>.Empty,
        ImmutableSortedDictionary<NodeId, (int, int)>.Empty
    );

    /// <param name="before">Null for a new topic.</param>
    /// <param name="after">Null for a deleted topic.</param>
    public PartitionTotals Replace(TopicImage? before, TopicImage? after)
    {
        TopicId topic = (before ?? after)!.Id;
        int offline = Offline.TryGetValue(topic, out int known) ? known : 0;
        ImmutableSortedDictionary<NodeId, (int Replicas, int Leaders)>.Builder loads = Loads.ToBuilder();
        foreach (
            (PartitionImage? old, PartitionImage? current) in PartitionList.Differences(before?.Partitions ?? [], after?.Partitions ?? [])
        )
        {
            Count(old, -1);
            Count(current, 1);
        }

        return new(offline > 0 ? Offline.SetItem(topic, offline) : Offline.Remove(topic), loads.ToImmutable());

        void Count(PartitionImage? partition, int change)
        {
            offline += partition is { Leader: null } ? change : 0;
            NodeList target = partition?.Target ?? NodeList.Empty;
            for (int i = 0; i < target.Count; i++)
            {
                (int replicas, int leaders) = loads.GetValueOrDefault(target[i]);
                loads[target[i]] = (replicas + change, leaders + (i == 0 ? change : 0));
            }
        }
    }
}
