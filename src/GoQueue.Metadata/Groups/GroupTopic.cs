using GoQueue.Core;

namespace GoQueue.Metadata.Groups;

/// <summary>A topic that a group consumes, with its partition owners.</summary>
/// <param name="Name">The topic name, stored here so that it can be reported after the topic is deleted.</param>
/// <param name="Partitions">The owners of the partitions that the group knows, by index.</param>
public sealed record GroupTopic(TopicId Id, string Name, IReadOnlyList<PartitionOwner> Partitions);

/// <summary>The member that a partition is assigned to.</summary>
/// <param name="Member">The member number. 0 means unassigned or, in a shared group, all members.</param>
/// <param name="Epoch">The group epoch of the assignment. It increases with each new owner and fences the previous one (G6).</param>
/// <param name="RevokedAt">The group epoch in which the partition was revoked; 0 if it is not revoked.</param>
public readonly record struct PartitionOwner(int Member, int Epoch, int RevokedAt)
{
    public bool IsUnassigned => Member == 0;

    public bool IsRevoked => RevokedAt != 0;
}
