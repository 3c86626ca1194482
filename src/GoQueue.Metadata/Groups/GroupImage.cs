using System.Diagnostics.CodeAnalysis;
using GoQueue.Core;

namespace GoQueue.Metadata.Groups;

/// <summary>One consumer group as the metadata log knows it. Immutable; a change makes another one that shares what did not change.</summary>
/// <remarks>
/// Always true (checked where a state is made): a partition has at most one owner, and that is a member; its epoch is at most the group's; a shared group has no
/// owners; a group without members has no topics.
/// </remarks>
public sealed record GroupImage
{
    /// <summary>Each of them is heard of every few seconds.</summary>
    public const int MaxMembers = 50_000;

    private MemberIndex? index;

    public required GroupId Id { get; init; }

    public required string Name { get; init; }

    public required GroupType Type { get; init; }

    public Assignor Assignor { get; init; }

    public GroupStart Start { get; init; }

    public GroupOrder Order { get; init; }

    public required UnixMillis Created { get; init; }

    /// <summary>Delivers nothing until it is resumed.</summary>
    public bool IsPaused { get; init; }

    /// <summary>Raised by every change of members and owners; 0 before the first.</summary>
    public int Epoch { get; init; }

    /// <summary>The image version of its last change; what a change of members and owners is based on.</summary>
    public required long Version { get; init; }

    /// <summary>The number that the next member gets at least.</summary>
    public int NextMember { get; init; } = 1;

    /// <summary>When members last came or went, or somebody without membership used it; by the clock of who said so. Without members it is kept for a time from here.</summary>
    public required UnixMillis LastUsed { get; init; }

    /// <summary>Why partitions were last moved, in a sentence; null when they never were.</summary>
    public string? LastRebalance { get; init; }

    /// <summary>None when there was no rebalance.</summary>
    public UnixMillis LastRebalanceAt { get; init; } = UnixMillis.None;

    /// <summary>In order of their numbers, which is the order in which they joined.</summary>
    public IReadOnlyList<MemberImage> Members { get; init; } = [];

    /// <summary>What the members read, in order of topic ids.</summary>
    public IReadOnlyList<GroupTopic> Topics { get; init; } = [];

    /// <summary>Its members say who reads what, and <see cref="Assignor"/> does not count until they are gone.</summary>
    public bool IsAssignedByMembers => Members is [{ IsAssignedByMembers: true }, ..];

    /// <summary>Some partition is on its way from one member to another, or waits for its first.</summary>
    public bool IsRebalancing => Index.IsRebalancing;

    /// <summary>Two readers may both make it at first; they are equal, so either may stay. A copy with other members or topics makes its own.</summary>
    private MemberIndex Index
    {
        get
        {
            MemberIndex? known = index;
            if (known is null || !known.IsOf(this))
            {
                index = known = new MemberIndex(this);
            }

            return known;
        }
    }

    public bool TryGetMember(int number, [MaybeNullWhen(false)] out MemberImage member)
    {
        int at = PlaceOf(Members, number, static member => member.Id.Number);
        member = at >= 0 ? Members[at] : null;
        return at >= 0;
    }

    /// <summary>Who joined with this id. Quick once the first of an image has asked.</summary>
    public bool TryGetMember(JoinId joinId, [MaybeNullWhen(false)] out MemberImage member) => Index.TryGet(joinId, out member);

    /// <summary>The static member with this id. Quick once the first of an image has asked.</summary>
    public bool TryGetInstance(string instanceId, [MaybeNullWhen(false)] out MemberImage member) => Index.TryGet(instanceId, out member);

    /// <summary>
    /// The member with this id, as clients write it: the one it got, or the one it joined with. Codes: UnknownMember for an id that this group never gave out, FencedMember for
    /// one that is no member any more.
    /// </summary>
    public Result<MemberImage> FindMember(string? id)
    {
        bool isId = MemberId.TryParse(Id, id, out MemberId known) && known.Number < NextMember;
        if ((isId && TryGetMember(known.Number, out MemberImage? member)) || (id is { Length: > 0 and <= JoinId.MaxLength } && TryGetMember(JoinId.Of(id), out member)))
        {
            return member;
        }

        return !isId
            ? new Error(ErrorCode.UnknownMember, $"group {Name} has no member '{id}'; join the group to get a member id")
            : new Error(ErrorCode.FencedMember,
                $"member {id} left group {Name}, missed its session timeout, or was removed for an offset reset; stop reading and join "
                + "again");
    }

    /// <summary>Who has the partition; nobody when the group does not read it.</summary>
    public PartitionOwner OwnerOf(TopicPartition partition)
    {
        GroupTopic? topic = FindTopic(partition.Topic);
        int index = partition.Partition.Value;
        return topic is not null && (uint)index < (uint)topic.Partitions.Count ? topic.Partitions[index] : default;
    }

    /// <summary>What this member has; in a shared group every partition of its topics. Nothing for who is no member. Quick once the first of an image has asked.</summary>
    public MemberPartitions PartitionsOf(int member) => Index.Of(member);

    internal GroupTopic? FindTopic(TopicId id)
    {
        int at = PlaceOf(Topics, id, static topic => topic.Id);
        return at >= 0 ? Topics[at] : null;
    }

    private static int PlaceOf<T, TKey>(IReadOnlyList<T> inOrder, TKey key, Func<T, TKey> keyOf)
        where TKey : IComparable<TKey>
    {
        int low = 0;
        int high = inOrder.Count - 1;
        while (low <= high)
        {
            int middle = (low + high) / 2;
            int order = keyOf(inOrder[middle]).CompareTo(key);
            if (order == 0)
            {
                return middle;
            }

            (low, high) = order < 0 ? (middle + 1, high) : (low, middle - 1);
        }

        return -1;
    }
}
