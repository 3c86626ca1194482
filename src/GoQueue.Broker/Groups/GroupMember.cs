using GoQueue.Metadata.Groups;

namespace GoQueue.Broker.Groups;

/// <summary>A member and its group, from the same metadata image.</summary>
public readonly record struct GroupMember(GroupImage Group, MemberImage Member);
