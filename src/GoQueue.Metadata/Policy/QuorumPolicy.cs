using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Metadata.Brokers;
using GoQueue.Metadata.Quorum;

namespace GoQueue.Metadata.Policy;

/// <summary>
/// Chooses the voters: an odd number, up to five. An even number makes commits more expensive without tolerating more failures. Makes one
/// change at a time, as the quorum requires.
/// </summary>
public static class QuorumPolicy
{
    /// <summary>The maximum number of voters, which tolerates two failures. More would slow every commit.</summary>
    public const int MaxVoters = 5;

    /// <summary>Returns the next membership change, or null.</summary>
    /// <param name="returned">
    /// The incarnations verified by peer handshakes. A value that differs from the member's means that its old disk is gone.
    /// </param>
    /// <param name="deadAfter">The time without contact after which a member with an old incarnation is replaced.</param>
    public static QuorumStep? Next(QuorumStatus status, ClusterView view, IReadOnlyDictionary<NodeId, Guid> returned, TimeSpan deadAfter)
    {
        foreach (QuorumMemberStatus member in status.Members)
        {
            bool isOldDisk = returned.TryGetValue(member.Member.Node, out Guid now) && now != member.Member.Incarnation;
            if (isOldDisk && member.Member.Node != status.Leader && (member.SinceLastContact is not { } silent || silent >= deadAfter))
            {
                return new QuorumStep.Replace(member.Member, member.Member with { Incarnation = now });
            }
        }

        foreach (BrokerImage broker in view.Image.Brokers)
        {
            // A replacement was interrupted after its first step. Only an operator unregisters a broker.
            bool isMissing = status.Members.All(member => member.Member.Node != broker.Node) && !IsDrained(view.Image, broker.Node);
            if (isMissing && returned.TryGetValue(broker.Node, out Guid disk))
            {
                return new QuorumStep.Add(new QuorumMember(broker.Node, disk, broker.Endpoints.Peer.Host, broker.Endpoints.Peer.Port));
            }
        }

        int voters = status.Members.Count(member => member.Role == QuorumRole.Voter);
        List<QuorumMemberStatus> ready = [.. status.Members.Where(member => IsReady(member, view))];
        int wanted = Math.Min(MaxVoters, voters + ready.Count);
        wanted -= wanted % 2 == 0 ? 1 : 0;
        VoterZones zones = new(status, view.Image);
        return voters < wanted && ready.Count > 0
            ? new QuorumStep.Promote(zones.BestToPromote(ready).Member)
            : NextDemotion(status, view.Image) ?? zones.NextStep(ready);
    }

    /// <summary>
    /// Whether a drained node must give up its vote before it stops, because the voters that stay are not a majority. Nodes below
    /// format level 2 do not support demotion.
    /// </summary>
    public static bool MustDemote(QuorumStatus status, MetadataImage image, NodeId node)
    {
        NodeId[] voters = [.. Voters(status).Select(static voter => voter.Member.Node)];
        int staying = voters.Count(voter => !IsDrained(image, voter));
        return image.Level >= FeatureLevel.VoterPlacement
            && voters.Contains(node)
            && IsDrained(image, node)
            && staying > 0
            && staying <= voters.Length / 2;
    }

    /// <summary>Demotes only while every voter is responsive, so that the smaller quorum has a majority.</summary>
    private static QuorumStep? NextDemotion(QuorumStatus status, MetadataImage image)
    {
        QuorumMemberStatus[] voters = [.. Voters(status)];
        if (
            !voters.All(static voter => voter.IsCaughtUp)
            || voters.FirstOrDefault(voter => MustDemote(status, image, voter.Member.Node)) is not { } leaving
        )
        {
            return null;
        }

        return status.Leader is { } leader && IsDrained(image, leader)
            ? new QuorumStep.Transfer(voters.First(voter => !IsDrained(image, voter.Member.Node)).Member)
            : new QuorumStep.Demote(leaving.Member);
    }

    private static IEnumerable<QuorumMemberStatus> Voters(QuorumStatus status) =>
        status.Members.Where(static member => member.Role == QuorumRole.Voter);

    private static bool IsDrained(MetadataImage image, NodeId node) =>
        image.TryGetBroker(node, out BrokerImage? broker) && broker.IsDraining && !image.Registry.IsHost(node);

    /// <summary>Returns true for a caught-up learner whose broker is alive, has the same incarnation and is not leaving.</summary>
    private static bool IsReady(QuorumMemberStatus member, ClusterView view) =>
        member is { Role: QuorumRole.Learner, IsCaughtUp: true }
        && view.Image.TryGetBroker(member.Member.Node, out BrokerImage? broker)
        && broker.Incarnation == member.Member.Incarnation
        && broker.MayHostNew
        && !view.IsGone(broker.Node);
}

/// <summary>One change to quorum membership; a closed hierarchy.</summary>
public abstract record QuorumStep
{
    private QuorumStep() { }

    public sealed record Add(QuorumMember Learner) : QuorumStep;

    public sealed record Promote(QuorumMember Member) : QuorumStep;

    public sealed record Demote(QuorumMember Member) : QuorumStep;

    /// <summary>Makes another voter the leader, because the current leader must be demoted, is outside the core or has slow links.</summary>
    public sealed record Transfer(QuorumMember Target) : QuorumStep;

    /// <summary>Removes the old incarnation, then adds the new one as a learner.</summary>
    public sealed record Replace(QuorumMember Old, QuorumMember New) : QuorumStep;
}
