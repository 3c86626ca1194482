using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Replication;

namespace GoQueue.Broker.PartitionLoops;

/// <summary>
/// Guards a partition's replication state with a lock, holds the publishes that await acknowledgement, and publishes the replica status.
/// Any thread may update it, so a follower's fetch can advance the high watermark and acknowledge publishes while the loop is in an fsync.
/// It has no I/O and no clock: each method takes an event and its time, completes waiting publishes, and returns the effects to apply
/// outside the lock.
/// </summary>
/// <remarks>
/// The role, log end and promised start change only on the partition loop, so the loop can rely on <see cref="Status"/>. The high watermark
/// and log start can advance at any time.
/// </remarks>
internal sealed partial class SynchronizedReplica
{
    private readonly Lock gate = new();
    private readonly TopicPartition partition;
    private readonly PartitionReplica replica;
    private readonly CommitProof proof;
    private readonly IEpochHistory epochs;
    private readonly Func<Offset, Offset> stableEnd;
    private readonly SeqLock<ReplicaStatus> seqLock;

    /// <summary>
    /// Sequenced batches awaiting the high watermark or the local durable end, in offset order. Separate queues keep acks=leader publishes
    /// from waiting for slow followers.
    /// </summary>
    private readonly Queue<PublishOperation> awaitingCommit = new();
    private readonly Queue<PublishOperation> awaitingFlush = new();
    private Error notLeaderError;
    private int truncationVersion;
    private volatile bool isSettled = true;
    private volatile int abandonedWrites;

    /// <param name="epochs">The leader epoch history of this replica's log.</param>
    /// <param name="stableEnd">Returns the last stable offset for a high watermark. Must be thread-safe.</param>
    public SynchronizedReplica(TopicPartition partition, PartitionReplica replica, IEpochHistory epochs, Func<Offset, Offset> stableEnd)
    {
        this.stableEnd = stableEnd;
        this.partition = partition;
        this.replica = replica;
        this.epochs = epochs;
        proof = new CommitProof(replica);
        notLeaderError = new Error(ErrorCode.NotLeader, $"{replica.Self} is not the leader of partition {partition} yet");
        seqLock = new SeqLock<ReplicaStatus>(Describe());
    }

    /// <summary>The current status. Thread-safe and lock-free.</summary>
    public ReplicaStatus Status => seqLock.Read();

    /// <summary>See <see cref="PartitionReplica.IsSettled"/>. Thread-safe.</summary>
    public bool IsSettled => isSettled;

    /// <summary>Changes before a leader fails writes that it may still commit. Thread-safe.</summary>
    public int AbandonedWrites => abandonedWrites;

    public NodeId Self => replica.Self;

    /// <summary>Whether a reassignment is adding this replica and it is not yet in sync. Its fetches are then throttled.</summary>
    public bool IsBeingAdded => Status.View.IsBeingAdded(Self);

    /// <summary>For inspection by the simulator only.</summary>
    public PartitionReplica Replica => replica;

    /// <summary>Starts leading, or continues in a new epoch. The whole log must be durable.</summary>
    public ReplicaEffects Lead(PartitionView view, Offset logEnd, TimeSpan now)
    {
        lock (gate)
        {
            notLeaderError = default;
            return Settle(replica.BecomeLeader(view, logEnd, logEnd, now));
        }
    }

    /// <summary>Applies a metadata change within the current leader epoch.</summary>
    public ReplicaEffects ChangeView(PartitionView view, TimeSpan now)
    {
        lock (gate)
        {
            ReplicaEffects effects = Settle(replica.ViewChanged(view, now));
            FailIfTooFewReplicas(now);
            return effects;
        }
    }

    /// <summary>Rejects further writes, because the view names another leader. The writes that are already appended can still commit.</summary>
    public void RejectWrites(PartitionView next)
    {
        lock (gate)
        {
            notLeaderError = new Error(ErrorCode.NotLeader, DescribeLeader(next));
            Settle(moved: false);
        }
    }

    /// <summary>Starts following. Pending publishes get an unknown outcome, because the new leader may still commit them.</summary>
    /// <param name="durableEnd">The durable end before any truncation.</param>
    public ReplicaEffects Follow(PartitionView view, Offset durableEnd, TimeSpan now, out FollowerStep step)
    {
        lock (gate)
        {
            bool moved = replica.LogBecameDurable(durableEnd, now);
            CompleteReached();
            EndLeadership(view);
            step = replica.BecomeFollower(view);
            return Settle(moved);
        }
    }

    /// <summary>Stops leading and following.</summary>
    /// <param name="reason">The error detail for pending publishes; null names the current leader.</param>
    public void Stop(PartitionView view, string? reason = null)
    {
        lock (gate)
        {
            EndLeadership(view, reason);
            replica.Stop(view);
            Settle(moved: false);
        }
    }

    /// <summary>Records an append that is not yet durable.</summary>
    /// <param name="ordered">The publishes to acknowledge, including duplicates. Ownership is transferred and the list is cleared.</param>
    public ReplicaEffects Appended(Offset logEnd, List<PublishOperation> ordered, TimeSpan now)
    {
        lock (gate)
        {
            foreach (PublishOperation operation in ordered)
            {
                (operation.Acks == Acks.All ? awaitingCommit : awaitingFlush).Enqueue(operation);
            }

            ordered.Clear();
            proof.RecordAppend(logEnd, now);
            Offset readable = replica.ReadableEnd;
            replica.LogAppended(logEnd, now);
            return Settle(moved: replica.ReadableEnd != readable);
        }
    }

    /// <summary>Records that the log satisfies the topic's flush mode up to the offset.</summary>
    public ReplicaEffects BecameDurable(Offset durableEnd, TimeSpan now)
    {
        lock (gate)
        {
            return Settle(replica.LogBecameDurable(durableEnd, now));
        }
    }

    /// <summary>Records a promised start that has been persisted.</summary>
    public ReplicaEffects Promise(Offset start)
    {
        lock (gate)
        {
            replica.PromiseStart(start);
            ReplicaEffects effects = Settle(moved: false);
            // Notify followers even if the log start is unchanged, because they must promise the same offset.
            return replica.Role == ReplicaRole.Leader ? effects | ReplicaEffects.HasMoved : effects;
        }
    }

    /// <summary>Marks the start of a truncation. Until <see cref="EndTruncation"/>, readers retry and no fetch is sent.</summary>
    public void BeginTruncation()
    {
        lock (gate)
        {
            truncationVersion++;
            Settle(moved: false);
        }
    }

    /// <param name="end">The new log end; null if the truncation failed.</param>
    public void EndTruncation(Offset? end)
    {
        lock (gate)
        {
            if (end is { } shorter)
            {
                replica.LogWasTruncated(shorter);
            }

            truncationVersion++;
            Settle(moved: false);
        }
    }

    /// <summary>Runs time-based replication checks.</summary>
    public ReplicaEffects Tick(TimeSpan now)
    {
        lock (gate)
        {
            if (replica.IsSettled)
            {
                return ReplicaEffects.None;
            }

            ReplicaEffects effects = Settle(replica.Tick(now));
            FailIfTooFewReplicas(now);
            return effects;
        }
    }

    /// <summary>See <see cref="PartitionReplica.TakeProposal"/>.</summary>
    public InSyncProposal? TakeProposal()
    {
        lock (gate)
        {
            return replica.TakeProposal();
        }
    }

    public ReplicaEffects ProposalEnded(InSyncProposal proposal, ProposalOutcome outcome, TimeSpan now)
    {
        lock (gate)
        {
            return Settle(replica.ProposalEnded(proposal, outcome, now));
        }
    }

    /// <summary>Returns why an acks=all publish cannot commit now, or null if it can (R10).</summary>
    public string? CheckEnoughReplicas(TimeSpan now)
    {
        lock (gate)
        {
            return DescribeLack(now);
        }
    }

    /// <summary>
    /// Returns whether every possible successor has fetched in this leader epoch. Until then, a follower can hold uncommitted records of
    /// an earlier epoch beyond this log's end, and would commit them if it became leader.
    /// </summary>
    public bool HaveSuccessorsTruncated()
    {
        lock (gate)
        {
            return replica.HasEnoughInSync && replica.View.Replicas.All(one => !one.IsInSync || one.Node == Self || HasFetched(one.Node));
        }

        bool HasFetched(NodeId node) => replica.CatchUpOf(node, TimeSpan.Zero) is ({ IsNone: false }, _, _);
    }

    /// <summary>For metrics.</summary>
    public ReplicaStats Stats()
    {
        lock (gate)
        {
            bool leads = replica.Role == ReplicaRole.Leader;
            return new ReplicaStats(
                leads,
                leads && replica.IsUnderReplicated,
                leads && !replica.HasEnoughInSync,
                leads ? replica.InSyncReplicas : 0,
                leads ? replica.LargestLag() : 0
            );
        }
    }

    /// <summary>Finishes every state change by publishing the status and completing satisfied publishes.</summary>
    private ReplicaEffects Settle(bool moved)
    {
        seqLock.Write(Describe());
        isSettled = replica.IsSettled;
        CompleteReached();
        return (moved ? ReplicaEffects.HasMoved : ReplicaEffects.None)
            | (replica.HasProposal ? ReplicaEffects.HasProposal : ReplicaEffects.None);
    }

    private ReplicaStatus Describe() =>
        new()
        {
            Role = replica.Role,
            View = replica.View,
            NotLeaderError = notLeaderError,
            LogEnd = replica.LogEnd,
            DurableEnd = replica.DurableEnd,
            HighWatermark = replica.HighWatermark,
            ReadableEnd = replica.ReadableEnd,
            StableEnd = stableEnd(replica.ReadableEnd),
            KnowsEnd = replica.Role == ReplicaRole.Leader && replica.KnowsEnd,
            LogStart = replica.LogStart,
            KnowsStart = replica.KnowsStart,
            PromisedStart = replica.PromisedStart,
            DuePromise = replica.DuePromise,
            TruncationVersion = truncationVersion,
        };

    private void CompleteReached()
    {
        CompleteUpTo(awaitingCommit, replica.HighWatermark);
        CompleteUpTo(awaitingFlush, replica.DurableEnd);
    }

    private void CompleteUpTo(Queue<PublishOperation> waiting, Offset reached)
    {
        while (waiting.TryPeek(out PublishOperation? operation) && operation.WaitsFor <= reached)
        {
            waiting.Dequeue();
            operation.Complete(operation.Receipt with { Replicas = replica.CountHolding(operation.WaitsFor) });
        }
    }

    private void EndLeadership(PartitionView view, string? reason = null)
    {
        notLeaderError = new Error(ErrorCode.NotLeader, reason ?? DescribeLeader(view));
        PublishReceipt unknown = PublishReceipt.Refused(ErrorCode.OutcomeUnknown, notLeaderError.Detail);
        RejectAll(awaitingCommit, unknown);
        RejectAll(awaitingFlush, unknown);
    }

    private string DescribeLeader(PartitionView view)
    {
        string who = view.Leader is { } leader ? $"{leader} leads" : "no node leads";
        return $"{replica.Self} is not the leader of partition {partition}: {who} it as of epoch {view.LeaderEpoch}";
    }

    /// <summary>
    /// Fails pending acks=all publishes if too few replicas are in sync (R10). They are appended and may still commit later. During a
    /// handover, the followers have left for the successor, so the error names it.
    /// </summary>
    private void FailIfTooFewReplicas(TimeSpan now)
    {
        if (replica.Role == ReplicaRole.Leader && awaitingCommit.Count > 0 && DescribeLack(now) is { } reason)
        {
            PublishReceipt unknown =
                notLeaderError.Code == ErrorCode.None
                    ? PublishReceipt.Refused(ErrorCode.NotEnoughReplicasAfterAppend, reason)
                    : PublishReceipt.Refused(ErrorCode.OutcomeUnknown, notLeaderError.Detail);
            abandonedWrites++;
            RejectAll(awaitingCommit, unknown);
        }
    }

    private string? DescribeLack(TimeSpan now) =>
        replica.HasEnoughInSync && !replica.LacksCaughtUp(now)
            ? null
            : $"{replica.InSyncReplicas} replicas of partition {partition} are in "
                + $"sync{(replica.HasEnoughInSync ? " and not all of them are fetching" : "")}, but {replica.View.EffectiveMinInSync} are "
                + "required";

    private static void RejectAll(Queue<PublishOperation> waiting, in PublishReceipt receipt)
    {
        while (waiting.TryDequeue(out PublishOperation? operation))
        {
            operation.Complete(receipt);
        }
    }
}
