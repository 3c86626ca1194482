using GoQueue.Contracts.V1;
using ErrorCode = GoQueue.Core.ErrorCode;

namespace GoQueue.Client.Groups;

/// <summary>
/// This consumer's membership in an exclusive group. It joins, sends heartbeats and releases revoked partitions once their delivered
/// messages are settled. The server computes the assignment.
/// </summary>
internal sealed partial class GroupMembership(GroupContext context)
{
    private const string Service = "/goqueue.v1.Groups/";

    /// <summary>The heartbeat interval until the server specifies one.</summary>
    private static readonly TimeSpan DefaultInterval = TimeSpan.FromSeconds(3);

    private readonly Lock gate = new();
    private readonly Dictionary<PartitionName, HeldPartition> owned = [];
    private readonly HashSet<PartitionName> givenBack = []; // released and not reassigned since
    private readonly CancellationTokenSource stopping = new();
    private readonly List<Task> revocations = [];
    private TaskCompletionSource joined = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private TaskCompletionSource nextHeartbeat = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private Task running = Task.CompletedTask;
    private Task? committing;
    private CancellationTokenSource? pausing;
    private bool isHeartbeatDue;
    private bool isRunning;
    private TimeSpan interval = DefaultInterval;
    private string? member; // null until joined
    private string? joinId; // sent with every join attempt until one gets a response
    private int epoch;
    private long lastHeartbeatAt;

    /// <summary>The assigned partitions, excluding those being revoked.</summary>
    public IReadOnlyList<PartitionName> Assignment
    {
        get
        {
            lock (gate)
            {
                return
                [
                    .. owned
                        .Where(pair => !pair.Value.IsRevoked)
                        .Select(pair => pair.Key)
                        .OrderBy(name => name.Topic, StringComparer.Ordinal)
                        .ThenBy(name => name.Partition),
                ];
            }
        }
    }

    /// <summary>Joins the group unless the membership is already running.</summary>
    public void Start()
    {
        lock (gate)
        {
            if (!isRunning && !stopping.IsCancellationRequested)
            {
                isRunning = true;
                running = Task.Run(RunAsync);
                committing ??= context.Options.AutoCommit ? Task.Run(CommitRegularlyAsync) : null;
            }
        }
    }

    /// <summary>Waits until the consumer has joined, and returns its member ID and epoch.</summary>
    public async Task<(string Member, int Epoch)> JoinedAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            Task membership;
            lock (gate)
            {
                if (member is not null && joined.Task.IsCompleted)
                {
                    return (member, epoch);
                }

                membership = joined.Task;
            }

            await membership.WaitAsync(cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>
    /// Resolves the partition of polled messages. The polled node may learn of an assignment before this member does, so an unknown
    /// partition waits for a heartbeat. If it is still unassigned, its messages are released. Messages that were in flight when their
    /// partition was released do not wait, so other partitions are not blocked.
    /// </summary>
    /// <param name="topicId">The ID of the messages' topic.</param>
    public async ValueTask<HeldPartition> FindAsync(PartitionName name, string topicId, CancellationToken cancellationToken)
    {
        for (int beats = 0; ; beats++)
        {
            Task next;
            lock (gate)
            {
                if (owned.TryGetValue(name, out HeldPartition? partition))
                {
                    if (partition.TopicId is { } known && known != topicId)
                    {
                        partition.Revoke(); // The topic was re-created, so the old progress does not apply.
                        owned[name] = partition = new HeldPartition(name);
                    }

                    partition.TopicId = topicId;
                    return partition;
                }

                if (givenBack.Contains(name))
                {
                    HeldPartition former = new(name) { TopicId = topicId };
                    former.Revoke();
                    return former;
                }

                next = nextHeartbeat.Task;
            }

            if (beats == 2) // the first heartbeat may already have been in flight
            {
                HeldPartition foreign = new(name) { IsForeign = true };
                foreign.Revoke();
                return foreign;
            }

            HeartbeatNow();
            await next.WaitAsync(cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>Triggers an immediate heartbeat.</summary>
    public void HeartbeatNow()
    {
        lock (gate)
        {
            isHeartbeatDue = true;
            pausing?.CancelInBackground();
        }
    }

    /// <summary>Leaves the group. A static member only stops sending heartbeats, so that it can rejoin.</summary>
    public async Task StopAsync()
    {
        await stopping.CancelAsync().ConfigureAwait(false);
        await Task.WhenAll(running, committing ?? Task.CompletedTask).ConfigureAwait(false);
        await Task.WhenAll(revocations).ConfigureAwait(false);
        if (member is null)
        {
            return;
        }

        try
        {
            await CommitDoneAsync(Held()).ConfigureAwait(false);
            if (context.Options.InstanceId is null)
            {
                GroupsLeaveRequest request = new() { Group = context.Options.Group, Member = member };
                await context
                    .Caller.CallAsync(Service + "Leave", request, GroupsLeaveResponse.Parser, isRepeatable: true, CancellationToken.None)
                    .ConfigureAwait(false);
            }
        }
        catch (GoQueueException)
        {
            // The session will time out, and uncommitted messages will be redelivered.
        }
    }

    /// <summary>Never throws.</summary>
    private async Task RunAsync()
    {
        for (int failures = 0; !stopping.IsCancellationRequested; )
        {
            TimeSpan pause;
            try
            {
                pause = await (member is null ? JoinAsync() : HeartbeatAsync()).ConfigureAwait(false);
                failures = 0;
            }
            catch (Exception problem) when (!stopping.IsCancellationRequested)
            {
                pause = Backoff.After(++failures, context.Client);
                if (!await RecoverAsync(problem).ConfigureAwait(false))
                {
                    return;
                }
            }
            catch (Exception)
            {
                return; // ignore errors caused by stopping
            }

            await PauseAsync(pause).ConfigureAwait(false);
        }
    }

    /// <summary>Handles a failed join or heartbeat. Returns false if the error is fatal.</summary>
    private async Task<bool> RecoverAsync(Exception problem)
    {
        GoQueueException? failure = problem as GoQueueException;
        bool isOut = failure?.Code is ErrorCode.UnknownMember or ErrorCode.FencedMember or ErrorCode.UnknownGroup;
        if (member is not null && (isOut || context.Clock.Ticks - lastHeartbeatAt > context.Options.SessionTimeout.Ticks))
        {
            await LoseAsync().ConfigureAwait(false); // the partitions are or will soon be reassigned
        }

        if (failure is not null && (isOut || context.ShouldRetry(failure)))
        {
            context.Log.GroupRetrying(context.Options.Group, failure);
            return true;
        }

        lock (gate)
        {
            isRunning = false; // before the reader fails, because it may read again immediately
        }

        context.Fault(problem);
        return false;
    }

    private async Task<TimeSpan> JoinAsync()
    {
        GroupConsumerOptions options = context.Options;
        GroupsJoinRequest request = new()
        {
            Group = options.Group,
            Topics = { options.Topics },
            Type = Contracts.V1.GroupType.Exclusive,
            SessionTimeoutMs = (int)options.SessionTimeout.TotalMilliseconds,
            Assignor = GroupMapping.ToWire(options.Assignor),
            Start = GroupMapping.ToWire(options.Start),
            Order = GroupMapping.OrderOf(options),
            Client = ClientSoftware.Of(context.Client),
            JoinId = joinId ??= Guid.NewGuid().ToString("N"),
        };
        if (options.InstanceId is { } instance)
        {
            request.InstanceId = instance;
        }

        GroupsJoinResponse response = await context
            .Caller.CallAsync(Service + "Join", request, GroupsJoinResponse.Parser, isRepeatable: true, stopping.Token)
            .ConfigureAwait(false);
        lastHeartbeatAt = context.Clock.Ticks;
        interval = TimeSpan.FromMilliseconds(Math.Max(1, response.HeartbeatMs));
        (member, epoch, joinId) = (response.Member, response.Epoch, null);
        await AdoptAsync(response.Assignment, []).ConfigureAwait(false);
        joined.TrySetResult();
        return TimeSpan.Zero;
    }

    /// <summary>
    /// Sends a long-polling heartbeat, which returns on a change or when the next heartbeat is due. During a revocation it does not
    /// long-poll, because finishing the revocation triggers the next heartbeat. Returns the delay until the next heartbeat.
    /// </summary>
    private async Task<TimeSpan> HeartbeatAsync()
    {
        GroupsHeartbeatRequest request = new()
        {
            Group = context.Options.Group,
            Member = member,
            Epoch = epoch,
            Owned = new OwnedPartitions(),
        };
        using CancellationTokenSource waiting = CancellationTokenSource.CreateLinkedTokenSource(stopping.Token);
        bool mayWait;
        lock (gate)
        {
            // Read this state atomically: a partition released later must trigger another heartbeat and not count as reported by this one.
            request.Owned.Partitions.Add(
                owned.Keys.Select(static name => new AssignedPartition { Topic = name.Topic, Partition = name.Partition })
            );
            mayWait = !owned.Values.Any(static partition => partition.IsRevoked);
            if (mayWait && !isHeartbeatDue)
            {
                pausing = waiting;
                request.WaitMs = (int)Math.Min(interval.TotalMilliseconds, context.Client.RequestTimeout.TotalMilliseconds / 2);
            }

            isHeartbeatDue = false;
        }

        long began = context.Clock.Ticks;
        GroupsHeartbeatResponse response;
        try
        {
            response = await context
                .Caller.CallAsync(Service + "Heartbeat", request, GroupsHeartbeatResponse.Parser, isRepeatable: true, waiting.Token)
                .ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (!stopping.IsCancellationRequested)
        {
            return TimeSpan.Zero; // the long poll was cancelled to send a new heartbeat
        }
        finally
        {
            lock (gate)
            {
                pausing = null;
            }
        }

        lastHeartbeatAt = context.Clock.Ticks;
        lock (gate)
        {
            epoch = response.Epoch;
        }

        bool hasNews = await AdoptAsync(response.Assignment, response.Revoke).ConfigureAwait(false);
        TimeSpan left = interval - TimeSpan.FromTicks(lastHeartbeatAt - began);
        return hasNews || left < TimeSpan.Zero || (mayWait && request.WaitMs == 0) ? TimeSpan.Zero : left;
    }

    private HeldPartition[] Held()
    {
        lock (gate)
        {
            return [.. owned.Values];
        }
    }

    /// <summary>Waits for the next heartbeat. Returns early if one is requested, even if the request came before this call.</summary>
    private async Task PauseAsync(TimeSpan longest)
    {
        using CancellationTokenSource pause = CancellationTokenSource.CreateLinkedTokenSource(stopping.Token);
        lock (gate)
        {
            pausing = pause;
            if (isHeartbeatDue)
            {
                longest = TimeSpan.Zero;
            }
        }

        await Task.Delay(longest, context.Client.Time, pause.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        lock (gate)
        {
            pausing = null;
        }
    }
}
