using GoQueue.Consensus.Core;
using GoQueue.Core;
using GoQueue.Metadata.Quorum;
using static GoQueue.Consensus.DotNext.LogWaiters;

namespace GoQueue.Consensus.DotNext;

/// <content>Appending, flushing and committing log entries, on the leader and on followers.</content>
internal sealed partial class DotNextCore
{
    private readonly List<(long Index, TaskCompletionSource<long> Answer)> commitWaiters = [];
    private TaskCompletionSource moved = NewSignal();

    /// <summary>The highest index at which the log is known to match that of the leader of <see cref="verifiedTerm"/>.</summary>
    private long verified;
    private long verifiedTerm = -1;

    /// <summary>The commit index reported by a leader. It may exceed this member's last index.</summary>
    private long leaderCommit;
    private long written;

    /// <summary>
    /// The last index that DotNext may replicate and advertise. Entries up to it are written but may not be flushed; they count towards a
    /// commit only once flushed.
    /// </summary>
    public long Written => Volatile.Read(ref written);

    /// <summary>
    /// Appends entries from the leader after a matching entry. Completes when they are written, so that a slow flush does not delay
    /// heartbeats. The leader counts the entries only when this member reports them as flushed (<see cref="Acknowledge"/>).
    /// </summary>
    public Task StoreAsync(IReadOnlyList<LogItem> batch, long start) =>
        InvokeAsync<long>(response =>
        {
            if (installing is not null || start > Log.LastIndex + 1)
            {
                response.SetException(new IOException($"entries starting at {start} do not follow entry {Log.LastIndex}"));
                return;
            }

            long last = Take(batch, start);
            CompleteWhenWritten(last, response);
            if (batch.Count == 0 || last <= durable)
            {
                Acknowledge(); // Otherwise the acknowledgement follows the flush.
            }
        });

    /// <summary>Adopts the leader's commit index, up to the index at which the two logs are known to match.</summary>
    public void ReportLeaderCommit(long index) => Post(() => TakeCommit(index));

    public Task WaitForCommitAsync(long index, CancellationToken token) =>
        commit >= index && !token.IsCancellationRequested
            ? Task.CompletedTask
            : InvokeAsync<long>(
                response =>
                {
                    if (commit >= index)
                    {
                        response.SetResult(commit);
                    }
                    else
                    {
                        commitWaiters.Add((index, response));
                    }
                },
                token
            );

    /// <summary>
    /// Appends the new entries after the matching prefix, and truncates the log only on a term conflict. Returns the last index that is now
    /// known to match.
    /// </summary>
    private long Take(IReadOnlyList<LogItem> batch, long start)
    {
        needsSnapshot = false;
        long index = start - 1;
        List<RaftEntry> fresh = [];
        foreach (LogItem item in batch)
        {
            index++;
            Invariant.Check(index > commit || Log.MayHave(index, item.Term), RaftLog.CommittedEntriesMatch);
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
            RecordConfiguration(entry);
        }

        effects.Add(new RaftEffect.AppendEntries(entries));
        effects.Add(
            new RaftEffect.InvokeCallback(() =>
            {
                lock (gate)
                {
                    Volatile.Write(ref written, Log.LastIndex); // Entries that did not fit on disk have already left the log.
                    if (leadingTerm == hard.Term)
                    {
                        rounds.Request();
                    }
                }
            })
        );
    }

    private void CompleteWhenWritten(long last, TaskCompletionSource<long> response) =>
        effects.Add(
            new RaftEffect.InvokeCallback(() =>
            {
                if (Log.LastIndex >= last)
                {
                    response.TrySetResult(last);
                }
                else
                {
                    response.TrySetException(new IOException("not enough disk space for entries of the metadata log"));
                }
            })
        );

    private void TakeCommit(long index)
    {
        leaderCommit = Math.Max(leaderCommit, index);
        FollowCommit();
    }

    /// <summary>
    /// Advances a follower's commit index over entries that the leader has committed, that match the leader's log and that are flushed
    /// here.
    /// </summary>
    private void FollowCommit()
    {
        if (leadingTerm != hard.Term && verifiedTerm == hard.Term)
        {
            RaiseCommit(Math.Min(leaderCommit, Math.Min(verified, durable)));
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
        Invariant.Check(ProposalError is null, "only a leader that accepts proposals gets them");
        long index = Log.LastIndex;
        Append([.. commands.Select(command => new RaftEntry(++index, hard.Term, RaftEntryKind.Command, command))]);
    }

    private void OnFlushed(long index, long term)
    {
        if (Log.TermAt(index) != term || index <= durable)
        {
            return; // The flushed entries have since been replaced.
        }

        Volatile.Write(ref durable, index);
        if (leadingTerm == hard.Term)
        {
            if (pendingTermStart is { } won && durable >= termStart)
            {
                pendingTermStart = null;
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

    /// <summary>Drops entries that could not be written because the disk is full. They were not sent to any member.</summary>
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
            leadingTerm = -1; // The term's first entry is still pending and will be retried.
        }
        else if (leadingTerm == hard.Term && !Active.IsSoleVoter(Self))
        {
            EnterStandby(); // Another voter may have free disk space.
        }
    }

    /// <summary>Reports the flushed match index to the leader. Repeated on every heartbeat, to recover from a lost message.</summary>
    private void Acknowledge()
    {
        if (verifiedTerm == hard.Term && Leader is { } leader && leader != Self)
        {
            effects.Add(new RaftEffect.Send(leader, new RaftMessage.AppendAccepted(hard.Term, Math.Min(verified, durable), mayVote)));
        }
    }

    /// <summary>
    /// Commits up to the highest current-term entry that a majority of voters has flushed (Raft paper, section 5.4.2). While a membership
    /// change is uncommitted, a majority of the previous voters is also required, because DotNext still uses them for elections.
    /// </summary>
    private void AdvanceCommit()
    {
        long index = Math.Min(MajorityMatch(Configuration), MajorityMatch(Active));
        if (index > commit && Log.TermAt(index) == hard.Term)
        {
            bool needsRound = reads.Count > 0 || configurations[^1].Index > commit; // DotNext adopts new voters only during a request.
            RaiseCommit(index);
            if (needsRound)
            {
                rounds.Request();
            }
        }

        BroadcastCommit();
    }

    /// <summary>
    /// Sends the commit index with one message per voter; a DotNext round would take five. If the message is lost, the next round carries
    /// the same information.
    /// </summary>
    private void BroadcastCommit()
    {
        foreach (QuorumMember voter in Active.Voters)
        {
            if (
                peers.TryGetValue(MemberId.Of(voter), out MemberProgress? peer)
                && Math.Min(commit, peer.Match) is var decided
                && decided > peer.SentCommit
            )
            {
                peer.SentCommit = decided;
                effects.Add(new RaftEffect.Send(peer.Id, new RaftMessage.Heartbeat(hard.Term, Round: 0, decided)));
            }
        }
    }

    private long MajorityMatch(RaftConfiguration configuration)
    {
        long[] matches =
        [
            .. configuration
                .Voters.Select(voter => MemberId.Of(voter))
                .Select(id =>
                    id == Self ? durable
                    : peers.TryGetValue(id, out MemberProgress? peer) && peer.IsCounted ? peer.Match
                    : 0
                )
                .Order(),
        ];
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
}
