using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Replication;

namespace GoQueue.Broker.PartitionLoops;

/// <summary>
/// The replica protocol of one partition with its gate, the publishes whose answers wait for it, and what it makes known. Any thread may take a step, so that a follower's
/// report advances the high watermark and answers publishers at once, not after the flush that the turn may be in. No I/O and no clock: a step takes what happened and when,
/// answers who waited for it, and returns what is left to do outside the gate.
/// </summary>
/// <remarks>
/// Roles, the log's end and the promise change in turns only, so a turn may decide by <see cref="Status"/>; the high watermark and the start may rise at any time.
/// </remarks>
internal sealed partial class ReplicaCell
{
    private readonly Lock gate = new();
    private readonly TopicPartition partition;
    private readonly PartitionReplica replica;
    private readonly IEpochHistory epochs;
    private readonly Func<Offset, Offset> stableEnd;
    private readonly Published<ReplicaStatus> published;

    /// <summary>
    /// Ordered batches whose answer waits, in offset order: for the high watermark, and for this replica's own durable end. Two queues, because what
    /// asks for little must not wait behind what waits for slow followers.
    /// </summary>
    private readonly Queue<PublishOperation> awaitingCommit = new();
    private readonly Queue<PublishOperation> awaitingFlush = new();
    private Error whyNotLeading;
    private int cuts;
    private volatile bool isSettled = true;

    /// <param name="epochs">Of this replica's log.</param>
    /// <param name="stableEnd">The last stable offset for a high watermark; any thread.</param>
    public ReplicaCell(TopicPartition partition, PartitionReplica replica, IEpochHistory epochs, Func<Offset, Offset> stableEnd)
    {
        this.stableEnd = stableEnd;
        this.partition = partition;
        this.replica = replica;
        this.epochs = epochs;
        whyNotLeading = new Error(ErrorCode.NotLeader, $"{replica.Self} is not the leader of partition {partition} yet");
        published = new Published<ReplicaStatus>(Describe());
    }

    /// <summary>Any thread, without the gate.</summary>
    public ReplicaStatus Status => published.Read();

    /// <summary>See <see cref="PartitionReplica.IsSettled"/>. Any thread.</summary>
    public bool IsSettled => isSettled;

    public NodeId Self => replica.Self;

    /// <summary>For the simulator, between steps. Nothing of the product asks for it.</summary>
    public PartitionReplica Replica => replica;

    /// <summary>This node leads from now on, or under a new epoch. The log is durable up to its end.</summary>
    public ReplicaEffects Lead(PartitionView view, Offset logEnd, TimeSpan now)
    {
        lock (gate)
        {
            whyNotLeading = default;
            return Settle(replica.BecomeLeader(view, logEnd, logEnd, now));
        }
    }

    /// <summary>Another view under the same leadership of this node.</summary>
    public ReplicaEffects ChangeView(PartitionView view, TimeSpan now)
    {
        lock (gate)
        {
            ReplicaEffects effects = Settle(replica.ViewChanged(view, now));
            GiveUpWithoutReplicas(now);
            return effects;
        }
    }

    /// <summary>Another node leads. What waits may still be committed there: its outcome is unknown.</summary>
    /// <param name="durableEnd">Of the log before anything of it is cut.</param>
    public ReplicaEffects Follow(PartitionView view, Offset durableEnd, TimeSpan now, out FollowerStep step)
    {
        lock (gate)
        {
            bool moved = replica.LogBecameDurable(durableEnd, now);
            AnswerReached();
            EndLeadership(view);
            step = replica.BecomeFollower(view);
            return Settle(moved);
        }
    }

    /// <summary>Neither leads nor follows from now on.</summary>
    /// <param name="why">What those are told who wait; null: who leads now.</param>
    public void Stop(PartitionView view, string? why = null)
    {
        lock (gate)
        {
            EndLeadership(view, why);
            replica.Stop(view);
            Settle(moved: false);
        }
    }

    /// <summary>The log grew; what is new is not durable yet.</summary>
    /// <param name="ordered">Publishes in it that are to be answered, and repeats of older ones. Taken over: the list is empty afterwards.</param>
    public ReplicaEffects Appended(Offset logEnd, List<PublishOperation> ordered, TimeSpan now)
    {
        lock (gate)
        {
            foreach (PublishOperation operation in ordered)
            {
                (operation.Acks == Acks.All ? awaitingCommit : awaitingFlush).Enqueue(operation);
            }

            ordered.Clear();
            replica.LogAppended(logEnd, now);
            return Settle(moved: false);
        }
    }

    /// <summary>The log is held up to there as the topic's flush mode demands.</summary>
    public ReplicaEffects BecameDurable(Offset durableEnd, TimeSpan now)
    {
        lock (gate)
        {
            return Settle(replica.LogBecameDurable(durableEnd, now));
        }
    }

    /// <summary>The promise is durable.</summary>
    public ReplicaEffects Promise(Offset start)
    {
        lock (gate)
        {
            replica.PromiseStart(start);
            ReplicaEffects effects = Settle(moved: false);
            return replica.Role == ReplicaRole.Leader ? effects | ReplicaEffects.HasMoved : effects; // whether or not the start moved: followers are to promise the same
        }
    }

    /// <summary>The log is about to be cut. Readers look again until <see cref="EndCut"/>, and the leader is not asked.</summary>
    public void BeginCut()
    {
        lock (gate)
        {
            cuts++;
            Settle(moved: false);
        }
    }

    /// <param name="end">Of the shorter log; null when it could not be cut.</param>
    public void EndCut(Offset? end)
    {
        lock (gate)
        {
            if (end is { } shorter)
            {
                replica.LogWasCut(shorter);
            }

            cuts++;
            Settle(moved: false);
        }
    }

    /// <summary>Time went by.</summary>
    public ReplicaEffects Tick(TimeSpan now)
    {
        lock (gate)
        {
            if (replica.IsSettled)
            {
                return ReplicaEffects.None;
            }

            ReplicaEffects effects = Settle(replica.Tick(now));
            GiveUpWithoutReplicas(now);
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

    /// <summary>R10: why a publish that asks for all replicas cannot be committed now; null when it can.</summary>
    public string? WhyTooFewReplicas(TimeSpan now)
    {
        lock (gate)
        {
            return DescribeLack(now);
        }
    }

    /// <summary>For metrics.</summary>
    public ReplicaFigures Figures()
    {
        lock (gate)
        {
            bool leads = replica.Role == ReplicaRole.Leader;
            return new ReplicaFigures(leads, leads && replica.IsUnderReplicated, leads && !replica.HasEnoughInSync, leads ? replica.InSyncReplicas : 0, leads ? replica.LargestLag() : 0);
        }
    }

    /// <summary>The end of every step: makes known what it changed, and answers who waited for it.</summary>
    private ReplicaEffects Settle(bool moved)
    {
        published.Write(Describe());
        isSettled = replica.IsSettled;
        AnswerReached();
        return (moved ? ReplicaEffects.HasMoved : ReplicaEffects.None) | (replica.HasProposal ? ReplicaEffects.HasProposal : ReplicaEffects.None);
    }

    private ReplicaStatus Describe() => new()
    {
        Role = replica.Role,
        View = replica.View,
        WhyNotLeading = whyNotLeading,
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
        Cuts = cuts,
    };

    private void AnswerReached()
    {
        Answer(awaitingCommit, replica.HighWatermark);
        Answer(awaitingFlush, replica.DurableEnd);
    }

    private void Answer(Queue<PublishOperation> waiting, Offset reached)
    {
        while (waiting.TryPeek(out PublishOperation? operation) && operation.WaitsFor <= reached)
        {
            waiting.Dequeue();
            operation.Complete(operation.Receipt with { Replicas = replica.CountHolding(operation.WaitsFor) });
        }
    }

    private void EndLeadership(PartitionView view, string? why = null)
    {
        string who = view.Leader is { } leader ? $"{leader} leads" : "no node leads";
        whyNotLeading = new Error(ErrorCode.NotLeader, why ?? $"{replica.Self} is not the leader of partition {partition}: {who} it as of epoch {view.LeaderEpoch}");
        PublishReceipt unknown = PublishReceipt.Refused(ErrorCode.OutcomeUnknown, whyNotLeading.Detail);
        Refuse(awaitingCommit, unknown);
        Refuse(awaitingFlush, unknown);
    }

    /// <summary>R10: written, and perhaps committed later; nobody can say when.</summary>
    private void GiveUpWithoutReplicas(TimeSpan now)
    {
        if (replica.Role == ReplicaRole.Leader && awaitingCommit.Count > 0 && DescribeLack(now) is { } why)
        {
            Refuse(awaitingCommit, PublishReceipt.Refused(ErrorCode.NotEnoughReplicasAfterAppend, why));
        }
    }

    private string? DescribeLack(TimeSpan now) => replica.HasEnoughInSync && !replica.LacksCaughtUp(now)
        ? null
        : $"{replica.InSyncReplicas} replicas of partition {partition} are in "
            + $"sync{(replica.HasEnoughInSync ? " and not all of them are fetching" : "")}, but {replica.View.EffectiveMinInSync} are "
            + "required";

    private static void Refuse(Queue<PublishOperation> waiting, in PublishReceipt receipt)
    {
        while (waiting.TryDequeue(out PublishOperation? operation))
        {
            operation.Complete(receipt);
        }
    }
}
