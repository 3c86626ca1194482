using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Groups.Assigning;

namespace GoQueue.Broker.Groups;

/// <summary>What a group's coordinator is about to propose.</summary>
/// <param name="Joins">In the order of the change's joined members.</param>
internal sealed record GroupProposal(GroupImage Group, MembershipChange Change, IReadOnlyList<WaitingJoin> Joins)
{
    /// <summary>The assignment round that awaits this proposal, and its number when the proposal was built.</summary>
    public (AssignmentRound Round, int Number)? Round { get; init; }
}
