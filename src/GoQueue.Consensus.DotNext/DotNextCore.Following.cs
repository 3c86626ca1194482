using GoQueue.Consensus.Core;
using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Metadata.Quorum;

namespace GoQueue.Consensus.DotNext;

/// <content>
/// DotNext knows voters only. Every other member asks for the decided log itself, over the peer port; one that is being made a voter also gets what is not decided
/// yet, because it may be the one whose copy decides it. A voter asks too when it needs a snapshot: a request of DotNext has no time for a large one.
/// </content>
internal sealed partial class DotNextCore
{
    private static readonly TimeSpan NewsPatience = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan FollowTimeout = TimeSpan.FromSeconds(10); // a snapshot may be on its way

    /// <summary>Named by the last answer; null for a voter, whom DotNext tells.</summary>
    private MemberId? followed;

    /// <summary>The leader has a snapshot only of what this voter needs next.</summary>
    private bool needsSnapshot;
    private ArrivingSnapshot? arriving;
    private readonly Dictionary<MemberId, RaftSnapshot> sending = []; // each to its end, also when there is a newer one

    /// <summary>DotNext came to the point where it would send a snapshot.</summary>
    public void NoteNeedOfSnapshot() => Ask(() => needsSnapshot = true);

    private void ServeFollowers() => environment.Peers?.OnCall(PeerMessageKind.RaftFollow, AnswerFollowerAsync);

    private async ValueTask<Result<PeerReply>> AnswerFollowerAsync(PeerMessage call, CancellationToken token)
    {
        if (FollowQuestion.Read(call.Payload.Span) is not { } question)
        {
            return new Error(ErrorCode.MalformedRequest, "the metadata log request is malformed");
        }

        try
        {
            MemberId from = new(call.From, call.Incarnation);
            Task? news = await AskAsync<Task?>(answer => answer.SetResult(Configuration.IsMember(from) ? NewsFor(from, question) : null), token);
            if (news is null)
            {
                return new Error(ErrorCode.PreconditionFailed, $"node {from} is not a member of the metadata quorum yet");
            }

            await Task.WhenAny(news, Task.Delay(NewsPatience, environment.Time, token));
            return new PeerReply((await AskAsync<FollowAnswer>(answer => answer.SetResult(AnswerTo(from, question)), token)).Write());
        }
        catch (IOException closed)
        {
            return new Error(ErrorCode.ShuttingDown, closed.Message);
        }
    }

    /// <summary>Completes when there is something that the member does not have.</summary>
    private Task NewsFor(MemberId from, FollowQuestion question)
    {
        if (leadingTerm == hard.Term)
        {
            Heard(from, question.Term == hard.Term ? question.Verified : Math.Min(question.Commit, commit), question.IsCounted);
        }

        return EndFor(from) > (question.Term == hard.Term ? question.Verified : question.Commit) || commit > question.Commit ? Task.CompletedTask : moved.Task;
    }

    private long EndFor(MemberId from) => leadingTerm == hard.Term && Configuration.IsVoter(from) ? durable : Math.Min(commit, durable);

    private FollowAnswer AnswerTo(MemberId from, FollowQuestion question)
    {
        long start = question.Commit + 1;
        if (start <= Log.BaseIndex)
        {
            RaftSnapshot sent = sending.TryGetValue(from, out RaftSnapshot? begun) && begun.Index == question.SnapshotIndex ? begun : Snapshot!;
            sending[from] = sent;
            return new FollowAnswer(hard.Term, Leader, commit, start, [], SnapshotPiece.Of(sent, sent.Index == question.SnapshotIndex ? question.SnapshotHeld : 0, options.SnapshotChunkBytes));
        }

        sending.Remove(from);
        long end = EndFor(from);
        LogItem[] entries = start > end ? [] : [.. Log.Slice(start, options.MaxAppendBytes, out _).TakeWhile(entry => entry.Index <= end).Select(static entry => LogItem.Of(entry))];
        return new FollowAnswer(hard.Term, Leader, commit, start, entries, default);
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
                (MemberId To, FollowQuestion Question)? next = await AskAsync<(MemberId, FollowQuestion)?>(answer => answer.SetResult(Question(turn)));
                if (next is not { } ask || !await FollowOnceAsync(transport, ask.To, ask.Question))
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
                turn++; // no room, or a snapshot that cannot be read: once more, from somebody else
                await Task.Delay(RetryDelay, environment.Time, CancellationToken.None);
            }
        }
    }

    /// <summary>Null for a voter that DotNext serves. The leader is asked first, because it learns from the question how far this member is.</summary>
    private (MemberId To, FollowQuestion Question)? Question(int turn)
    {
        if (installing is not null || (Active.IsVoter(Self) && !needsSnapshot))
        {
            return null;
        }

        FollowQuestion question = new(Math.Min(commit, durable), Math.Min(verified, durable), verifiedTerm, mayVote, arriving?.Index ?? 0, arriving?.Held ?? 0);
        if (Active.IsVoter(Self))
        {
            return Leader is { } sender && sender != Self ? (sender, question) : null;
        }

        QuorumMember[] voters = [.. Active.Voters.Where(voter => voter.Node != Self.Node)];
        if (voters.Length == 0)
        {
            return null;
        }

        MemberId to = turn % 2 == 0 && followed is { } leader ? leader : MemberId.Of(voters[turn / 2 % voters.Length]);
        return (to, question);
    }

    private async Task<bool> FollowOnceAsync(IPeerTransport transport, MemberId to, FollowQuestion question)
    {
        Result<SharedBuffer> reply = await transport.CallAsync(to.Node, PeerMessageKind.RaftFollow, PeerChannel.Bulk, question.Write(), FollowTimeout, ended.Token);
        if (!reply.TryGet(out SharedBuffer? bytes, out _))
        {
            return false;
        }

        using (bytes)
        {
            if (FollowAnswer.Read(bytes.Span) is not { } answer)
            {
                return false;
            }

            if (answer.Snapshot.Index > 0)
            {
                return await TakeAsync(to, answer.Snapshot);
            }

            arriving = null;
            await AskAsync<long>(done => Follow(answer, done));
            return answer.Leader is null || answer.Leader == to; // else the leader is asked next
        }
    }

    /// <summary>False when it brought nothing.</summary>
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

        long before = arriving.Held;
        arriving.Add(piece);
        if (!arriving.IsWhole)
        {
            return arriving.Held > before;
        }

        RaftSnapshot snapshot = arriving.Read() ?? throw new IOException("the snapshot of the metadata cannot be read");
        arriving = null;
        await AskAsync<long>(done => Install(snapshot, done));
        return true;
    }

    private void Follow(FollowAnswer answer, TaskCompletionSource<long> done)
    {
        // A voter has its terms from DotNext, and its entries too: unless it has decided more than DotNext knows, and needs no snapshot after all.
        bool isServed = Active.IsVoter(Self) && (!needsSnapshot || answer.Term != hard.Term);
        if (isServed || answer.Term < hard.Term || installing is not null || answer.Start > Log.LastIndex + 1)
        {
            done.SetResult(0);
            return;
        }

        if (!Active.IsVoter(Self))
        {
            followed = answer.Leader;
        }

        if (answer.Term > hard.Term)
        {
            Save(new HardState(answer.Term, null), static () => { });
        }

        long last = Take(answer.Entries, answer.Start);
        toldCommit = Math.Max(toldCommit, answer.Commit);
        FollowCommit();
        AnswerWhenWritten(last, done);
    }
}
