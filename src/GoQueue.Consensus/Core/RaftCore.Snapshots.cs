using GoQueue.Core;

namespace GoQueue.Consensus.Core;

/// <content>Taking snapshots, sending them to lagging members and receiving them (Raft paper, section 7).</content>
internal sealed partial class RaftCore
{
    /// <summary>The snapshot being received in chunks. It is used only when it is complete and verified.</summary>
    private SnapshotAssembly? assembling;

    /// <summary>A complete snapshot that is being written to disk.</summary>
    private RaftSnapshot? installing;

    private void OnSnapshotTaken(RaftSnapshot taken, long compactTo)
    {
        if (Snapshot is not null && taken.Index <= Snapshot.Index)
        {
            return; // Superseded by a snapshot from the leader.
        }

        Invariant.Check(compactTo <= taken.Index && taken.Index <= Commit, "a snapshot stands for what is decided", Commit, taken.Index);
        Snapshot = taken;
        Log.CompactTo(compactTo);
        int covering = configurations.FindLastIndex(entry => entry.Index <= Log.BaseIndex);
        if (covering > 0)
        {
            configurations.RemoveRange(0, covering);
        }
    }

    private void StartSnapshot(MemberProgress peer)
    {
        Invariant.Check(Snapshot is not null && Snapshot.Index >= Log.BaseIndex, "what the log let go of is in a snapshot");
        peer.BecomeSnapshot(Snapshot);
        SendChunk(peer);
    }

    private void SendChunk(MemberProgress peer)
    {
        RaftSnapshot snapshot = peer.Snapshot!;
        int length = (int)Math.Min(options.SnapshotChunkBytes, snapshot.Bytes.Length - peer.SnapshotPosition);
        ReadOnlyMemory<byte> data = snapshot.Bytes.Slice((int)peer.SnapshotPosition, length);
        peer.LastMovement = now;
        Send(
            peer.Id,
            new RaftMessage.SnapshotChunk(
                Term,
                snapshot.Index,
                snapshot.Term,
                snapshot.Bytes.Length,
                snapshot.Checksum,
                peer.SnapshotPosition,
                Crc32C.Compute(data.Span),
                data
            )
        );
    }

    private void OnSnapshotAck(MemberId from, RaftMessage.SnapshotAck ack)
    {
        if (!TryRecordContact(from, ack.Term, out MemberProgress? peer) || peer.Snapshot is not { } sent || sent.Index != ack.Index)
        {
            return;
        }

        peer.IsCounted = ack.IsCounted;
        if (ack.Match > 0)
        {
            if (ack.Match <= Log.LastIndex)
            {
                peer.BecomeProbe(ack.Match + 1);
                RecordMatch(peer, ack.Match);
                AdvanceCommit();
                SendEntries(peer);
            }
        }
        else if (ack.NextPosition >= 0 && ack.NextPosition < sent.Bytes.Length)
        {
            peer.SnapshotPosition = ack.NextPosition;
            SendChunk(peer);
        }
    }

    private void OnSnapshotChunk(MemberId from, RaftMessage.SnapshotChunk chunk)
    {
        if (chunk.Term < Term)
        {
            Send(from, new RaftMessage.AppendAccepted(Term, 0, mayVote));
            return;
        }

        Invariant.Check(Role != RaftRole.Leader, "a term has one leader");
        RecordLeaderContact(from);
        if (installing is not null)
        {
            return;
        }

        if (chunk.IndexTerm < 0)
        {
            return;
        }

        if (chunk.Index <= Commit || Log.TermAt(chunk.Index) == chunk.IndexTerm)
        {
            // This member already has everything that the snapshot covers, and those entries are committed.
            verified = Math.Max(verified, chunk.Index);
            RaiseCommit(chunk.Index);
            Send(from, new RaftMessage.SnapshotAck(Term, chunk.Index, 0, Math.Min(chunk.Index, Durable), mayVote));
            return;
        }

        if (chunk.TotalBytes > options.MaxSnapshotBytes || chunk.Index <= 0 || Crc32C.Compute(chunk.Data.Span) != chunk.Checksum)
        {
            return;
        }

        if (chunk.Position == 0 && assembling?.IsOf(chunk) != true)
        {
            assembling = new SnapshotAssembly(chunk);
        }

        if (
            assembling?.IsOf(chunk) == true
            && chunk.Position == assembling.Length
            && chunk.Data.Length > 0
            && assembling.TryAdd(chunk.Data.Span)
        )
        {
            if (assembling.IsComplete)
            {
                Install(from, assembling);
                return;
            }
        }

        Send(from, new RaftMessage.SnapshotAck(Term, chunk.Index, assembling?.IsOf(chunk) == true ? assembling.Length : 0, 0, mayVote));
    }

    private void Install(MemberId from, SnapshotAssembly complete)
    {
        assembling = null;
        RaftSnapshot? snapshot = complete.Verify();
        if (snapshot is null)
        {
            Send(from, new RaftMessage.SnapshotAck(Term, complete.Index, 0, 0, mayVote)); // Restarts the transfer from the beginning.
            return;
        }

        installing = snapshot;
        effects.Add(new RaftEffect.InstallSnapshot(snapshot));
    }

    private void OnSnapshotInstalled(RaftSnapshot snapshot)
    {
        Invariant.Check(installing == snapshot, "the snapshot that is installed is the one asked for");
        installing = null;
        Snapshot = snapshot;
        Log.Reset(snapshot.Index, snapshot.Term);
        Durable = snapshot.Index;
        Commit = snapshot.Index;
        announcedApply = snapshot.Index;
        configurations.Clear();
        configurations.Add((snapshot.Index, snapshot.Configuration));
        verified = snapshot.Index;
        acknowledged = snapshot.Index;
        if (Leader is { } leader && leader != Self)
        {
            Send(leader, new RaftMessage.SnapshotAck(Term, snapshot.Index, 0, snapshot.Index, mayVote));
        }
    }

    /// <summary>Abandons the snapshot installation because the disk is full. The leader will resend the snapshot.</summary>
    private void OnSnapshotFailed() => installing = null;
}
