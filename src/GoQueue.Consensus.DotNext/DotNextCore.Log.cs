using GoQueue.Consensus.Core;
using GoQueue.Core;
using GoQueue.Metadata.Quorum;

namespace GoQueue.Consensus.DotNext;

/// <content>Entries: taken from the leader or made here, flushed, counted, decided.</content>
internal sealed partial class DotNextCore
{
    private readonly List<(long Index, TaskCompletionSource<long> Answer)> commitWaiters = [];
    private TaskCompletionSource moved = NewSignal();

    /// <summary>The log agrees with that of the leader of <see cref="verifiedTerm"/> up to here.</summary>
    private long verified;
    private long verifiedTerm = -1;

    /// <summary>What a leader said is decided; it may be more than this member holds.</summary>
    private long toldCommit;
    private long written;

    /// <summary>What DotNext may send, and tell others that it has: written, and maybe not flushed yet. Nobody counts it before it is.</summary>
    public long Written => Volatile.Read(ref written);

    /// <summary>
    /// Entries from the leader, behind one that was found to agree. Completes when they are written, so that a slow flush holds up no sign of life; the leader counts
    /// them when it hears that they are flushed (<see cref="Acknowledge"/>).
    /// </summary>
    public Task StoreAsync(IReadOnlyList<LogItem> batch, long start) => AskAsync<long>(answer =>
    {
        if (installing is not null || start > Log.LastIndex + 1)
        {
            answer.SetException(new IOException($"entries starting at {start} do not follow entry {Log.LastIndex}"));
            return;
        }

        long last = Take(batch, start);
        AnswerWhenWritten(last, answer);
        if (batch.Count == 0 || last <= durable)
        {
            Acknowledge(); // else the flush does
        }
    });

    /// <summary>Decided by the leader, as far as this member's log is known to agree with its.</summary>
    public void NoteCommit(long index) => Ask(() => TakeCommit(index));

    public Task WaitForCommitAsync(long index, CancellationToken token) => commit >= index && !token.IsCancellationRequested
        ? Task.CompletedTask
        : AskAsync<long>(
            answer =>
            {
                if (commit >= index)
                {
                    answer.SetResult(commit);
                }
                else
                {
                    commitWaiters.Add((index, answer));
                }
            },
            token);

    /// <summary>What is new goes behind what agrees; only where terms conflict the log is cut. Answers the last index that is known to agree now.</summary>
    private long Take(IReadOnlyList<LogItem> batch, long start)
    {
        needsSnapshot = false;
        long index = start - 1;
        List<RaftEntry> fresh = [];
        foreach (LogItem item in batch)
        {
            index++;
            if (index <= commit || (fresh.Count == 0 && Log.TermAt(index) == item.Term))
            {
                continue;
            }

            if (fresh.Count == 0 && index <= Log.LastIndex)
            {
                Truncate(index);
            }

            fresh.Add(new RaftEntry(index, item.Term, item.Kind, item.Payload));
        }

        Append(fresh);
        verified = verifiedTerm == hard.Term ? Math.Max(verified, index) : index;
        verifiedTerm = hard.Term;
        return index;
    }

    private void Append(List<RaftEntry> entries)
    {
        if (entries.Count == 0)
        {
            return;
        }

        foreach (RaftEntry entry in entries)
        {
            Log.Append(entry);
            NoteConfiguration(entry);
        }

        effects.Add(new RaftEffect.AppendEntries(entries));
        effects.Add(new RaftEffect.Tell(() =>
        {
            lock (gate)
            {
                Volatile.Write(ref written, Log.LastIndex); // what found no room is gone from there by now
                if (leadingTerm == hard.Term)
                {
                    AskRound();
                }
            }
        }));
    }

    private void AnswerWhenWritten(long last, TaskCompletionSource<long> answer) => effects.Add(new RaftEffect.Tell(() =>
    {
        if (Log.LastIndex >= last)
        {
            answer.TrySetResult(last);
        }
        else
        {
            answer.TrySetException(new IOException("not enough disk space for entries of the metadata log"));
        }
    }));

    private void TakeCommit(long index)
    {
        toldCommit = Math.Max(toldCommit, index);
        FollowCommit();
    }

    /// <summary>What the leader decided and this member has on its device, in a log that agrees so far.</summary>
    private void FollowCommit()
    {
        if (leadingTerm != hard.Term && verifiedTerm == hard.Term)
        {
            RaiseCommit(Math.Min(toldCommit, Math.Min(verified, durable)));
        }
    }

    private void Truncate(long from)
    {
        Invariant.Check(from > commit, "what is decided is never cut", commit, from);
        Log.TruncateFrom(from);
        configurations.RemoveAll(entry => entry.Index >= from);
        Volatile.Write(ref durable, Math.Min(durable, from - 1));
        Volatile.Write(ref written, Math.Min(written, from - 1));
        effects.Add(new RaftEffect.TruncateLog(from));
    }

    private void OnPropose(IReadOnlyList<ReadOnlyMemory<byte>> commands)
    {
        Invariant.Check(RefusesProposals is null, "only a leader that accepts proposals gets them");
        long index = Log.LastIndex;
        Append([.. commands.Select(command => new RaftEntry(++index, hard.Term, RaftEntryKind.Command, command))]);
    }

    private void OnFlushed(long index, long term)
    {
        if (Log.TermAt(index) != term || index <= durable)
        {
            return; // those entries were replaced meanwhile
        }

        Volatile.Write(ref durable, index);
        if (leadingTerm == hard.Term)
        {
            if (owedStart is { } won && durable >= termStart)
            {
                owedStart = null;
                won.TrySetResult(termStart);
            }

            AdvanceCommit();
        }
        else
        {
            Acknowledge();
            FollowCommit();
        }
    }

    /// <summary>No room: the entries are forgotten. Nobody was sent any of them.</summary>
    private void OnAppendFailed(long from)
    {
        if (from <= Log.LastIndex)
        {
            Log.TruncateFrom(from);
            configurations.RemoveAll(entry => entry.Index >= from);
            Volatile.Write(ref durable, Math.Min(durable, from - 1));
            Volatile.Write(ref written, Math.Min(written, from - 1));
        }

        verified = Math.Min(verified, from - 1);
        if (leadingTerm == hard.Term && termStart >= from)
        {
            leadingTerm = -1; // its first entry is owed, and tried again
        }
        else if (leadingTerm == hard.Term && !Active.IsSoleVoter(Self))
        {
            StandAside(); // another voter may have room
        }
    }

    /// <summary>Tells the leader what is on the device here; with every sign of life from it, so that a lost message is made up for.</summary>
    private void Acknowledge()
    {
        if (verifiedTerm == hard.Term && Leader is { } leader && leader != Self)
        {
            effects.Add(new RaftEffect.Send(leader, new RaftMessage.AppendAccepted(hard.Term, Math.Min(verified, durable), mayVote)));
        }
    }

    /// <summary>
    /// Decided is what a majority of all voters has on the device, at an entry of the current term (paper section 5.4.2). While a change of members is open, a
    /// majority of those before is needed too: they are the ones that DotNext lets elect.
    /// </summary>
    private void AdvanceCommit()
    {
        long index = Math.Min(MajorityMatch(Configuration), MajorityMatch(Active));
        if (index > commit && Log.TermAt(index) == hard.Term)
        {
            bool needsRound = reads.Count > 0 || configurations[^1].Index > commit; // DotNext takes new voters over with a request
            RaiseCommit(index);
            if (needsRound)
            {
                AskRound();
            }
        }

        TellCommit();
    }

    /// <summary>One message to each voter, where a round of DotNext would take five. When it is lost, the next round says the same.</summary>
    private void TellCommit()
    {
        foreach (QuorumMember voter in Active.Voters)
        {
            if (peers.TryGetValue(MemberId.Of(voter), out MemberProgress? peer) && Math.Min(commit, peer.Match) is var decided && decided > peer.SentCommit)
            {
                peer.SentCommit = decided;
                effects.Add(new RaftEffect.Send(peer.Id, new RaftMessage.Heartbeat(hard.Term, Round: 0, decided)));
            }
        }
    }

    private long MajorityMatch(RaftConfiguration configuration)
    {
        long[] matches = [.. configuration.Voters.Select(voter => MemberId.Of(voter)).Select(id =>
            id == Self ? durable : peers.TryGetValue(id, out MemberProgress? peer) && peer.IsCounted ? peer.Match : 0).Order()];
        return matches[matches.Length - configuration.Majority];
    }

    private void RaiseCommit(long to)
    {
        if (to <= commit)
        {
            return;
        }

        Volatile.Write(ref commit, to);
        Complete(commitWaiters, to);
        ActivateMembers();
        TaskCompletionSource signal = moved;
        moved = NewSignal();
        signal.SetResult();
    }

    private static void Complete(List<(long Index, TaskCompletionSource<long> Answer)> waiters, long upTo)
    {
        foreach ((long index, TaskCompletionSource<long> answer) in waiters)
        {
            if (index <= upTo)
            {
                answer.TrySetResult(index);
            }
        }

        waiters.RemoveAll(waiter => waiter.Answer.Task.IsCompleted || waiter.Index <= upTo);
    }

    private static TaskCompletionSource NewSignal() => new(TaskCreationOptions.RunContinuationsAsynchronously);
}
