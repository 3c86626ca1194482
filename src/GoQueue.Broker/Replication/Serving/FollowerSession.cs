using GoQueue.Broker.PartitionLoops;
using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Replication;
using GoQueue.Replication.Wire;
using GoQueue.Storage;

namespace GoQueue.Broker.Replication.Serving;

/// <summary>
/// The leader's side of a follower's fetch session: its partitions, pending response entries and parked request. Requests are processed
/// sequentially (<see cref="Take"/>); partition events arrive on any thread.
/// </summary>
/// <remarks>
/// The thread that raises an event completes the parked request inline, to avoid a thread switch on the path of every acknowledgement.
/// </remarks>
internal sealed partial class FollowerSession : IDisposable
{
    /// <summary>The reduced response size for a follower that cannot append, enough to detect its recovery.</summary>
    private const int StuckBytes = 64 << 10;

    private readonly NodeId follower;
    private readonly ReplicationOptions options;
    private readonly BrokerEnvironment environment;
    private readonly PartitionTable table;
    private readonly ReassignmentThrottle throttle;
    private readonly Lock gate = new();
    private readonly Dictionary<TopicPartition, SessionPartition> partitions = [];
    private readonly Queue<SessionPartition> ready = new();
    private readonly List<SessionPartition> markUpdates = [];
    private readonly List<PartitionFetched> pendingEntries = []; // divergences and errors
    private readonly List<SessionPartition> held = [];
    private readonly ITimer heldTimer;
    private readonly ITimer markUpdateTimer;
    private readonly ITimer waitTimer;

    // The parked request, which a newer one replaces. Complete it only outside the lock, because its continuation runs inline.
    private TaskCompletionSource? waiting;
    private int nextSequence;
    private bool isTimed;
    private bool isClosed;

    public FollowerSession(
        long id,
        NodeId follower,
        Guid incarnation,
        ReplicationOptions options,
        BrokerEnvironment environment,
        PartitionTable table,
        ReassignmentThrottle throttle
    )
    {
        Id = id;
        this.follower = follower;
        Incarnation = incarnation;
        this.options = options;
        this.environment = environment;
        this.table = table;
        this.throttle = throttle;
        heldTimer = environment.Time.CreateTimer(_ => ReleaseHeld(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        markUpdateTimer = environment.Time.CreateTimer(
            _ => EndWait(ofNews: true),
            null,
            Timeout.InfiniteTimeSpan,
            Timeout.InfiniteTimeSpan
        );
        waitTimer = environment.Time.CreateTimer(_ => EndWait(ofNews: false), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    public long Id { get; }

    public Guid Incarnation { get; }

    /// <summary>Whether consumers may read from the follower, which then needs each high watermark soon.</summary>
    public required bool MayServeReads { get; init; }

    /// <summary>Applies a request to the session. Returns false on a sequence gap. Calls must be sequential.</summary>
    public bool Take(ReplicaFetchRequest request)
    {
        if (request.Sequence != nextSequence)
        {
            return false;
        }

        nextSequence++;
        foreach (TopicPartition gone in request.Forgotten)
        {
            Forget(gone, request.BrokerEpoch);
        }

        foreach (PartitionPosition position in request.Positions)
        {
            Arm(position, request.BrokerEpoch);
        }

        return true;
    }

    /// <summary>
    /// Responds to the request last passed to <see cref="Take"/>, as soon as there is something to send or its wait expires.
    /// </summary>
    public async ValueTask<PeerReply> RespondAsync(ReplicaFetchRequest request)
    {
        await Park(request.MaxWaitMillis);
        return await BuildAsync(request);
    }

    public void Appended(SessionPartition partition)
    {
        if (!partition.IsArmed)
        {
            return; // a concurrent Arm checks the log end itself
        }

        TaskCompletionSource? woken;
        lock (gate)
        {
            woken = MarkReady(partition);
        }

        woken?.SetResult();
    }

    public void HighWatermarkMoved(SessionPartition partition)
    {
        lock (gate)
        {
            if (isClosed)
            {
                return;
            }

            if (!partition.HasMarkUpdate)
            {
                partition.HasMarkUpdate = true;
                markUpdates.Add(partition);
            }

            if (waiting is not null && !isTimed && IsUrgent(partition))
            {
                isTimed = true;
                markUpdateTimer.Change(options.HighWatermarkDelay, Timeout.InfiniteTimeSpan);
            }
        }
    }

    public void LeadershipEnded(SessionPartition partition)
    {
        TaskCompletionSource? woken = null;
        lock (gate)
        {
            if (partition.IsArmed && !isClosed)
            {
                woken = QueueEntry(
                    partition,
                    new PartitionFetchResponse(
                        partition.Position.LeaderEpoch,
                        partition.Position.Round,
                        ErrorCode.NotLeader,
                        EpochEnd.Undefined,
                        Offset.Zero,
                        Offset.Zero
                    )
                );
            }
        }

        woken?.SetResult();
    }

    /// <summary>Ends the session, completes any parked request and stops watching the partitions.</summary>
    public void Dispose()
    {
        List<SessionPartition> all;
        TaskCompletionSource? woken;
        lock (gate)
        {
            isClosed = true;
            all = [.. partitions.Values];
            partitions.Clear();
            ready.Clear();
            markUpdates.Clear();
            held.Clear();
            woken = TakeWaiting();
        }

        markUpdateTimer.Dispose();
        heldTimer.Dispose();
        waitTimer.Dispose();
        woken?.SetResult();
        all.ForEach(partition => partition.Loop.Listeners.Unwatch(partition));
    }

    private void Forget(TopicPartition gone, BrokerEpoch brokerEpoch)
    {
        SessionPartition? left;
        lock (gate)
        {
            if (partitions.Remove(gone, out left))
            {
                left.IsArmed = false;
            }
        }

        if (left is not null)
        {
            // Its last position could readmit the follower to the ISR, although its log may have failed.
            left.Loop.Listeners.Unwatch(left);
            left.Loop.Fetched(follower, brokerEpoch, left.Position with { IsDamaged = true });
        }
    }

    private void Arm(in PartitionPosition asked, BrokerEpoch brokerEpoch)
    {
        FetchPosition position = asked.Position;
        if (!table.TryGet(asked.Partition, out PartitionLoop? loop, out Error error))
        {
            lock (gate)
            {
                ErrorCode code = error.Code == ErrorCode.NotLeader ? ErrorCode.UnknownLeaderEpoch : error.Code;
                pendingEntries.Add(
                    new PartitionFetched(
                        asked.Partition,
                        new PartitionFetchResponse(
                            position.LeaderEpoch,
                            position.Round,
                            code,
                            EpochEnd.Undefined,
                            Offset.Zero,
                            Offset.Zero
                        ),
                        0
                    )
                );
            }

            return;
        }

        SessionPartition partition = Find(asked.Partition, loop);
        FetchVerdict verdict = loop.Fetched(follower, brokerEpoch, position);
        LeaderMarks marks = loop.Marks;
        TaskCompletionSource? woken = null;
        lock (gate)
        {
            if (partition.IsArmed || partition.Position.LeaderEpoch != position.LeaderEpoch)
            {
                partition.Sent = LeaderMarks.None; // the follower may have ignored updates from an older round
            }

            partition.Position = position;
            partition.IsArmed = verdict.IsServed;
            // An appender moves the log end and then reads IsArmed. This code does the reverse, so one of them sees the other.
            Interlocked.MemoryBarrier();
            if (!verdict.IsServed)
            {
                woken = QueueEntry(partition, ResponseFor(position, marks) with { Error = verdict.Error, Diverging = verdict.Diverging });
            }
            else if (loop.Status.LeadingEpoch != position.LeaderEpoch)
            {
                // The leadership ended before the partition was armed. This fetch may itself have completed a planned handover.
                woken = QueueEntry(
                    partition,
                    ResponseFor(position, marks) with
                    {
                        Error = ErrorCode.NotLeader,
                        HighWatermark = Offset.Zero,
                    }
                );
            }
            else if (position.FetchOffset < loop.Status.LogEnd)
            {
                woken = MarkReady(partition);
            }
            else if (marks.IsAheadOf(partition.Sent) && !partition.HasMarkUpdate)
            {
                partition.HasMarkUpdate = true;
                markUpdates.Add(partition);
            }
        }

        woken?.SetResult();
    }

    private SessionPartition Find(TopicPartition id, PartitionLoop loop)
    {
        SessionPartition? known;
        SessionPartition added = new(this, loop);
        lock (gate)
        {
            if (partitions.TryGetValue(id, out known) && known.Loop == loop)
            {
                return known;
            }

            partitions[id] = added;
        }

        known?.Loop.Listeners.Unwatch(known);
        loop.Listeners.Watch(added);
        return added;
    }

    private static PartitionFetchResponse ResponseFor(in FetchPosition position, in LeaderMarks marks) =>
        new(position.LeaderEpoch, position.Round, ErrorCode.None, EpochEnd.Undefined, marks.HighWatermark, marks.FirstKept)
        {
            PromisedStart = marks.PromisedStart,
            LogStart = marks.LogStart,
        };

    /// <summary>Queues a response entry. Call with <c>gate</c> held, and complete the returned source after releasing it.</summary>
    private TaskCompletionSource? QueueEntry(SessionPartition partition, in PartitionFetchResponse response)
    {
        partition.IsArmed = false;
        pendingEntries.Add(new PartitionFetched(partition.Loop.Partition, response, 0));
        return TakeWaiting();
    }

    /// <summary>
    /// Queues a partition that has data. Call with <c>gate</c> held, and complete the returned source after releasing it.
    /// </summary>
    private TaskCompletionSource? MarkReady(SessionPartition partition)
    {
        if (partition.IsArmed && !partition.IsReady && !partition.IsHeld && !isClosed)
        {
            partition.IsReady = true;
            ready.Enqueue(partition);
        }

        return ready.Count > 0 ? TakeWaiting() : null;
    }

    /// <summary>Holds back data for a replica being added while the throttle is exhausted. Returns false if it can be sent now.</summary>
    private bool MustHold(SessionPartition partition)
    {
        TimeSpan wait = partition.Loop.Status.View.IsBeingAdded(follower) ? throttle.WaitOut() : TimeSpan.Zero;
        if (wait == TimeSpan.Zero)
        {
            return false;
        }

        lock (gate)
        {
            partition.IsArmed = true;
            partition.IsHeld = true;
            held.Add(partition);
            if (held.Count == 1 && !isClosed)
            {
                heldTimer.Change(wait, Timeout.InfiniteTimeSpan);
            }
        }

        return true;
    }

    private void ReleaseHeld()
    {
        TaskCompletionSource? woken = null;
        lock (gate)
        {
            foreach (SessionPartition partition in held)
            {
                partition.IsHeld = false;
                woken = MarkReady(partition) ?? woken;
            }

            held.Clear();
        }

        woken?.SetResult();
    }

    /// <summary>
    /// Whether an update is worth its own response. Otherwise it goes with the next data, or when the fetch's wait time ends. The caller
    /// holds <c>gate</c>.
    /// </summary>
    private bool IsUrgent(SessionPartition partition) => MayServeReads || partition.Loop.Marks.StartIsAheadOf(partition.Sent);

    private bool HasUrgentUpdate()
    {
        foreach (SessionPartition partition in markUpdates)
        {
            if (IsUrgent(partition))
            {
                return true;
            }
        }

        return false;
    }

    private TaskCompletionSource? TakeWaiting()
    {
        TaskCompletionSource? woken = waiting;
        waiting = null;
        return woken;
    }

    /// <summary>Completes the parked request when a timer expires.</summary>
    private void EndWait(bool ofNews)
    {
        TaskCompletionSource? woken;
        lock (gate)
        {
            isTimed &= !ofNews;
            woken = !ofNews || markUpdates.Count > 0 ? TakeWaiting() : null;
        }

        woken?.SetResult();
    }

    /// <summary>Parks a request, or returns a completed task if it can respond now. Completes any previously parked request.</summary>
    private Task Park(int maxWaitMillis)
    {
        TaskCompletionSource? before;
        TaskCompletionSource? parked = null;
        lock (gate)
        {
            before = TakeWaiting();
            if (maxWaitMillis > 0 && !isClosed && ready.Count == 0 && pendingEntries.Count == 0)
            {
                waiting = parked = new TaskCompletionSource(); // continues inline; see the class remarks
                waitTimer.Change(TimeSpan.FromMilliseconds(maxWaitMillis), Timeout.InfiniteTimeSpan);
                if (!isTimed && HasUrgentUpdate())
                {
                    isTimed = true;
                    markUpdateTimer.Change(options.HighWatermarkDelay, Timeout.InfiniteTimeSpan);
                }
            }
        }

        before?.SetResult();
        return parked?.Task ?? Task.CompletedTask;
    }
}
