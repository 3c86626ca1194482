using DotNext.Threading;
using GoQueue.Consensus.Core;
using GoQueue.Consensus.State;
using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Metadata.Quorum;

namespace GoQueue.Consensus.DotNext;

/// <content>
/// Pull replication. DotNext knows only voters, so learners fetch the committed log themselves over the peer port. A learner that is being
/// promoted also receives uncommitted entries, because its copy may be needed to commit them. Voters fetch snapshots the same way, because
/// DotNext's request timeout is too short for a large snapshot.
/// </content>
internal sealed partial class DotNextCore
{
    private static readonly TimeSpan LongPollTimeout = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan FollowTimeout = TimeSpan.FromSeconds(10); // Allows time for a snapshot transfer.

    /// <summary>The leader named in the last follow response. Null on a voter, which learns the leader from DotNext.</summary>
    private MemberId? followed;

    /// <summary>True if the next entries that this voter needs exist only in the leader's snapshot.</summary>
    private bool needsSnapshot;
    private ArrivingSnapshot? arriving;
    private readonly DemotionCheck demotion = new();
    private readonly AsyncManualResetEvent mustFollow = new(initialState: true);
    private readonly Dictionary<MemberId, RaftSnapshot> sending = []; // A transfer finishes even if a newer snapshot exists.

    /// <summary>False from the moment a demotion is logged, because DotNext may stop replicating before it reports the commit.</summary>
    private bool IsPushedTo => Active.IsVoter(Self) && !Configuration.IsLearner(Self) && commit >= demotion.LearnerAt;

    /// <summary>Called when DotNext on the leader would send a snapshot to this member.</summary>
    public void RequireSnapshot() => Post(() => needsSnapshot = true);

    private void ServeFollowers() => environment.Peers?.OnCall(PeerMessageKind.RaftFollow, HandleFollowRequestAsync);

    private NodeId[] MembersToAskAboutDemotion()
    {
        lock (gate)
        {
            return IsPushedTo && Leader is null ? [.. Active.Members.Select(static member => member.Node)] : [];
        }
    }

    private async ValueTask<Result<PeerReply>> HandleFollowRequestAsync(PeerMessage call, CancellationToken token)
    {
        MemberId from = new(call.From, call.Incarnation);
        if (DemotionCheck.IsQuery(call.Payload.Span))
        {
            lock (gate)
            {
                return DemotionCheck.Reply(Active.IsLearner(from) ? commit : 0);
            }
        }

        if (FollowLogRequest.Read(call.Payload.Span) is not { } request)
        {
            return new Error(ErrorCode.MalformedRequest, "the metadata log request is malformed");
        }

        try
        {
            Task? news = await InvokeAsync<Task?>(
                response => response.SetResult(Configuration.IsMember(from) ? WhenLogAdvances(from, request) : null),
                token
            );
            if (news is null)
            {
                return new Error(ErrorCode.PreconditionFailed, $"node {from} is not a member of the metadata quorum yet");
            }

            await Task.WhenAny(news, Task.Delay(LongPollTimeout, environment.Time, token));
            return new PeerReply(
                (await InvokeAsync<FollowLogResponse>(reply => reply.SetResult(BuildFollowResponse(from, request)), token)).Write()
            );
        }
        catch (IOException closed)
        {
            return new Error(ErrorCode.ShuttingDown, closed.Message);
        }
    }

    /// <summary>Returns a task that completes when there are new entries or a new commit index for the member.</summary>
    private Task WhenLogAdvances(MemberId from, FollowLogRequest request)
    {
        if (leadingTerm == hard.Term)
        {
            RecordProgress(from, request.Term == hard.Term ? request.Verified : Math.Min(request.Commit, commit), request.IsCounted);
        }

        return EndFor(from) > (request.Term == hard.Term ? request.Verified : request.Commit) || commit > request.Commit
            ? Task.CompletedTask
            : moved.Task;
    }

    private long EndFor(MemberId from) => leadingTerm == hard.Term && Configuration.IsVoter(from) ? durable : Math.Min(commit, durable);

    private FollowLogResponse BuildFollowResponse(MemberId from, FollowLogRequest request)
    {
        long start = request.Commit + 1;
        if (start <= Log.BaseIndex)
        {
            RaftSnapshot sent =
                sending.TryGetValue(from, out RaftSnapshot? begun) && begun.Index == request.SnapshotIndex ? begun : Snapshot!;
            sending[from] = sent;
            return new FollowLogResponse(
                hard.Term,
                Leader,
                commit,
                start,
                [],
                SnapshotPiece.Of(sent, sent.Index == request.SnapshotIndex ? request.SnapshotHeld : 0, options.SnapshotChunkBytes)
            );
        }

        sending.Remove(from);
        long end = EndFor(from);

        // After skipped terms, the member may have applied entries that this log lacks. One entry of overlap lets it notice that.
        start = TermGap.IsBetween(request.Term, hard.Term) ? Math.Max(Math.Min(request.Commit, end), Log.BaseIndex + 1) : start;
        IEnumerable<RaftEntry> slice = start > end ? [] : Log.Slice(start, options.MaxAppendBytes, out _);
        LogItem[] entries = [.. slice.TakeWhile(entry => entry.Index <= end).Select(static entry => LogItem.Of(entry))];
        return new FollowLogResponse(hard.Term, Leader, commit, start, entries, default);
    }

    private async Task FollowAsync()
    {
        await Task.Yield();
        if (environment.Peers is not { } transport)
        {
            return;
        }

        int turn = 0;
        while (!ended.IsCancellationRequested)
        {
            try
            {
                await mustFollow.WaitAsync(LongPollTimeout * 2, ended.Token);
                (MemberId To, FollowLogRequest Request)? next = await InvokeAsync<(MemberId, FollowLogRequest)?>(response =>
                    response.SetResult(BuildFollowRequest(turn))
                );
                if (next is not { } ask || !await FollowOnceAsync(transport, ask.To, ask.Request))
                {
                    turn++;
                    await Task.Delay(RetryDelay, environment.Time, ended.Token);
                }
            }
            catch (Exception) when (ended.IsCancellationRequested)
            {
                return;
            }
            catch (IOException)
            {
                arriving = null;
                turn++; // Disk full or unreadable snapshot: retry with another member.
                await Task.Delay(RetryDelay, environment.Time, CancellationToken.None);
            }
        }
    }

    /// <summary>
    /// Builds the next follow request, or returns null for a voter that DotNext replicates to. Prefers the leader as the target, because
    /// the request also reports this member's progress.
    /// </summary>
    private (MemberId To, FollowLogRequest Request)? BuildFollowRequest(int turn)
    {
        if (installing is not null || (IsPushedTo && !needsSnapshot))
        {
            return null;
        }

        FollowLogRequest request = new(
            Math.Min(commit, durable),
            Math.Min(verified, durable),
            verifiedTerm,
            mayVote,
            arriving?.Index ?? 0,
            arriving?.ReceivedBytes ?? 0
        );
        if (IsPushedTo)
        {
            return Leader is { } sender && sender != Self ? (sender, request) : null;
        }

        MemberId[] sources = Self.OthersAmong(Active.Voters, Configuration.IsMember(Self) ? [] : environment.Contacts());
        if (sources.Length == 0)
        {
            return null;
        }

        MemberId to = turn % 2 == 0 && followed is { } leader ? leader : sources[turn / 2 % sources.Length];
        return (to, request);
    }

    private async Task<bool> FollowOnceAsync(IPeerTransport transport, MemberId to, FollowLogRequest request)
    {
        Result<SharedBuffer> reply = await transport.CallAsync(
            to.Node,
            PeerMessageKind.RaftFollow,
            PeerChannel.Bulk,
            request.Write(),
            FollowTimeout,
            ended.Token
        );
        if (!reply.TryGet(out SharedBuffer? bytes, out _))
        {
            return false;
        }

        using (bytes)
        {
            if (FollowLogResponse.Read(bytes.Span) is not { } response)
            {
                return false;
            }

            if (response.Snapshot.Index > 0)
            {
                return await TakeAsync(to, response.Snapshot);
            }

            arriving = null;
            await InvokeAsync<long>(done => Follow(response, done));
            return response.Leader is null || response.Leader == to; // Otherwise the next request goes to the leader.
        }
    }

    /// <summary>Processes a snapshot chunk. Returns false if the transfer made no progress.</summary>
    private async Task<bool> TakeAsync(MemberId from, SnapshotPiece piece)
    {
        if (piece.TotalBytes > options.MaxSnapshotBytes)
        {
            return false;
        }

        if (arriving?.IsOf(from, piece) != true)
        {
            arriving = new ArrivingSnapshot(from, piece);
        }

        long before = arriving.ReceivedBytes;
        arriving.Add(piece);
        if (!arriving.IsComplete)
        {
            return arriving.ReceivedBytes > before;
        }

        RaftSnapshot snapshot = arriving.Read() ?? throw new IOException("the snapshot of the metadata cannot be read");
        arriving = null;
        await InvokeAsync<long>(done => Install(snapshot, done));
        return true;
    }

    private void Follow(FollowLogResponse response, TaskCompletionSource<long> done)
    {
        // A voter gets its terms and entries from DotNext. It accepts entries here only if it has committed more than DotNext knows and
        // therefore needs no snapshot after all.
        bool isServed = IsPushedTo && (!needsSnapshot || response.Term != hard.Term);
        if (isServed || response.Term < hard.Term || installing is not null || response.Start > Log.LastIndex + 1)
        {
            done.SetResult(0);
            return;
        }

        followed = IsPushedTo ? followed : response.Leader;
        if (response.Term > hard.Term)
        {
            Save(new HardState(response.Term, null), static () => { });
        }

        long last = Take(response.Entries, response.Start);
        leaderCommit = Math.Max(leaderCommit, response.Commit);
        FollowCommit();
        CompleteWhenWritten(last, done);
    }
}
