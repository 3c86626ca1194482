using GoQueue.Core;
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

        int voters = status.Members.Count(member => member.Role == QuorumRole.Voter);
        List<QuorumMemberStatus> ready = [.. status.Members.Where(member => IsReady(member, view))];
        int wanted = Math.Min(MaxVoters, voters + ready.Count);
        wanted -= wanted % 2 == 0 ? 1 : 0;
        return voters < wanted && ready.Count > 0 ? new QuorumStep.Promote(ready[0].Member) : null;
    }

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

    public sealed record Promote(QuorumMember Member) : QuorumStep;

    /// <summary>Removes the old incarnation, then adds the new one as a learner.</summary>
    public sealed record Replace(QuorumMember Old, QuorumMember New) : QuorumStep;
}
