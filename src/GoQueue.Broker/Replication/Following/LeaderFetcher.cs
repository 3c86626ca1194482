using GoQueue.Broker.PartitionLoops;
using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Core.Scheduling;
using GoQueue.Replication;
using GoQueue.Replication.Wire;

namespace GoQueue.Broker.Replication.Following;

/// <summary>
/// This node's fetch session with one leader. Each partition cycles independently: send position, receive data, append, flush. A request
/// carries all positions that are ready. At most two requests are in flight: one long-polls and one reports positions.
/// </summary>
/// <remarks>
/// The thread that changes state also sends any due request (<see cref="Pump"/>). The follower's fsync is on the critical path of every
/// acknowledgement, and a thread switch would cost more than the request.
/// <code>
/// session   meaning                                       transition
/// none      the next request lists every partition and    response -> open; failure -> none, after a backoff
///           is the only one in flight
/// open      requests list only changes                    rejection or failure -> none
/// </code>
/// </remarks>
internal sealed partial class LeaderFetcher
{
    private const int MaxInFlight = 2;
    private const int SmallResponseBytes = 16 << 10;

    private readonly NodeId leader;
    private readonly ReplicationOptions options;
    private readonly BrokerEnvironment environment;
    private readonly IPeerTransport peers;
    private readonly ReassignmentThrottle throttle;
    private readonly Lock gate = new();
    private readonly SortedDictionary<TopicPartition, FollowedPartition> partitions = [];
    private readonly List<TopicPartition> forgotten = [];
    private readonly List<Exchange> inFlight = []; // of this session, in the order sent
    private readonly List<Task> exchanges = [];
    private readonly ITimer retryTimer;
    private readonly ITimer pauseTimer;
    private readonly CancellationTokenSource stopping = new();
    private readonly CancellationToken stopped;
    private List<FollowedPartition> dirty = [];
    private List<FollowedPartition> retrying = [];
    private long session;
    private int sequence;
    private bool wasWriteQuick;
    private bool isPaused;
    private bool isStopped;
    private bool isRetryScheduled;
    private bool isPumping;
    private bool mustPumpAgain;

    public LeaderFetcher(
        NodeId leader,
        ReplicationOptions options,
        BrokerEnvironment environment,
        IPeerTransport peers,
        ReassignmentThrottle throttle
    )
    {
        this.throttle = throttle;
        this.leader = leader;
        this.options = options;
        this.environment = environment;
        this.peers = peers;
        stopped = stopping.Token;
        retryTimer = environment.Time.CreateTimer(_ => Retry(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        pauseTimer = environment.Time.CreateTimer(_ => RetryNow(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    private TimeSpan Now => environment.Time.GetElapsedTime(0);

    /// <summary>Starts or restarts fetching a partition by sending its position.</summary>
    public void Follow(PartitionLoop loop)
    {
        lock (gate)
        {
            if (!partitions.TryGetValue(loop.Partition, out FollowedPartition? followed) || followed.Loop != loop)
            {
                followed = new FollowedPartition(loop);
                partitions[loop.Partition] = followed;
            }

            MarkDirty(followed);
        }

        Pump();
    }

    public void Unfollow(PartitionLoop loop)
    {
        lock (gate)
        {
            if (partitions.TryGetValue(loop.Partition, out FollowedPartition? followed) && followed.Loop == loop)
            {
                partitions.Remove(loop.Partition);
                forgotten.Add(loop.Partition);
            }
        }

        Pump();
    }

    /// <inheritdoc cref="FollowedPartition.IsBlocked"/>
    public bool IsBlocked(TopicPartition partition)
    {
        lock (gate)
        {
            return partitions.GetValueOrDefault(partition) is { IsBlocked: true };
        }
    }

    /// <summary>Sends the partition's new position to the leader.</summary>
    public void Positioned(PartitionLoop loop)
    {
        lock (gate)
        {
            if (partitions.TryGetValue(loop.Partition, out FollowedPartition? followed) && followed.Loop == loop)
            {
                wasWriteQuick = followed.FedAt is { } fedAt ? Now - fedAt <= options.QuickWrite : wasWriteQuick;
                followed.FedAt = null;
                MarkDirty(followed);
            }
        }

        Pump();
    }

    /// <summary>Retries the partition after a backoff.</summary>
    public void RetryLater(PartitionLoop loop)
    {
        lock (gate)
        {
            if (partitions.TryGetValue(loop.Partition, out FollowedPartition? followed) && followed.Loop == loop)
            {
                retrying.Add(followed);
                RetryWithin(options.RetryBackoff);
            }
        }
    }

    /// <summary>
    /// Ends the backoff and sends due requests. Called on every tick, when the backoff expires, and after a link or registration change.
    /// </summary>
    public void RetryNow()
    {
        ProbeIfLate();
        lock (gate)
        {
            isPaused = false;
        }

        Pump();
    }

    /// <summary>Stops fetching and waits for in-flight requests.</summary>
    public async Task StopAsync()
    {
        Task[] last;
        lock (gate)
        {
            isStopped = true;
        }

        stopping.Cancel();
        lock (gate)
        {
            last = [.. exchanges];
        }

        await TaskWaiting.AllAsync(last);
        await retryTimer.DisposeAsync();
        await pauseTimer.DisposeAsync();
        stopping.Dispose();
    }

    private void MarkDirty(FollowedPartition followed)
    {
        if (!followed.IsDirty)
        {
            followed.IsDirty = true;
            dirty.Add(followed);
        }
    }

    /// <summary>Arms the retry timer unless it is already armed. The caller holds <c>gate</c>.</summary>
    private void RetryWithin(TimeSpan pause)
    {
        if (!isRetryScheduled)
        {
            isRetryScheduled = true;
            retryTimer.Change(pause, Timeout.InfiniteTimeSpan);
        }
    }

    private void Retry()
    {
        lock (gate)
        {
            isRetryScheduled = false;
            List<FollowedPartition> due = retrying;
            retrying = [];
            foreach (FollowedPartition followed in due)
            {
                if (partitions.TryGetValue(followed.Loop.Partition, out FollowedPartition? current) && ReferenceEquals(current, followed))
                {
                    MarkDirty(followed);
                }
            }
        }

        Pump();
    }

    /// <summary>
    /// Sends due requests, up to the in-flight limit. Only one thread sends at a time, which keeps requests in order; concurrent callers
    /// leave their work to it. Call without holding <c>gate</c>.
    /// </summary>
    private void Pump()
    {
        lock (gate)
        {
            if (isPumping)
            {
                mustPumpAgain = true;
                return;
            }

            isPumping = true;
        }

        while (true)
        {
            while (Draft() is { } request)
            {
                Begin(request);
            }

            lock (gate)
            {
                if (!mustPumpAgain)
                {
                    isPumping = false;
                    return;
                }

                mustPumpAgain = false;
            }
        }
    }

    /// <summary>Builds the next request if a position has changed or no request is in flight.</summary>
    private (ReplicaFetchRequest Request, Exchange Exchange)? Draft()
    {
        BrokerEpoch brokerEpoch = environment.Registration.Value;
        List<FollowedPartition> named;
        List<TopicPartition> gone;
        (long Session, int Sequence) of;
        Exchange exchange = new(Now);
        lock (gate)
        {
            bool isNew = session == 0;
            bool isDue =
                (partitions.Count > 0 || (!isNew && forgotten.Count > 0))
                && (inFlight.Count == 0 || (!isNew && inFlight.Count < MaxInFlight && (dirty.Count > 0 || forgotten.Count > 0)));
            if (!isDue || isPaused || isStopped || brokerEpoch.IsNone)
            {
                return null;
            }

            if (isNew)
            {
                sequence = 0;
                named = [.. partitions.Values.Take(ReplicaFetchCodec.MaxEntries)];
                gone = [];
            }
            else
            {
                named = dirty;
                gone = [.. forgotten];
            }

            dirty = [];
            forgotten.Clear();
            named.ForEach(followed => followed.IsDirty = false);
            Postpone(named);
            of = (session, sequence++);
            inFlight.Add(exchange);
        }

        List<PartitionPosition> positions = new(named.Count);
        foreach (FollowedPartition followed in named)
        {
            if (followed.Loop.NextFetch(leader) is { } position)
            {
                followed.Loop.Handover.FetchSent();
                positions.Add(new PartitionPosition(followed.Loop.Partition, position));
            }
        }

        // Use the session for which the positions were chosen, even if it has ended. In another session the list would be incomplete.
        return (
            new ReplicaFetchRequest(
                of.Session,
                of.Sequence,
                brokerEpoch,
                (int)options.FetchMaxWait.TotalMilliseconds,
                options.FetchMaxBytes,
                positions,
                gone
            )
            {
                TakesOffers = true,
            },
            exchange
        );
    }

    /// <summary>Defers replicas being added while the reassignment throttle is exhausted. The caller holds <c>gate</c>.</summary>
    private void Postpone(List<FollowedPartition> named)
    {
        TimeSpan wait = throttle.WaitIn();
        if (wait == TimeSpan.Zero)
        {
            return;
        }

        int before = retrying.Count;
        retrying.AddRange(named.Where(followed => followed.Loop.Synchronized.IsBeingAdded));
        if (retrying.Count > before)
        {
            named.RemoveAll(followed => followed.Loop.Synchronized.IsBeingAdded);
            RetryWithin(wait < options.RetryBackoff ? wait : options.RetryBackoff);
        }
    }

    private void Begin((ReplicaFetchRequest Request, Exchange Exchange) drafted) =>
        Remember(ExchangeAsync(drafted.Request, drafted.Exchange));

    private void Remember(Task exchange)
    {
        lock (gate)
        {
            exchanges.RemoveAll(static task => task.IsCompleted);
            exchanges.Add(exchange);
        }
    }

    /// <summary>An in-flight request and its send time.</summary>
    private sealed class Exchange(TimeSpan sentAt)
    {
        public TimeSpan SentAt => sentAt;
    }
}
