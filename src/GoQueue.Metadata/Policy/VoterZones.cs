using GoQueue.Core.Peers;
using GoQueue.Metadata.Brokers;
using GoQueue.Metadata.Quorum;

namespace GoQueue.Metadata.Policy;

/// <summary>Spreads the voters over racks, so that the loss of one rack leaves a majority. Nodes without a rack are ignored.</summary>
public sealed class VoterZones(QuorumStatus status, MetadataImage image)
{
    private readonly QuorumMemberStatus[] voters = [.. status.Members.Where(static member => member.Role == QuorumRole.Voter)];

    /// <summary>The rack whose loss would stop the quorum. Null if there is none, or if all nodes are in one rack.</summary>
    public string? CriticalRack =>
        image.Brokers.Select(static broker => broker.Rack).OfType<string>().Distinct(StringComparer.Ordinal).Skip(1).Any()
        && LargestRack is { } largest
        && IsCritical(CountIn(largest), voters.Length)
            ? largest
            : null;

    private string? LargestRack => voters.Select(RackOf).OfType<string>().MaxBy(CountIn);

    /// <summary>Returns the learner in the rack with the fewest voters.</summary>
    internal QuorumMemberStatus BestToPromote(List<QuorumMemberStatus> learners) =>
        learners.MinBy(learner => RackOf(learner) is { } rack ? CountIn(rack) : voters.Length)!;

    /// <summary>
    /// Returns the next step that moves a vote from the largest rack to a smaller one, or null. Three voters grow to four first. Five
    /// voters shrink to four first, and the usual promotion follows. Votes move only while every voter is responsive.
    /// </summary>
    internal QuorumStep? NextStep(List<QuorumMemberStatus> learners)
    {
        if (image.Level < FeatureLevel.VoterPlacement || LargestRack is not { } largest || !voters.All(static voter => voter.IsCaughtUp))
        {
            return null;
        }

        int most = CountIn(largest);
        QuorumMemberStatus? better = learners.Count > 0 ? BestToPromote(learners) : null;
        bool improves = better is not null && RackOf(better) is { } rack && CountIn(rack) + 1 < most;
        if (improves && voters.Length == 3 && most == 2)
        {
            return new QuorumStep.Promote(better!.Member);
        }

        bool isSurplus =
            voters.Length == 4 && most == 2 && voters.Select(RackOf).OfType<string>().Distinct(StringComparer.Ordinal).Count() == 3;
        return isSurplus || (improves && voters.Length == QuorumPolicy.MaxVoters)
            ? new QuorumStep.Demote(voters.Last(voter => RackOf(voter) == largest && voter.Member.Node != status.Leader).Member)
            : null;
    }

    private static bool IsCritical(int inRack, int all) => all - inRack <= all / 2;

    private int CountIn(string rack) => voters.Count(voter => RackOf(voter) == rack);

    private string? RackOf(QuorumMemberStatus member) =>
        image.TryGetBroker(member.Member.Node, out BrokerImage? broker) ? broker.Rack : null;
}
