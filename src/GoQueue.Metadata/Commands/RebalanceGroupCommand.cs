using System.Text;
using GoQueue.Core;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Topics;

namespace GoQueue.Metadata.Commands;

/// <summary>
/// Applies the membership and assignment changes that a group's coordinator collected while its previous proposal was in flight.
/// Preconditions: the topics exist, and the group has the expected version, which also fences a second node that acts as coordinator. An
/// empty command increments the epoch.
/// </summary>
/// <param name="At">The time on the proposer's clock.</param>
/// <param name="Reason">
/// The reason for the rebalance, as an ASCII sentence. Empty if the command only continues an earlier rebalance.
/// </param>
/// <param name="Left">
/// The sorted numbers of the departing members. Their partitions become unassigned unless <paramref name="Topics"/> reassigns them.
/// </param>
/// <param name="Joined">The new members, sorted by member number. Numbers are never reused.</param>
/// <param name="Topics">The assignment changes, sorted by topic id.</param>
public sealed record RebalanceGroupCommand(
    GroupId Id,
    long ExpectedVersion,
    UnixMillis At,
    string Reason,
    IReadOnlyList<int> Left,
    IReadOnlyList<MemberImage> Joined,
    IReadOnlyList<TopicAssignment> Topics
) : MetadataCommand
{
    /// <summary>
    /// The maximum length of each list. At about 30 bytes per member and 8 per partition, a command stays far below the log's size limits.
    /// </summary>
    public const int MaxItems = 20_000;

    public const int MaxReasonLength = 600; // the longest topic name and a sentence around it

    /// <summary>The phase that a classic group enters; None if the command does not advance a round. Requires format level 2.</summary>
    public RebalancePhase Phase { get; init; }

    public override Error? Validate()
    {
        bool fits =
            Id.Value != Guid.Empty
            && ExpectedVersion > 0
            && !At.IsNone
            && Enum.IsDefined(Phase)
            && Reason.Length <= MaxReasonLength
            && Ascii.IsValid(Reason)
            && Left.Count <= MaxItems
            && Joined.Count <= MaxItems
            && Topics.Count <= MaxItems
            && Topics.Sum(topic => (long)topic.Changes.Count) <= MaxItems
            && AreRising(Left.Prepend(0))
            && AreRising(Joined.Select(member => member.Id.Number).Prepend(0));
        if (!fits)
        {
            return new Error(
                ErrorCode.InvalidArgument,
                $"the rebalance of group {Id} is inconsistent: {Left.Count} left, {Joined.Count} joined, {Topics.Count} topics, '{Reason}'"
            );
        }

        return Joined
            .Select(member =>
                member.Id.Group == Id ? member.Validate() : new Error(ErrorCode.InvalidArgument, $"{member.Id} belongs to another group")
            )
            .FirstOrDefault(wrong => wrong is not null)
            ?? ValidateTopics();
    }

    private Error? ValidateTopics()
    {
        for (int i = 0; i < Topics.Count; i++)
        {
            if (Topics[i].Validate() is { } wrong)
            {
                return wrong;
            }

            if (i > 0 && Topics[i - 1].Id.CompareTo(Topics[i].Id) >= 0)
            {
                return new Error(ErrorCode.InvalidArgument, $"topic {Topics[i].Id} is out of order or duplicated");
            }
        }

        return null;
    }

    private static bool AreRising(IEnumerable<int> numbers)
    {
        int previous = -1;
        foreach (int number in numbers)
        {
            if (number <= previous)
            {
                return false;
            }

            previous = number;
        }

        return true;
    }
}

/// <summary>The assignment changes for one topic of a group.</summary>
/// <param name="PartitionCount">
/// The partition count that the group tracks; new partitions start unassigned. 0 removes the topic from the group.
/// </param>
/// <param name="Changes">The owner changes, sorted by partition.</param>
public sealed record TopicAssignment(TopicId Id, string Name, int PartitionCount, IReadOnlyList<OwnerChange> Changes)
{
    internal Error? Validate()
    {
        if (TopicName.ValidateQualified(Name) is { } wrongName)
        {
            return wrongName;
        }

        bool fits = Id.Value != Guid.Empty && PartitionCount is >= 0 and <= PartitionLayout.MaxPartitions;
        int previous = -1;
        foreach (OwnerChange change in Changes)
        {
            fits &= change.Partition > previous && change.Partition < PartitionCount && change.Member >= OwnerChange.Revoke;
            previous = change.Partition;
        }

        return fits
            ? null
            : new Error(
                ErrorCode.InvalidArgument,
                $"the assignment of topic {Name} is inconsistent: {PartitionCount} partitions, {Changes.Count} changes"
            );
    }
}

/// <param name="Member">
/// The new owner's member number, 0 to unassign, or <see cref="Revoke"/> to ask the current owner to release the partition.
/// </param>
public readonly record struct OwnerChange(int Partition, int Member)
{
    public const int Revoke = -1;
}
