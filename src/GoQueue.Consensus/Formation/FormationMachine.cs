using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Metadata.Quorum;

namespace GoQueue.Consensus.Formation;

/// <summary>
/// Agrees on one genesis among nodes with empty disks. This pure state machine takes other nodes' views and the time, and produces this
/// node's record and view. The caller must persist a changed <see cref="Record"/> before it sends the <see cref="View"/>.
/// </summary>
/// <remarks>
/// A two-phase commit coordinated by the lowest node id. Nodes exchange only views, so lost, duplicate and late messages are harmless:
/// <code>
/// nothing  -> Accepted  own proposal (lowest of a complete set), or a coordinator's proposal that names this incarnation
/// Accepted -> Formed    coordinator: every member's view shows the proposal; member: any view shows it as decided
/// Accepted -> Accepted  a later attempt by the same coordinator; a wiped coordinator proposes all the same nodes again;
///                       or this node was coordinating and yields to a lower node id
/// Accepted -> Released  the coordinator has abandoned the proposal, so it can never be decided
/// any undecided -> Joining  a cluster was decided without this incarnation
/// </code>
/// A second cluster cannot form. Only the coordinator decides a genesis, while that genesis is its current record and after every member
/// has persisted it. A member releases an accepted proposal only when it can no longer be decided:
/// - The same coordinator incarnation shows a different record for that attempt or a later one.
/// - A member of the proposal belongs to another decided cluster. It will never accept, and it would not have released a proposal that
///   could still be decided.
/// - The coordinator's disk is gone. The proposal may then have been decided and announced to some member, so the new proposal must name
///   all the same nodes, and a node that knows the decision rejects it.
/// </remarks>
public sealed partial class FormationMachine
{
    private readonly FormationOptions options;
    private readonly Func<Guid> newId;
    private readonly SortedDictionary<NodeId, Seen> others = [];
    private readonly SortedDictionary<NodeId, PeerAddress> addresses = [];
    private string objection = string.Empty;
    private string waitingFor = string.Empty;

    /// <param name="record">The persisted record; null for an empty data directory.</param>
    /// <param name="newId">Generates unique ids.</param>
    public FormationMachine(FormationOptions options, FormationRecord? record, Func<Guid> newId)
    {
        this.options = options;
        this.newId = newId;
        Record = record;
        foreach (PeerAddress member in options.Members)
        {
            AddAddress(member);
        }
    }

    /// <summary>The record that must be durable before <see cref="View"/> is sent.</summary>
    public FormationRecord? Record { get; private set; }

    public FormationView View => new(options.Self, options.Incarnation, options.Host, options.Port, OwnAttempts, Record);

    /// <summary>The reason why formation is blocked, for logging. Empty if it is progressing or decided.</summary>
    public string Problem =>
        Record is { IsDecided: true } ? objection
        : objection.Length > 0 ? objection
        : waitingFor;

    /// <summary>If set, the reason why this node cannot join the cluster that it found. The node must stop.</summary>
    public string? Fatal { get; private set; }

    private long OwnAttempts => Record?.OwnAttempts ?? 0;

    private MemberOf Self => new(options.Self, options.Incarnation);

    /// <summary>Records a configured or discovered node address.</summary>
    public void AddAddress(PeerAddress address) => addresses[address.Node] = address;

    /// <summary>Returns the last incarnation seen for a node; null if the node has not made contact.</summary>
    public Guid? IncarnationOf(NodeId node) => others.TryGetValue(node, out Seen seen) ? seen.View.Incarnation : null;

    /// <summary>
    /// Processes another node's view. Views may be late or duplicated. A view from an older incarnation never follows one from a newer
    /// incarnation, because the old connections close before the new one is admitted.
    /// </summary>
    /// <param name="now">The monotonic time.</param>
    public void Observe(FormationView view, TimeSpan now)
    {
        if (view.Node == options.Self)
        {
            return; // This node discovered itself, or its id is duplicated, which the transport reports.
        }

        others[view.Node] = new Seen(view, now);
        if (view.Record is { } theirs)
        {
            Consider(view, theirs);
        }

        Advance(now);
    }

    /// <summary>Re-evaluates the state. Call it periodically, because no message signals that a node has become unresponsive.</summary>
    public void Advance(TimeSpan now)
    {
        if (Record is null or { IsDecided: false })
        {
            Coordinate(now);
        }
    }

    /// <summary>Records that the cluster added this incarnation as a learner.</summary>
    public void Joined()
    {
        Invariant.Check(Record?.Stage == FormationStage.Joining, "only a node that is joining has joined");
        Record = Record! with { Stage = FormationStage.Joined };
    }

    private void Consider(FormationView view, FormationRecord theirs)
    {
        if (Record is { IsDecided: true })
        {
            if (theirs.IsDecided && theirs.Proposal.Id != Record.Proposal.Id)
            {
                objection =
                    $"node {view.Node} belongs to a different cluster ({theirs.Genesis.ClusterId}) than this node "
                    + $"({Record.Genesis.ClusterId})";
            }
        }
        else if (theirs.IsDecided)
        {
            FollowDecision(view, theirs);
        }
        else
        {
            ReleaseIfMovedOn(view, theirs);
            if (theirs.Stage == FormationStage.Accepted && IsBy(theirs.Proposal, view))
            {
                AcceptIfAllowed(theirs);
            }
        }
    }

    private void FollowDecision(FormationView view, FormationRecord theirs)
    {
        if (options.ClusterId is { } given && given != theirs.Genesis.ClusterId)
        {
            objection = $"node {view.Node} belongs to cluster {theirs.Genesis.ClusterId}, but this node is configured for {given}";
        }
        else if (IsMember(theirs.Genesis, Self))
        {
            // Every member persisted the proposal before the decision, so a missing record means that this disk lost data, possibly
            // including its votes.
            if (Record is null)
            {
                Fatal =
                    $"cluster {theirs.Genesis.ClusterId} lists this data directory as a member, but the directory has no record of the "
                    + "cluster: files were removed. Start with an empty data directory instead; the node then rejoins";
                return;
            }

            if (Record.Proposal.Id == theirs.Proposal.Id || MayLeaveFor(view))
            {
                Record = new FormationRecord(FormationStage.Formed, theirs.Proposal, theirs.Genesis, OwnAttempts);
            }
        }
        else if (MayLeaveFor(view))
        {
            Record = new FormationRecord(FormationStage.Joining, theirs.Proposal, theirs.Genesis, OwnAttempts);
        }
        else
        {
            objection =
                $"cluster {theirs.Genesis.ClusterId} is formed; this node can join it after node {Record!.Proposal.Coordinator} "
                + "confirms that it has abandoned its own proposal";
        }
    }

    /// <summary>Returns true if the proposal accepted here, if any, can never be decided.</summary>
    private bool MayLeaveFor(FormationView decided) =>
        Record is null or { Stage: FormationStage.Released }
        || IsMine(Record.Proposal)
        || IsMember(Record.Genesis, new MemberOf(decided.Node, decided.Incarnation));

    private void ReleaseIfMovedOn(FormationView view, FormationRecord theirs)
    {
        if (
            Record is { Stage: FormationStage.Accepted }
            && IsBy(Record.Proposal, view)
            && view.OwnAttempts >= Record.Proposal.Attempt
            && theirs.Proposal.Id != Record.Proposal.Id
        )
        {
            Record = Record with { Stage = FormationStage.Released };
        }
    }

    private void AcceptIfAllowed(FormationRecord theirs)
    {
        Genesis genesis = theirs.Genesis;
        NodeId[] named = [.. Members(genesis).Select(member => member.Node).Order()];
        if (!IsMember(genesis, Self))
        {
            return; // The proposal names an older incarnation, or this node arrived too late. It will join later.
        }

        if (named[0] != theirs.Proposal.Coordinator)
        {
            return; // A correct coordinator never proposes this.
        }

        if (options.ClusterId is { } given && given != genesis.ClusterId)
        {
            objection =
                $"node {theirs.Proposal.Coordinator} proposes cluster {genesis.ClusterId}, but this node is configured for "
                + $"{options.ClusterId}";
        }
        else if (options.IsStatic && !named.SequenceEqual(options.Members.Select(member => member.Node).Order()))
        {
            objection =
                $"node {theirs.Proposal.Coordinator} has a different peer list ({string.Join(", ", named)}) than this node "
                + $"({string.Join(", ", options.Members.Select(member => member.Node))}); use the same list on all nodes";
        }
        else if (!options.IsStatic && named.Length < options.ExpectedNodes)
        {
            objection =
                $"node {theirs.Proposal.Coordinator} proposes a cluster of {named.Length} nodes, but this node expects "
                + $"{options.ExpectedNodes}; use the same setting on all nodes";
        }
        else if (MayReplace(theirs))
        {
            objection = string.Empty;
            Record = new FormationRecord(FormationStage.Accepted, theirs.Proposal, genesis, OwnAttempts);
        }
    }

    private bool MayReplace(FormationRecord theirs)
    {
        if (Record is null)
        {
            return true;
        }

        FormationProposal mine = Record.Proposal;
        FormationProposal other = theirs.Proposal;
        if (mine.Coordinator == other.Coordinator && mine.Incarnation == other.Incarnation)
        {
            return other.Attempt > mine.Attempt; // A later attempt replaces the proposal; an earlier one is a late message.
        }

        if (Record.Stage == FormationStage.Released)
        {
            return true;
        }

        return mine.Coordinator == other.Coordinator
            ? Members(Record.Genesis).All(member => Members(theirs.Genesis).Any(again => again.Node == member.Node))
            : IsMine(mine) && other.Coordinator.CompareTo(options.Self) < 0;
    }

    private bool IsMine(FormationProposal proposal) => proposal.Coordinator == options.Self && proposal.Incarnation == options.Incarnation;

    private static bool IsBy(FormationProposal proposal, FormationView view) =>
        proposal.Coordinator == view.Node && proposal.Incarnation == view.Incarnation;

    private static IEnumerable<QuorumMember> Members(Genesis genesis) => genesis.Voters.Concat(genesis.Learners);

    private static bool IsMember(Genesis genesis, MemberOf who) =>
        Members(genesis).Any(member => member.Node == who.Node && member.Incarnation == who.Incarnation);

    private readonly record struct MemberOf(NodeId Node, Guid Incarnation);

    private readonly record struct Seen(FormationView View, TimeSpan At);
}
