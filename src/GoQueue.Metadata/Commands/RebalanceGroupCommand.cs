using System.Text;
using GoQueue.Core;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Topics;

namespace GoQueue.Metadata.Commands;

/// <summary>
/// Members of a group come and go, and partitions change hands: everything that its coordinator settled while the last proposal was under way. Preconditions: the
/// group is still at the version that this was based on, which also keeps apart two nodes that both believe to be the coordinator; the topics exist. One that changes nothing raises the epoch.
/// </summary>
/// <param name="At">The proposer's clock.</param>
/// <param name="Reason">Why partitions move, a sentence in ASCII; empty when this only goes on with an earlier rebalance.</param>
/// <param name="Left">Numbers of the members that go, in order. What they had belongs to nobody, unless <paramref name="Topics"/> gives it to somebody.</param>
/// <param name="Joined">In order of their numbers, which no member had before.</param>
/// <param name="Topics">In order of their ids.</param>
public sealed record RebalanceGroupCommand(
    GroupId Id,
    long ExpectedVersion,
    UnixMillis At,
    string Reason,
    IReadOnlyList<int> Left,
    IReadOnlyList<MemberImage> Joined,
    IReadOnlyList<TopicAssignment> Topics) : MetadataCommand
{
    /// <summary>Of each list; some 30 bytes for a member and 8 for a partition keep a command far below the bounds of the log.</summary>
    public const int MaxItems = 20_000;

    public const int MaxReasonLength = 600; // the longest topic name and a sentence around it

    public override Error? Validate()
    {
        bool fits = Id.Value != Guid.Empty
            && ExpectedVersion > 0
            && !At.IsNone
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
            return new Error(ErrorCode.InvalidArgument, $"the rebalance of group {Id} is inconsistent: {Left.Count} left, {Joined.Count} joined, {Topics.Count} topics, '{Reason}'");
        }

        return Joined.Select(member => member.Id.Group == Id ? member.Validate() : new Error(ErrorCode.InvalidArgument, $"{member.Id} belongs to another group")).FirstOrDefault(wrong => wrong is not null)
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

/// <summary>How a topic of a group changes.</summary>
/// <param name="PartitionCount">As many as the group is to know of; new ones belong to nobody. 0: the group does not read it any more.</param>
/// <param name="Changes">In order of partitions.</param>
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

        return fits ? null : new Error(ErrorCode.InvalidArgument, $"the assignment of topic {Name} is inconsistent: {PartitionCount} partitions, {Changes.Count} changes");
    }
}

/// <param name="Member">Who gets it; 0: nobody; <see cref="Revoke"/>: its owner is asked to give it back.</param>
public readonly record struct OwnerChange(int Partition, int Member)
{
    public const int Revoke = -1;
}
