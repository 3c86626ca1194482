using GoQueue.Consensus.Core;
using GoQueue.Metadata.Quorum;

namespace GoQueue.Consensus;

/// <content>This node's view of the quorum, published at the end of every turn.</content>
public sealed partial class RaftMetadataLog
{
    private readonly Feed<StatusFacts> status;
    private readonly bool hasLostVote;

    public QuorumStatus Status =>
        QuorumView.StatusOf(status.Newest, Now()) with
        {
            RoundTrip = core.Timeouts.RoundTrip,
            HasLostVote = hasLostVote,
            RunningTurn = Volatile.Read(ref runningTurn),
            HasFailed = Volatile.Read(ref isFailed),
            IsUnconfirmed = restartGate.IsUnconfirmed,
            VoterWait = restartGate.Wait,
            MustSkipEpochs = restartGate.MustSkipEpochs,
            MissedUnconfirmedStart = restartGate.WasAbsent,
            Engine = core is IRaftEngine ? MetadataEngine.DotNext : MetadataEngine.Builtin,
        };

    /// <summary>The number of this node's proposals that are neither committed nor abandoned. Used only by the simulator.</summary>
    internal int OpenProposals
    {
        get
        {
            lock (gate)
            {
                return openProposals;
            }
        }
    }

    public async ValueTask WaitForStatusChangeAsync(long seen, CancellationToken cancellationToken) =>
        await status.WaitForNewerAsync(seen, cancellationToken);

    private void Publish() => status.Publish(MakeFacts(status.Newest.Sequence, turnTime));

    private StatusFacts MakeFacts(long sequence, TimeSpan at)
    {
        StatusFacts before = status?.Newest ?? StatusFacts.None;
        bool mayAct =
            !isFailed
            && core.HasCommittedInTerm
            && state.AppliedIndex >= Math.Min(core.Commit, core.Durable)
            && core.Configuration.IsMember(self);
        // A failed log receives no updates. Without a known controller, the broker is fenced and its partitions get new leaders.
        MemberId? leader = isFailed ? null : core.Leader;
        if (leader is not null)
        {
            restartGate.LeaderIsKnown();
        }

        bool isNews =
            before.Leader != leader
            || before.Term != core.Term
            || before.MayAct != mayAct
            || !ReferenceEquals(before.Configuration, core.Configuration);
        return new StatusFacts
        {
            Sequence = isNews ? sequence + 1 : sequence,
            Leader = leader,
            MayAct = mayAct,
            LeaseUntil = core.LeaseUntil,
            Term = core.Term,
            Commit = core.Commit,
            Applied = state.AppliedIndex,
            LastEntry = (core.Log.LastTerm, core.Log.LastIndex),
            Gaps = state.Gaps,
            Configuration = core.Configuration,
            Members = [.. core.Configuration.Members.Select(member => QuorumView.FactsOf(core, self, member, at))],
        };
    }
}
