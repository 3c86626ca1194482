using System.Diagnostics.CodeAnalysis;
using GoQueue.Core;
using GoQueue.Metadata.Topics;

namespace GoQueue.Metadata.Groups;

/// <summary>The metadata of one consumer group. Immutable; a change creates a copy that shares the unchanged parts.</summary>
/// <remarks>
/// Invariants, checked whenever a state is built: a partition has at most one owner, which is a member; an owner's epoch is at most the
/// group epoch; a shared group has no owners; a group without members has no topics.
/// </remarks>
public sealed record GroupImage
{
    /// <summary>The maximum number of members. Each sends a heartbeat every few seconds.</summary>
    public const int MaxMembers = 50_000;

    private MemberIndex? index;

    public required GroupId Id { get; init; }

    public required string Name { get; init; }

    public required GroupType Type { get; init; }

    public Assignor Assignor { get; init; }

    public GroupStart Start { get; init; }

    public GroupOrder Order { get; init; }

    public required UnixMillis Created { get; init; }

    /// <summary>Null unless the group is declared.</summary>
    public GroupSettings? Settings { get; init; }

    /// <summary>True if deliveries are stopped until the group is resumed.</summary>
    public bool IsPaused { get; init; }

    /// <summary>The group epoch. Starts at 0 and is incremented by every membership or assignment change.</summary>
    public int Epoch { get; init; }

    /// <summary>The image version of the group's last change. A rebalance uses it as its expected version.</summary>
    public required long Version { get; init; }

    /// <summary>The lowest number that the next member can get.</summary>
    public int NextMember { get; init; } = 1;

    /// <summary>
    /// The time, on the proposer's clock, of the last membership change or use by a non-member. An empty group's retention counts from this
    /// time.
    /// </summary>
    public required UnixMillis LastUsed { get; init; }

    /// <summary>The human-readable reason for the last rebalance; null if there was none.</summary>
    public string? LastRebalance { get; init; }

    /// <summary>The time of the last rebalance; None if there was none.</summary>
    public UnixMillis LastRebalanceAt { get; init; } = UnixMillis.None;

    /// <summary>The members, sorted by number, which is their join order.</summary>
    public IReadOnlyList<MemberImage> Members { get; init; } = [];

    /// <summary>The subscribed topics, sorted by topic id.</summary>
    public IReadOnlyList<GroupTopic> Topics { get; init; } = [];

    /// <summary>Null unless the current or last members include a Kafka consumer.</summary>
    public GroupProtocol? Protocol { get; init; }

    /// <summary>True if all members support client-side assignment. <see cref="Assignor"/> is then ignored.</summary>
    public bool IsAssignedByMembers => Index.IsAssignedByMembers;

    /// <summary>True if any partition is moving between members or has no owner yet.</summary>
    public bool IsRebalancing =>
        Protocol is { Phase: not RebalancePhase.None and var phase } ? phase != RebalancePhase.Stable : Index.IsRebalancing;

    /// <summary>
    /// The member index, built lazily and rebuilt for a copy with different members or topics. Racing readers build equal indexes, so no
    /// lock is needed.
    /// </summary>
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

    /// <summary>Returns whether the group is declared with this topic, by name or by pattern.</summary>
    public bool Declares(string topic) => Settings is not null && TopicPattern.Selects(Settings.Topics, topic);

    /// <summary>
    /// Returns where the group starts in a partition in which it has no offset. A topic or partition that is newer than the group is read
    /// from the beginning. That always holds for a declared topic.
    /// </summary>
    public GroupStart StartIn(TopicImage topic, PartitionIndex partition) =>
        Start == GroupStart.Earliest
        || Declares(topic.Name)
        || (Name == topic.Name && DeadLetterTopic.IsDeadLetterTopic(topic.Name)) // a redrive must find every dead letter
        || topic.Created > Created
        || (
            (uint)partition.Value < topic.Partitions.Count
            && topic.Partitions[partition.Value].Origin is { } origin
            && origin.AddedAt >= Created
        )
            ? GroupStart.Earliest
            : GroupStart.Latest;

    public bool TryGetMember(int number, [MaybeNullWhen(false)] out MemberImage member)
    {
        int at = BinarySearch(Members, number, static member => member.Id.Number);
        member = at >= 0 ? Members[at] : null;
        return at >= 0;
    }

    /// <summary>Finds a member by its join id. The first lookup on an image builds an index.</summary>
    public bool TryGetMember(JoinId joinId, [MaybeNullWhen(false)] out MemberImage member) => Index.TryGet(joinId, out member);

    /// <summary>Finds a static member by its instance id. The first lookup on an image builds an index.</summary>
    public bool TryGetInstance(string instanceId, [MaybeNullWhen(false)] out MemberImage member) => Index.TryGet(instanceId, out member);

    /// <summary>Returns the member that a request names, or null.</summary>
    /// <param name="id">An instance id for <see cref="MemberUse.Replace"/>; otherwise a member id or a join id.</param>
    public MemberImage? FindMember(string id, MemberUse use)
    {
        bool isFound = use == MemberUse.Replace ? TryGetInstance(id, out MemberImage? member) : FindMember(id).TryGet(out member, out _);
        return isFound ? member : null;
    }

    /// <summary>
    /// Finds a member by the member id or join id that a client sends. Errors: <c>UnknownMember</c> for an id that this group never issued,
    /// <c>FencedMember</c> for a former member.
    /// </summary>
    public Result<MemberImage> FindMember(string? id)
    {
        // Join ids come last, because a client could choose the id that the broker gives to another member.
        bool isId = MemberId.TryParse(Id, id, out MemberId known) && known.Number < NextMember;
        if (
            (isId && TryGetMember(known.Number, out MemberImage? member))
            || (
                id is not null
                && MemberId.TryParse(Id, MemberId.WithoutClientId(id), out known)
                && TryGetMember(known.Number, out member)
                && member.JoinsRounds
            )
            || (id is { Length: > 0 and <= JoinId.MaxLength } && TryGetMember(JoinId.Of(id), out member))
        )
        {
            return member;
        }

        return !isId
            ? new Error(ErrorCode.UnknownMember, $"group {Name} has no member '{id}'; join the group to get a member id")
            : new Error(
                ErrorCode.FencedMember,
                $"member {id} left group {Name}, missed its session timeout, or was removed for an offset reset; stop reading and join "
                    + "again"
            );
    }

    /// <summary>Returns the partition's owner, or no owner if the group does not consume the partition.</summary>
    public PartitionOwner OwnerOf(TopicPartition partition)
    {
        GroupTopic? topic = FindTopic(partition.Topic);
        int index = partition.Partition.Value;
        return topic is not null && (uint)index < (uint)topic.Partitions.Count ? topic.Partitions[index] : default;
    }

    /// <summary>
    /// Returns a member's partitions: in a shared group, all partitions of its topics; for a non-member, none. The first lookup on an image
    /// builds an index.
    /// </summary>
    public MemberPartitions PartitionsOf(int member) => Index.Of(member);

    internal GroupTopic? FindTopic(TopicId id)
    {
        int at = BinarySearch(Topics, id, static topic => topic.Id);
        return at >= 0 ? Topics[at] : null;
    }

    private static int BinarySearch<T, TKey>(IReadOnlyList<T> inOrder, TKey key, Func<T, TKey> keyOf)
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
