using System.Buffers;
using GoQueue.Core;
using GoQueue.Core.Fields;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Topics;

namespace GoQueue.Metadata.Encoding;

/// <summary>The groups of a snapshot (docs/internals/formats/metadata-snapshot.md).</summary>
internal static class GroupImageFields
{
    private const int SmallestGroup = 16 + 2 + 3 + 8 + 1 + 4 + 8 + 4 + 8 + 2 + 8 + 4 + 4 + 4;
    private const int SmallestTopic = 16 + 2 + 4;
    private const int OwnerSize = 12;

    /// <summary>Set in the assignor byte if the settings of a declared group follow that byte.</summary>
    private const int SettingsFlag = 0x80;

    public static void WriteGroups(this IBufferWriter<byte> to, IReadOnlyList<GroupImage> groups)
    {
        to.WriteInt32(groups.Count);
        foreach (GroupImage group in groups)
        {
            to.WriteGroupId(group.Id);
            to.WriteName(group.Name);
            to.WriteGroupKind(group.Type, group.Order);
            to.WriteByte((byte)((int)group.Assignor | (group.Settings is null ? 0 : SettingsFlag)));
            if (group.Settings is { } settings)
            {
                to.WriteGroupSettings(settings);
            }

            to.WriteByte((byte)group.Start);
            to.WriteInt64(group.Created.Value);
            to.WriteBoolean(group.IsPaused);
            to.WriteInt32(group.Epoch);
            to.WriteInt64(group.Version);
            to.WriteInt32(group.NextMember);
            to.WriteInt64(group.LastUsed.Value);
            to.WriteName(group.LastRebalance ?? string.Empty);
            to.WriteInt64(group.LastRebalanceAt.Value);
            to.WriteMembers(group.Members, withEpochs: true);
            WriteTopics(to, group.Topics);
        }
    }

    /// <summary>Returns null if the data is truncated, unsorted or out of range.</summary>
    public static GroupRegistry? ReadGroups(this ref FieldReader from, long version)
    {
        GroupRegistry groups = GroupRegistry.Empty;
        string previous = string.Empty;
        int count = from.ReadCount(SmallestGroup, GroupRegistry.MaxGroups);
        for (int i = 0; i < count; i++)
        {
            GroupImage group = ReadGroup(ref from);
            bool isFine =
                !from.IsBroken
                && group.Version >= 1
                && group.Version <= version
                && string.CompareOrdinal(previous, group.Name) < 0
                && groups.SpellingOf(group.Name) is null
                && !groups.TryGet(group.Id, out _)
                && Fits(group);
            if (!isFine)
            {
                return null;
            }

            previous = group.Name;
            groups = groups.Add(group);
        }

        return from.IsBroken ? null : groups;
    }

    private static GroupImage ReadGroup(ref FieldReader from)
    {
        GroupId id = from.ReadGroupId();
        string name = from.ReadName(EscapedGroupName.MaxLength);
        (GroupType type, GroupOrder order) = from.ReadGroupKind();
        int assignor = from.ReadByte();
        GroupImage group = new()
        {
            Id = id,
            Name = name,
            Type = type,
            Order = order,
            Assignor = (Assignor)(assignor & ~SettingsFlag),
            Settings = (assignor & SettingsFlag) == 0 ? null : from.ReadGroupSettings(),
            Start = (GroupStart)from.ReadByte(),
            Created = new UnixMillis(from.ReadInt64()),
            IsPaused = from.ReadBoolean(),
            Epoch = from.ReadInt32(),
            Version = from.ReadInt64(),
            NextMember = from.ReadInt32(),
            LastUsed = new UnixMillis(from.ReadInt64()),
            LastRebalance = from.ReadName(RebalanceGroupCommand.MaxReasonLength) is { Length: > 0 } reason ? reason : null,
            LastRebalanceAt = new UnixMillis(from.ReadInt64()),
        };
        return group with { Members = from.ReadMembers(id, GroupImage.MaxMembers, withEpochs: true), Topics = ReadTopics(ref from) };
    }

    private static void WriteTopics(IBufferWriter<byte> to, IReadOnlyList<GroupTopic> topics)
    {
        to.WriteInt32(topics.Count);
        foreach (GroupTopic topic in topics)
        {
            to.WriteTopicId(topic.Id);
            to.WriteName(topic.Name);
            to.WriteInt32(topic.Partitions.Count);
            foreach (PartitionOwner owner in topic.Partitions)
            {
                to.WriteInt32(owner.Member);
                to.WriteInt32(owner.Epoch);
                to.WriteInt32(owner.RevokedAt);
            }
        }
    }

    private static GroupTopic[] ReadTopics(ref FieldReader from)
    {
        GroupTopic[] topics = new GroupTopic[from.ReadCount(SmallestTopic, int.MaxValue)];
        for (int i = 0; i < topics.Length && !from.IsBroken; i++)
        {
            TopicId id = from.ReadTopicId();
            string name = from.ReadName(TopicName.MaxStoredLength);
            PartitionOwner[] owners = new PartitionOwner[from.ReadCount(OwnerSize, PartitionLayout.MaxPartitions)];
            for (int j = 0; j < owners.Length; j++)
            {
                owners[j] = new PartitionOwner(from.ReadInt32(), from.ReadInt32(), from.ReadInt32());
            }

            topics[i] = new GroupTopic(id, name, owners);
        }

        return from.IsBroken ? [] : topics;
    }

    /// <summary>Checks the invariants that <see cref="GroupRules"/> maintains for every group.</summary>
    private static bool Fits(GroupImage group)
    {
        CreateGroupCommand made = new(group.Id, group.Name, group.Type, group.Assignor, group.Start, group.Created) { Order = group.Order };
        return made.Validate() is null
            && group.Settings?.Validate(group.Type) is null
            && group.Epoch >= 0
            && group.NextMember >= 1
            && !group.LastUsed.IsNone
            && (group.LastRebalance is null ? group.LastRebalanceAt == UnixMillis.None : !group.LastRebalanceAt.IsNone)
            && AreMembersFine(group)
            && AreTopicsFine(group);
    }

    private static bool AreMembersFine(GroupImage group)
    {
        int previous = 0;
        HashSet<string> instances = [];
        HashSet<JoinId> joins = [];
        foreach (MemberImage member in group.Members)
        {
            bool isFine =
                member.Id.Number > previous
                && member.Epoch >= 1
                && member.Epoch <= group.Epoch
                && member.Validate() is null
                && joins.Add(member.JoinId)
                && (member.InstanceId is null || instances.Add(member.InstanceId));
            if (!isFine)
            {
                return false;
            }

            previous = member.Id.Number;
        }

        return previous < group.NextMember;
    }

    private static bool AreTopicsFine(GroupImage group)
    {
        TopicId previous = default;
        foreach (GroupTopic topic in group.Topics)
        {
            bool isFine =
                previous.CompareTo(topic.Id) < 0
                && TopicName.ValidateQualified(topic.Name) is null
                && topic.Partitions.Count > 0
                && topic.Partitions.All(owner => IsFine(group, owner));
            if (!isFine)
            {
                return false;
            }

            previous = topic.Id;
        }

        return group.Topics.Count == 0 || group.Members.Count > 0;
    }

    private static bool IsFine(GroupImage group, PartitionOwner owner) =>
        owner == default
        || (
            group.Type == GroupType.Exclusive
            && group.TryGetMember(owner.Member, out _)
            && owner.Epoch >= 1
            && owner.Epoch <= group.Epoch
            && (!owner.IsRevoked || (owner.RevokedAt > owner.Epoch && owner.RevokedAt <= group.Epoch))
        );
}
