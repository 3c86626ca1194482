using GoQueue.Metadata.Groups;

namespace GoQueue.Broker.Groups;

public sealed record GroupSummary(string Group, GroupType Type, GroupState State, int MemberCount, bool IsSnsTopic = false);
