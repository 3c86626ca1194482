using GoQueue.Contracts.V1;
using ErrorCode = GoQueue.Core.ErrorCode;

namespace GoQueue.Client.Groups;

/// <summary>
/// This consumer as a member of an exclusive group: joins, gives signs of life, and gives partitions back when they are to go elsewhere, after what was handed out of them is
/// settled. The server decides who reads what.
/// </summary>
internal sealed partial class GroupMembership(GroupContext context)
{
    private const string Service = "/goqueue.v1.Groups/";

    /// <summary>Until the server says how often.</summary>
    private static readonly TimeSpan UsualInterval = TimeSpan.FromSeconds(3);

    private readonly Lock gate = new();
    private readonly Dictionary<PartitionName, HeldPartition> owned = [];
    private readonly HashSet<PartitionName> givenBack = []; // and not ours again
    private readonly CancellationTokenSource stopping = new();
    private readonly List<Task> revocations = [];
    private TaskCompletionSource joined = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private TaskCompletionSource heard = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private Task running = Task.CompletedTask;
    private CancellationTokenSource? pausing;
    private bool isHeartbeatDue;
    private TimeSpan interval = UsualInterval;
    private string? member; // null: to join
    private string? joinId; // said with every attempt until one is answered
    private int epoch;
    private long heardAt;

    /// <summary>What is read here now.</summary>
    public IReadOnlyList<PartitionName> Assignment
    {
        get
        {
            lock (gate)
            {
                return [.. owned.Where(pair => !pair.Value.IsRevoked).Select(pair => pair.Key).OrderBy(name => name.Topic, StringComparer.Ordinal).ThenBy(name => name.Partition)];
            }
        }
    }

    /// <summary>Joins, unless that is done or under way.</summary>
    public void Start()
    {
        lock (gate)
        {
            if (running.IsCompleted && !stopping.IsCancellationRequested)
            {
                running = context.Options.AutoCommit ? Task.WhenAll(Task.Run(RunAsync), Task.Run(CommitRegularlyAsync)) : Task.Run(RunAsync);
            }
        }
    }

    /// <summary>Who this is, once it has joined.</summary>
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
    /// The partition that messages came from. The node that was polled may know of an assignment before this member does, so the next sign of life is waited for; a partition that
    /// it does not bring is not ours, and its messages are given back. So are, without waiting, those that were on their way when their partition was: others are read on meanwhile.
    /// </summary>
    /// <param name="topicId">Of the topic that they came from.</param>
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
                        partition.Revoke(); // the topic was deleted and made again: what is done of the former one says nothing of this one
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

                next = heard.Task;
            }

            if (beats == 2) // the first may have been on its way
            {
                HeldPartition foreign = new(name) { IsForeign = true };
                foreign.Revoke();
                return foreign;
            }

            HeartbeatNow();
            await next.WaitAsync(cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>The next sign of life is due now.</summary>
    public void HeartbeatNow()
    {
        lock (gate)
        {
            isHeartbeatDue = true;
            _ = pausing?.CancelAsync();
        }
    }

    /// <summary>Leaves the group. A member with an instance id only falls silent: it may return.</summary>
    public async Task StopAsync()
    {
        await stopping.CancelAsync().ConfigureAwait(false);
        await running.ConfigureAwait(false);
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
                await context.Caller.CallAsync(Service + "Leave", request, GroupsLeaveResponse.Parser, isRepeatable: true, CancellationToken.None).ConfigureAwait(false);
            }
        }
        catch (GoQueueException)
        {
            // The server notices the silence; what was not committed is delivered again.
        }
    }

    /// <summary>Never throws.</summary>
    private async Task RunAsync()
    {
        for (int failures = 0; !stopping.IsCancellationRequested;)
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
                return; // stopped, whatever that made of the call
            }

            await PauseAsync(pause).ConfigureAwait(false);
        }
    }

    /// <summary>False when this member cannot go on.</summary>
    private async Task<bool> RecoverAsync(Exception problem)
    {
        GoQueueException? failure = problem as GoQueueException;
        bool isOut = failure?.Code is ErrorCode.UnknownMember or ErrorCode.FencedMember or ErrorCode.UnknownGroup;
        if (member is not null && (isOut || context.Clock.Ticks - heardAt > context.Options.SessionTimeout.Ticks))
        {
            await LoseAsync().ConfigureAwait(false); // others have the partitions by now, or will have them any moment
        }

        if (isOut || failure?.IsRetriable == true)
        {
            return true;
        }

        context.Fault(failure ?? problem);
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

        GroupsJoinResponse answer = await context.Caller.CallAsync(Service + "Join", request, GroupsJoinResponse.Parser, isRepeatable: true, stopping.Token).ConfigureAwait(false);
        heardAt = context.Clock.Ticks;
        interval = TimeSpan.FromMilliseconds(Math.Max(1, answer.HeartbeatMs));
        (member, epoch, joinId) = (answer.Member, answer.Epoch, null);
        await AdoptAsync(answer.Assignment, []).ConfigureAwait(false);
        joined.TrySetResult();
        return TimeSpan.Zero;
    }

    /// <summary>
    /// Gives a sign of life, which the server answers when it has news or when the next one is due. While a partition is being given up there is nothing to wait for: the next
    /// one follows when that is done. Answers how long the next has time.
    /// </summary>
    private async Task<TimeSpan> HeartbeatAsync()
    {
        GroupsHeartbeatRequest request = new() { Group = context.Options.Group, Member = member, Epoch = epoch, Owned = new OwnedPartitions() };
        using CancellationTokenSource waiting = CancellationTokenSource.CreateLinkedTokenSource(stopping.Token);
        bool mayWait;
        lock (gate)
        {
            // In one look: what is given up after it hurries the next sign of life, and must not be taken for said in this one.
            request.Owned.Partitions.Add(owned.Keys.Select(static name => new AssignedPartition { Topic = name.Topic, Partition = name.Partition }));
            mayWait = !owned.Values.Any(static partition => partition.IsRevoked);
            if (mayWait && !isHeartbeatDue)
            {
                pausing = waiting;
                request.WaitMs = (int)Math.Min(interval.TotalMilliseconds, context.Client.RequestTimeout.TotalMilliseconds / 2);
            }

            isHeartbeatDue = false;
        }

        long began = context.Clock.Ticks;
        GroupsHeartbeatResponse answer;
        try
        {
            answer = await context.Caller.CallAsync(Service + "Heartbeat", request, GroupsHeartbeatResponse.Parser, isRepeatable: true, waiting.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (!stopping.IsCancellationRequested)
        {
            return TimeSpan.Zero; // there is something to say before the server has news
        }
        finally
        {
            lock (gate)
            {
                pausing = null;
            }
        }

        heardAt = context.Clock.Ticks;
        lock (gate)
        {
            epoch = answer.Epoch;
        }

        bool hasNews = await AdoptAsync(answer.Assignment, answer.Revoke).ConfigureAwait(false);
        TimeSpan left = interval - TimeSpan.FromTicks(heardAt - began);
        return hasNews || left < TimeSpan.Zero || (mayWait && request.WaitMs == 0) ? TimeSpan.Zero : left;
    }

    private HeldPartition[] Held()
    {
        lock (gate)
        {
            return [.. owned.Values];
        }
    }

    /// <summary>Ends early when hurried, also before it began.</summary>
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
