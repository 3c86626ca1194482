using DotNext.IO.Log;
using DotNext.Net.Cluster.Consensus.Raft;
using GoQueue.Consensus.Core;
using GoQueue.Core;

namespace GoQueue.Consensus.DotNext;

/// <content>Log reads for DotNext, and snapshots for members that need compacted entries.</content>
internal sealed partial class DotNextCore
{
    private (RaftSnapshot Snapshot, TaskCompletionSource<long> Answer)? installing;

    /// <summary>
    /// Called on DotNext's threads to read entries for replication or to look up a term. The read size is bounded; DotNext continues after
    /// the last entry returned.
    /// </summary>
    public async ValueTask<TResult> ReadAsync<TResult>(
        ILogEntryConsumer<IRaftLogEntry, TResult> reader,
        long start,
        long end,
        CancellationToken token
    )
    {
        LogItem[] items;
        RaftSnapshot? snapshot = null;
        lock (gate)
        {
            if (ReplicationResults.Include<TResult>() && leadingTerm == hard.Term)
            {
                // DotNext queues 16 rounds for a slow member, each with the last index at its start. That member would lag by all of them.
                end = Math.Max(end, Written);
            }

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
                items =
                [
                    .. Log.Slice(start, options.MaxAppendBytes, out _)
                        .TakeWhile(entry => entry.Index <= end)
                        .Select(static entry => LogItem.Of(entry)),
                ];
            }
            else if (reader.LogEntryMetadataOnly)
            {
                items = [new LogItem(Log.BaseTerm, RaftEntryKind.NoOp, default)];
            }
            else
            {
                snapshot = Snapshot;
                Invariant.Check(snapshot is not null, "what the log let go of is in a snapshot");
                // No payload: the member fetches the snapshot itself.
                items = [new LogItem(snapshot.Term, RaftEntryKind.NoOp, default, isSnapshot: true)];
            }
        }

        TResult response = await reader.ReadAsync<LogItem, LogItem[]>(items, snapshot?.Index, token);
        return snapshot is null ? response : ReplicationResults.OfSnapshot(response, DurableTerm);
    }

    private void Install(RaftSnapshot snapshot, TaskCompletionSource<long> response)
    {
        needsSnapshot = false;
        if (installing is not null)
        {
            response.SetException(new IOException("another snapshot is being installed"));
        }
        else if (snapshot.Index <= commit)
        {
            response.SetResult(snapshot.Index);
        }
        else
        {
            installing = (snapshot, response);
            effects.Add(new RaftEffect.InstallSnapshot(snapshot));
        }
    }

    private void OnSnapshotInstalled(RaftSnapshot snapshot)
    {
        Invariant.Check(installing?.Snapshot == snapshot, "the snapshot that is installed is the one asked for");
        TaskCompletionSource<long> response = installing!.Value.Answer;
        installing = null;
        Snapshot = snapshot;
        Log.Reset(snapshot.Index, snapshot.Term);
        Volatile.Write(ref durable, snapshot.Index);
        Volatile.Write(ref written, snapshot.Index);
        announcedApply = snapshot.Index;
        configurations.Clear();
        RecordConfiguration(snapshot.Index, snapshot.Configuration);
        RaiseCommit(snapshot.Index);
        verified = snapshot.Index;
        verifiedTerm = hard.Term;
        response.TrySetResult(snapshot.Index);
        Acknowledge();
    }

    /// <summary>Fails the snapshot installation because the disk is full. The leader will resend the snapshot.</summary>
    private void OnSnapshotFailed()
    {
        installing?.Answer.TrySetException(new IOException("not enough disk space for a metadata snapshot"));
        installing = null;
    }

    private void OnSnapshotTaken(RaftSnapshot taken, long compactTo)
    {
        if (Snapshot is not null && taken.Index <= Snapshot.Index)
        {
            return; // Superseded by a snapshot from the leader.
        }

        Snapshot = taken;
        Log.CompactTo(CompactionLimit.Find(Log, compactTo, peers.Values, options.PromoteLagEntries));
        int covering = configurations.FindLastIndex(entry => entry.Index <= Log.BaseIndex);
        if (covering > 0)
        {
            configurations.RemoveRange(0, covering);
        }
    }
}
