using GoQueue.Core;

namespace GoQueue.Metadata.Groups;

/// <summary>A member's partitions, sorted by topic id and partition.</summary>
/// <param name="Assigned">The partitions that the member may consume.</param>
/// <param name="Revoked">The partitions that the member must stop consuming and release. They are not reassigned until then.</param>
public sealed record MemberPartitions(IReadOnlyList<TopicPartition> Assigned, IReadOnlyList<TopicPartition> Revoked)
{
    public static readonly MemberPartitions None = new([], []);

    /// <summary>Returns true if the assigned and revoked partitions both equal those of the other instance.</summary>
    public bool IsSameAs(MemberPartitions other) =>
        ReferenceEquals(this, other) || (Assigned.SequenceEqual(other.Assigned) && Revoked.SequenceEqual(other.Revoked));
}
