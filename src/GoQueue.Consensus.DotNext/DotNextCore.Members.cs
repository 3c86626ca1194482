using System.Net;
using DotNext.Net.Cluster.Consensus.Raft;
using DotNext.Net.Cluster.Consensus.Raft.Membership;
using GoQueue.Consensus.Core;
using GoQueue.Core;
using GoQueue.Metadata.Quorum;

namespace GoQueue.Consensus.DotNext;

/// <content>
/// Quorum membership. The log stores the configuration, as with the built-in engine, and DotNext learns about new voters when the change
/// commits. Only one change is in progress at a time, so the second-newest configuration in a log is always committed, and a member never
/// holds an election with an older one.
/// </content>
internal sealed partial class DotNextCore
{
    private readonly List<(long Index, RaftConfiguration Configuration)> configurations = [];
    private readonly SortedDictionary<MemberId, MemberProgress> peers = [];
    private readonly HashSet<NodeId> loggedEngineMismatches = []; // Members already logged as using the other engine.
    private IClusterConfigurationStorage<EndPoint>? storage;
    private RaftConfiguration? activated;
    private bool isCandidacyVoid;
    private (MemberId Target, TimeSpan Until)? transfer;
    private bool isInStandby;

    public RaftConfiguration Configuration => configurations[^1].Configuration;

    public MemberId? TransferTarget => transfer?.Target;

    /// <summary>The newest configuration that is known to be committed.</summary>
    private RaftConfiguration Active =>
        configurations.Count > 1 && configurations[^1].Index > commit ? configurations[^2].Configuration : Configuration;

    public RaftConfiguration ConfigurationAt(long index) =>
        configurations.FindLast(entry => entry.Index <= index).Configuration ?? configurations[0].Configuration;

    public MemberProgress? ProgressOf(MemberId id) =>
        Role == RaftRole.Leader && id != Self && Configuration.IsMember(id) ? Progress(id) : null;

    public bool IsCaughtUp(MemberProgress peer) =>
        peer.IsCounted && peer.Match + options.PromoteLagEntries >= Log.LastIndex && now - peer.LastContact < Timeouts.Max;

    public Error? Check(MembershipChange change)
    {
        if (ProposalError is { } refused)
        {
            return refused;
        }

        if (!Configuration.With(change).TryGet(out RaftConfiguration? changed, out Error error))
        {
            return error;
        }

        if (configurations[^1].Index > commit)
        {
            return new Error(ErrorCode.PreconditionFailed, "another quorum membership change is in progress; retry when it has completed");
        }

        if (changed == Configuration)
        {
            return null;
        }

        if (commit < termStart)
        {
            return new Error(ErrorCode.MetadataUnavailable, "the leader has not committed an entry in its term yet; retry");
        }

        return
            change is MembershipChange.Promote promote
            && ProgressOf(new MemberId(promote.Node, promote.Incarnation)) is { } peer
            && !IsCaughtUp(peer)
            ? new Error(
                ErrorCode.PreconditionFailed,
                $"node {promote.Node} has replicated the log up to entry {peer.Match} of {Log.LastIndex}; it can become a voter when it "
                    + "has caught up"
            )
            : null;
    }

    private void OnChange(MembershipChange change)
    {
        if (Check(change) is null && Configuration.With(change).Value is { } changed && changed != Configuration)
        {
            Append([new RaftEntry(Log.LastIndex + 1, hard.Term, RaftEntryKind.Configuration, changed.ToBytes())]);
        }
    }

    private MemberProgress Progress(MemberId id)
    {
        if (!peers.TryGetValue(id, out MemberProgress? peer))
        {
            QuorumMember member = Configuration.Members.First(candidate => MemberId.Of(candidate) == id);
            peer = new MemberProgress(member, Configuration.IsVoter(id)) { LastContact = TimeSpan.Zero };
            peers.Add(id, peer);
        }

        return peer;
    }

    private void OnMessage(MemberId from, RaftMessage message)
    {
        switch (message)
        {
            case RaftMessage.AppendAccepted accepted
                when accepted.Term == hard.Term && leadingTerm == hard.Term && Configuration.IsMember(from):
                RecordProgress(from, accepted.Match, accepted.IsCounted);
                break;
            case RaftMessage.Heartbeat told when told.Term == hard.Term && from == Leader:
                TakeCommit(told.Commit);
                break;
            case RaftMessage.TimeoutNow handOver when handOver.Term == hard.Term && from == Leader:
                EnterStandby();
                break;
            case RaftMessage.PreVote or RaftMessage.Vote when loggedEngineMismatches.Add(from.Node):
                QuorumLog.OtherEngine(environment.Logger, from.Node);
                break;
        }
    }

    /// <summary>Forgets a member's match index, because its disk may have been replaced with an older copy. It reports again.</summary>
    private void OnLinkOpened(MemberId id)
    {
        if (peers.TryGetValue(id, out MemberProgress? peer))
        {
            peer.Match = 0;
            peer.SentCommit = 0;
        }
    }

    private void RecordProgress(MemberId from, long match, bool isCounted)
    {
        MemberProgress peer = Progress(from);
        peer.IsCounted = isCounted;
        peer.LastContact = now;
        if (match > peer.Match && match <= Log.LastIndex)
        {
            peer.Match = match;
            AdvanceCommit();
        }
    }

    private void RecordConfiguration(in RaftEntry entry)
    {
        if (entry.Kind == RaftEntryKind.Configuration)
        {
            RaftConfiguration? read = RaftConfiguration.TryRead(entry.Payload.Span);
            Invariant.Check(read is not null, "a configuration in the log can be read");
            RecordConfiguration(entry.Index, read);
        }
    }

    private void RecordConfiguration(long index, RaftConfiguration configuration)
    {
        configurations.Add((index, configuration));
        ActivateMembers();
    }

    /// <summary>Passes the committed voter set to DotNext, which adopts it after its current request.</summary>
    private void ActivateMembers()
    {
        if (storage is null || ReferenceEquals(activated, Active))
        {
            return;
        }

        activated = Active;
        long index = configurations.FindLast(entry => entry.Configuration == activated).Index;
        _ = ActivateAsync(storage, [.. Active.Voters.Select(voter => MemberNames.EndPointOf(MemberId.Of(voter)))], index);
    }

    private async Task ActivateAsync(IClusterConfigurationStorage<EndPoint> members, IReadOnlyCollection<EndPoint> voters, long index)
    {
        try
        {
            await DotNextSetup.ReplaceVotersAsync(members, voters, index, ended.Token);
        }
        catch (OperationCanceledException)
        {
            // Closing.
        }
        catch (Exception failure)
        {
            Post(() => throw new IOException("the DotNext Raft engine did not apply the quorum membership", failure));
        }
    }

    /// <summary>
    /// Returns true if DotNext's member list equals the committed voter set. Otherwise any election that it wins is invalid.
    /// </summary>
    private bool KnowsActiveMembers() =>
        cluster is not null
        && cluster
            .Members.Select(member => member.EndPoint)
            .ToHashSet()
            .SetEquals(Active.Voters.Select(voter => MemberNames.EndPointOf(MemberId.Of(voter))));

    /// <summary>
    /// Transfers leadership. DotNext cannot choose a successor, so all other voters briefly enter standby, in which they vote but do not
    /// campaign. The target is then the first to start an election.
    /// </summary>
    private void OnTransfer(MemberId target)
    {
        if (Role != RaftRole.Leader || !Active.IsVoter(target) || target == Self || transfer is not null)
        {
            return;
        }

        transfer = (target, now + StandbyDuration);
        foreach (MemberId voter in Active.Voters.Select(MemberId.Of).Where(voter => voter != target && voter != Self))
        {
            effects.Add(new RaftEffect.Send(voter, new RaftMessage.TimeoutNow(hard.Term)));
        }

        EnterStandby();
    }

    private TimeSpan StandbyDuration => Timeouts.Max * 3;

    private void EnterStandby()
    {
        if (!isInStandby && cluster is not null)
        {
            isInStandby = true;
            environment.Tasks.Observe(EnterStandbyAsync(cluster), "entering standby mode");
        }
    }

    private async Task EnterStandbyAsync(RaftCluster raft)
    {
        await Task.Yield();
        try
        {
            await raft.EnableStandbyModeAsync(ended.Token);
            wake();
            await Task.Delay(StandbyDuration, environment.Time, ended.Token);
            if (mayVote)
            {
                await raft.RevertToNormalModeAsync(ended.Token);
            }
        }
        catch (Exception) when (ended.IsCancellationRequested)
        {
            // Closing.
        }

        Post(() => isInStandby = false);
    }

    private void OnTimer()
    {
        BeginPendingTerm();
        if (transfer is { } open && (now >= open.Until || Leader == open.Target))
        {
            transfer = null;
        }
    }
}
