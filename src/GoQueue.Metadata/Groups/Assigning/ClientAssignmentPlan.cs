using GoQueue.Core;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Topics;

namespace GoQueue.Metadata.Groups.Assigning;

/// <summary>
/// Plans the next rebalance step for a group with client-side assignment. The members have already handed over partitions among themselves,
/// so nothing is revoked. A partition without a new owner stays with the old one, which commits its offset only after it learns that it
/// must release the partition.
/// </summary>
internal static class ClientAssignmentPlan
{
    /// <summary>As <see cref="RebalancePlan.Next"/>.</summary>
    public static RebalanceGroupCommand? Next(MetadataImage image, GroupImage group, MembershipChange change, UnixMillis at)
    {
        HashSet<TopicId> unused = change.Phase == RebalancePhase.Stable ? UnusedTopics(group, change) : [];
        change = IsStaticTakeover(group, change)
            ? change with
            {
                Owners = Inherited(group, change),
                Phase = RebalancePhase.Stable,
            }
            : change;
        List<TopicAssignment> topics =
        [
            .. group
                .Topics.Where(topic => !image.TryGetTopic(topic.Id, out _) || unused.Contains(topic.Id))
                .Select(static topic => new TopicAssignment(topic.Id, topic.Name, 0, [])),
        ];
        foreach (
            IGrouping<TopicId, KeyValuePair<TopicPartition, int>> moved in (change.Owners ?? new Dictionary<TopicPartition, int>())
                .Where(one => group.OwnerOf(one.Key).Member != one.Value || group.OwnerOf(one.Key).IsRevoked)
                .GroupBy(static one => one.Key.Topic)
        )
        {
            if (image.TryGetTopic(moved.Key, out TopicImage? topic))
            {
                IEnumerable<OwnerChange> changes = moved.Select(static one => new OwnerChange(one.Key.Partition.Value, one.Value));
                topics.Add(
                    new TopicAssignment(
                        topic.Id,
                        topic.Name,
                        topic.Partitions.Count,
                        [.. changes.Where(one => (uint)one.Partition < (uint)topic.Partitions.Count).OrderBy(static one => one.Partition)]
                    )
                );
            }
        }

        topics.Sort(static (left, right) => left.Id.CompareTo(right.Id));
        bool hasOtherMembers = change.Left.Count + change.Joined.Count > 0;
        return hasOtherMembers || topics.Count > 0 || change.Owners is not null
            ? new RebalanceGroupCommand(
                group.Id,
                group.Version,
                at,
                hasOtherMembers ? RebalanceReason.Of(group, change, []) : string.Empty,
                [.. change.Left.Keys.Order()],
                change.Joined,
                topics
            )
            {
                Phase = change.Phase,
            }
            : null;
    }

    /// <summary>Returns whether static members only replace their predecessors, which needs no rebalance (KIP-345).</summary>
    private static bool IsStaticTakeover(GroupImage group, MembershipChange change) =>
        group.Protocol?.Phase == RebalancePhase.Stable
        && change.Joined.Count > 0
        && change.Joined.Count == change.Left.Count
        && change.Joined.All(member =>
            member is { JoinsRounds: true, InstanceId: { } instance }
            && group.TryGetInstance(instance, out MemberImage? before)
            && before.Topics.SequenceEqual(member.Topics)
        );

    private static Dictionary<TopicPartition, int> Inherited(GroupImage group, MembershipChange change) =>
        change
            .Successors.SelectMany(pair => group.PartitionsOf(pair.Key).Assigned.Select(partition => (partition, pair.Value)))
            .Take(RebalanceGroupCommand.MaxItems)
            .ToDictionary();

    /// <summary>Returns the topics that are neither subscribed nor part of the new assignment.</summary>
    private static HashSet<TopicId> UnusedTopics(GroupImage group, MembershipChange change)
    {
        HashSet<string> subscribed = [.. MemberImage.SubscriptionsOf(group.Members).SelectMany(static topics => topics)];
        HashSet<TopicId> unused = [.. group.Topics.Where(topic => !subscribed.Contains(topic.Name)).Select(static topic => topic.Id)];
        unused.ExceptWith(change.Owners?.Keys.Select(static partition => partition.Topic) ?? []);
        return unused;
    }
}
