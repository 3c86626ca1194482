using GoQueue.Metadata.Quorum;

namespace GoQueue.Consensus.Core;

internal enum ProgressState : byte
{
    /// <summary>The match point is unknown, so the leader sends one message at a time.</summary>
    Probe = 0,

    /// <summary>The leader pipelines messages without waiting for responses.</summary>
    Replicate = 1,

    /// <summary>The member lags so far that the leader sends it a snapshot.</summary>
    Snapshot = 2,
}

/// <summary>
/// The leader's view of one member's replication progress.
/// <code>
/// Probe     --accepted--------------------------> Replicate
/// Replicate --rejected, or no response----------> Probe
/// Probe, Replicate --needs compacted entries----> Snapshot --complete--> Probe
/// </code>
/// </summary>
internal sealed class MemberProgress(QuorumMember member, bool isVoter)
{
    private readonly Queue<(long LastIndex, int Bytes)> inflight = new();

    public QuorumMember Member { get; } = member;

    public MemberId Id { get; } = MemberId.Of(member);

    public bool IsVoter { get; set; } = isVoter;

    /// <summary>False if the member has lost its right to vote. Its entries then do not count towards a commit.</summary>
    public bool IsCounted { get; set; } = true;

    public ProgressState State { get; private set; }

    /// <summary>The highest index that is durable on the member and matches the leader's log.</summary>
    public long Match { get; set; }

    /// <summary>The next entry to send.</summary>
    public long Next { get; set; } = 1;

    /// <summary>The commit index last sent to the member.</summary>
    public long SentCommit { get; set; }

    public bool IsProbeSent { get; set; }

    public long InflightBytes { get; private set; }

    public int InflightCount => inflight.Count;

    /// <summary>The last heartbeat round that the member acknowledged.</summary>
    public long AcknowledgedRound { get; set; }

    public TimeSpan LastContact { get; set; }

    /// <summary>The time of the last acknowledgement, or of the first send after an idle period.</summary>
    public TimeSpan LastMovement { get; set; }

    /// <summary>The snapshot being sent. It is retained until the transfer ends, even if a newer one exists.</summary>
    public RaftSnapshot? Snapshot { get; private set; }

    public long SnapshotPosition { get; set; }

    public void BecomeProbe(long next)
    {
        State = ProgressState.Probe;
        Next = Math.Max(next, 1);
        IsProbeSent = false;
        Snapshot = null;
        ClearInflight();
    }

    public void BecomeReplicate()
    {
        State = ProgressState.Replicate;
        Next = Match + 1;
        Snapshot = null;
        ClearInflight();
    }

    public void BecomeSnapshot(RaftSnapshot snapshot)
    {
        State = ProgressState.Snapshot;
        Snapshot = snapshot;
        SnapshotPosition = 0;
        ClearInflight();
    }

    public void Sent(long lastIndex, int bytes)
    {
        inflight.Enqueue((lastIndex, bytes));
        InflightBytes += bytes;
    }

    /// <summary>Removes the in-flight messages up to the acknowledged index.</summary>
    public void Acknowledged(long upTo)
    {
        while (inflight.TryPeek(out (long LastIndex, int Bytes) oldest) && oldest.LastIndex <= upTo)
        {
            InflightBytes -= oldest.Bytes;
            inflight.Dequeue();
        }
    }

    private void ClearInflight()
    {
        inflight.Clear();
        InflightBytes = 0;
    }
}
