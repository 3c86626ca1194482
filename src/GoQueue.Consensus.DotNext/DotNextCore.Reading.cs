using DotNext.IO.Log;
using DotNext.Net.Cluster.Consensus.Raft;
using GoQueue.Consensus.Core;
using GoQueue.Core;
using Replicated = DotNext.Net.Cluster.Consensus.Raft.Result<DotNext.Net.Cluster.Consensus.Raft.ReplicationStatus>;

namespace GoQueue.Consensus.DotNext;

/// <content>The log read by DotNext, and snapshots for members that need entries which are gone.</content>
internal sealed partial class DotNextCore
{
    private (RaftSnapshot Snapshot, TaskCompletionSource<long> Answer)? installing;

    /// <summary>
    /// Called by DotNext's threads to send entries, and to learn a term. What is sent at once is bounded: DotNext sees how much it got, and goes on from there.
    /// </summary>
    public async ValueTask<TResult> ReadAsync<TResult>(ILogEntryConsumer<IRaftLogEntry, TResult> reader, long start, long end, CancellationToken token)
    {
        LogItem[] items;
        RaftSnapshot? snapshot = null;
        lock (gate)
        {
            if (start > end)
            {
                items = [];
            }
            else if (end > Log.LastIndex)
            {
                throw new ArgumentOutOfRangeException(nameof(end), end, "the log ends before");
            }
            else if (start > Log.BaseIndex)
            {
                items = [.. Log.Slice(start, options.MaxAppendBytes, out _).TakeWhile(entry => entry.Index <= end).Select(static entry => LogItem.Of(entry))];
            }
            else if (reader.LogEntryMetadataOnly)
            {
                items = [new LogItem(Log.BaseTerm, RaftEntryKind.NoOp, default)];
            }
            else
            {
                snapshot = Snapshot;
                Invariant.Check(snapshot is not null, "what the log let go of is in a snapshot");
                items = [new LogItem(snapshot.Term, RaftEntryKind.NoOp, default, isSnapshot: true)]; // without its bytes: the member fetches them
            }
        }

        TResult answer = await reader.ReadAsync<LogItem, LogItem[]>(items, snapshot?.Index, token);
        return snapshot is null ? answer : Corrected(answer);
    }

    /// <summary>
    /// A member that was told of a snapshot begins to fetch it, and is told again until it refuses because it has decided as much. Only then DotNext may go on behind the
    /// snapshot. Whatever it answers says nothing of the newest entries.
    /// </summary>
    private TResult Corrected<TResult>(TResult answer)
    {
        if (answer is not Replicated result || result.Term > DurableTerm)
        {
            return answer;
        }

        HeartbeatResult meant = result.Value.Result == HeartbeatResult.Rejected ? HeartbeatResult.Replicated : HeartbeatResult.UnsupportedVersion; // the same once more
        return (TResult)(object)(result with { Value = result.Value with { Result = meant } });
    }

    private void Install(RaftSnapshot snapshot, TaskCompletionSource<long> answer)
    {
        needsSnapshot = false;
        if (installing is not null)
        {
            answer.SetException(new IOException("another snapshot is being installed"));
        }
        else if (snapshot.Index <= commit)
        {
            answer.SetResult(snapshot.Index);
        }
        else
        {
            installing = (snapshot, answer);
            effects.Add(new RaftEffect.InstallSnapshot(snapshot));
        }
    }

    private void OnSnapshotInstalled(RaftSnapshot snapshot)
    {
        Invariant.Check(installing?.Snapshot == snapshot, "the snapshot that is installed is the one asked for");
        TaskCompletionSource<long> answer = installing!.Value.Answer;
        installing = null;
        Snapshot = snapshot;
        Log.Reset(snapshot.Index, snapshot.Term);
        Volatile.Write(ref durable, snapshot.Index);
        Volatile.Write(ref written, snapshot.Index);
        announcedApply = snapshot.Index;
        configurations.Clear();
        NoteConfiguration(snapshot.Index, snapshot.Configuration);
        RaiseCommit(snapshot.Index);
        verified = snapshot.Index;
        verifiedTerm = hard.Term;
        answer.TrySetResult(snapshot.Index);
        Acknowledge();
    }

    /// <summary>There was no room for it: the leader sends it again.</summary>
    private void OnSnapshotFailed()
    {
        installing?.Answer.TrySetException(new IOException("not enough disk space for a metadata snapshot"));
        installing = null;
    }

    private void OnSnapshotTaken(RaftSnapshot taken, long compactTo)
    {
        if (Snapshot is not null && taken.Index <= Snapshot.Index)
        {
            return; // one from the leader overtook it
        }

        Snapshot = taken;
        Log.CompactTo(compactTo);
        int covering = configurations.FindLastIndex(entry => entry.Index <= Log.BaseIndex);
        if (covering > 0)
        {
            configurations.RemoveRange(0, covering);
        }
    }
}
