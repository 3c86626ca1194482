using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Metadata.Quorum;

namespace GoQueue.Consensus.Formation;

/// <summary>
/// The coordinator role. The lowest node id in a complete set proposes a genesis, and decides it when every member has accepted.
/// </summary>
public sealed partial class FormationMachine
{
    private TimeSpan? pendingSince;

    private void Coordinate(TimeSpan now)
    {
        if (Record is { Stage: FormationStage.Accepted } held && IsMine(held.Proposal) && EveryMemberAccepted(held))
        {
            Record = held with { Stage = FormationStage.Formed };
            objection = string.Empty;
            return;
        }

        if (!options.IsListed)
        {
            waitingFor =
                $"this node is not in the peer list ({string.Join(", ", options.Members.Select(member => member.Node))}); it joins the "
                + "cluster after those nodes have formed it";
            return;
        }

        if (CompleteSet(now) is not { } set || set[0].Node != options.Self)
        {
            return; // Nodes are missing, or a lower node id coordinates.
        }

        if (Record is { Stage: FormationStage.Accepted } waiting)
        {
            if (!IsMine(waiting.Proposal))
            {
                waitingFor = $"this node accepted the proposal of node {waiting.Proposal.Coordinator} and is waiting for its decision";
                return;
            }

            if (StillHolds(waiting.Genesis, set))
            {
                waitingFor =
                    $"waiting for nodes to accept: {string.Join(", ", Members(waiting.Genesis).Where(member => !HasAccepted(member, waiting)).Select(member => member.Node))}";
                return;
            }
        }

        Propose(set);
    }

    /// <summary>
    /// Creates a proposal, replacing this node's undecided one. That is safe because only this incarnation could have decided the old
    /// proposal.
    /// </summary>
    private void Propose(List<QuorumMember> set)
    {
        long attempt = OwnAttempts + 1;
        Guid id = newId();
        int voters = Math.Min(set.Count, Genesis.MaxVoters);
        Genesis genesis = new(options.ClusterId ?? newId().ToString("N"), set[..voters], set[voters..]) { Engine = options.Engine };
        if (genesis.Validate() is { } error)
        {
            waitingFor = $"the available nodes cannot form a cluster: {error.Detail}";
            return;
        }

        Record = new FormationRecord(
            FormationStage.Accepted,
            new FormationProposal(options.Self, options.Incarnation, attempt, id),
            genesis,
            attempt
        );
        if (set.Count == 1)
        {
            Record = Record with { Stage = FormationStage.Formed };
        }
    }

    private bool EveryMemberAccepted(FormationRecord held) => Members(held.Genesis).All(member => HasAccepted(member, held));

    private bool HasAccepted(QuorumMember member, FormationRecord held) =>
        member.Node == options.Self
        || (
            others.TryGetValue(member.Node, out Seen seen)
            && seen.View.Incarnation == member.Incarnation
            && seen.View.Record is { Stage: FormationStage.Accepted } theirs
            && theirs.Proposal.Id == held.Proposal.Id
        );

    /// <summary>
    /// Returns true if the genesis names exactly the current set of nodes. An additional node also forces a new proposal: it may be
    /// coordinating an overlapping one, which would deadlock, and it yields once this node's proposal includes it.
    /// </summary>
    private static bool StillHolds(Genesis genesis, List<QuorumMember> set) =>
        set.Count == Members(genesis).Count() && Members(genesis).All(set.Contains);

    /// <summary>Returns the available nodes sorted by id. If some are missing, reports them in <c>Problem</c> and returns null.</summary>
    private List<QuorumMember>? CompleteSet(TimeSpan now)
    {
        SortedDictionary<NodeId, QuorumMember> there = [];
        if (MemberAt(View) is { } self)
        {
            there[self.Node] = self;
        }

        foreach (Seen seen in others.Values)
        {
            bool isFresh = now - seen.At < options.Fresh;
            bool isWanted = !options.IsStatic || options.Members.Any(member => member.Node == seen.View.Node);
            if (isFresh && isWanted && seen.View.Record is not { IsDecided: true } && MemberAt(seen.View) is { } member)
            {
                there[member.Node] = member;
            }
        }

        if (options.IsStatic)
        {
            NodeId[] missing = [.. options.Members.Select(member => member.Node).Where(node => !there.ContainsKey(node))];
            if (missing.Length > 0)
            {
                waitingFor = $"waiting for nodes in the peer list that have not responded: {string.Join(", ", missing)}";
                return null;
            }
        }
        else if (there.Count < options.ExpectedNodes || !there.ContainsKey(options.Self))
        {
            waitingFor =
                $"{there.Count} of {options.ExpectedNodes} expected nodes are available: {string.Join(", ", there.Keys)}"
                + (
                    there.ContainsKey(options.Self)
                        ? string.Empty
                        : "; this node has not found its own address yet; configure an advertised address"
                );
            return null;
        }
        else if (AwaitsDiscovery(now))
        {
            waitingFor = "waiting for the discovered nodes, which may have formed a cluster already";
            return null;
        }

        return [.. there.Values];
    }

    /// <summary>The wait is limited, because a discovered node may have stopped.</summary>
    private bool AwaitsDiscovery(TimeSpan now)
    {
        bool isPending = addresses.Count == 0 || addresses.Keys.Any(node => node != options.Self && !others.ContainsKey(node));
        pendingSince = isPending ? pendingSince ?? now : null;
        return now - pendingSince < options.DiscoveryWait;
    }

    /// <summary>Returns a member with its advertised address, or else its discovered address. A static list overrides both.</summary>
    private QuorumMember? MemberAt(FormationView view)
    {
        bool isKnown = addresses.TryGetValue(view.Node, out PeerAddress? address);
        if (isKnown && (options.IsStatic || view.Host.Length == 0))
        {
            return new QuorumMember(view.Node, view.Incarnation, address!.Host, address.Port);
        }

        return view.Host.Length > 0 && view.Port > 0 ? new QuorumMember(view.Node, view.Incarnation, view.Host, view.Port) : null;
    }
}
