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
        List<TopicAssignment> topics =
        [
            .. group
                .Topics.Where(topic => !image.TryGetTopic(topic.Id, out _))
                .Select(static topic => new TopicAssignment(topic.Id, topic.Name, 0, [])),
        ];
        foreach (
            IGrouping<TopicId, KeyValuePair<TopicPartition, int>> moved in (change.Owners ?? new Dictionary<TopicPartition, int>())
                .Where(one => group.OwnerOf(one.Key).Member != one.Value)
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
            : null;
    }
}
