using GoQueue.Metadata.Commands;

namespace GoQueue.Metadata.Groups;

/// <summary>The protocol state of an exclusive group whose current or last members include a Kafka client.</summary>
/// <param name="ClassicType">The protocol type, such as <c>consumer</c>, if all members use the classic protocol; otherwise empty.</param>
/// <param name="Generation">The group epoch at which all members last rejoined; 0 unless the group's leader assigns.</param>
public sealed record GroupProtocol(string ClassicType, int Generation = 0, RebalancePhase Phase = RebalancePhase.None)
{
    /// <param name="group">The group with its new members and epoch, and its previous protocol state.</param>
    internal static GroupProtocol? Next(GroupImage group, RebalanceGroupCommand command)
    {
        GroupProtocol? before = group.Protocol;
        if (group.Members.Count == 0)
        {
            return before is null ? null : new GroupProtocol(before.ClassicType);
        }

        if (group.Type == GroupType.Shared || group.Members.All(static member => member.Profile is null))
        {
            return null;
        }

        if (!group.Members.All(static member => member.JoinsRounds))
        {
            return new GroupProtocol(string.Empty);
        }

        return new GroupProtocol(
            group.Members[0].Profile!.ProtocolType,
            command.Phase == RebalancePhase.Completing ? group.Epoch : before?.Generation ?? 0,
            command.Phase != RebalancePhase.None ? command.Phase
                : before is null || command.Left.Count + command.Joined.Count > 0 ? RebalancePhase.Preparing
                : before.Phase
        );
    }
}

/// <summary>The state of a classic group. The numbers are part of the stored format.</summary>
public enum RebalancePhase
{
    /// <summary>The group is empty, or the broker assigns its partitions.</summary>
    None = 0,

    /// <summary>The members must rejoin.</summary>
    Preparing = 1,

    /// <summary>All members have rejoined and wait for the leader's assignment.</summary>
    Completing = 2,

    Stable = 3,
}
