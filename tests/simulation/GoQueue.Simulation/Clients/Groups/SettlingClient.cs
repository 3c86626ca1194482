using GoQueue.Broker.Groups;
using GoQueue.Broker.Topics;
using GoQueue.Core;
using GoQueue.Core.Scheduling;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Topics;
using GoQueue.Simulation.World;

namespace GoQueue.Simulation.Clients.Groups;

/// <summary>
/// Ends leases in every way, while an operator acts on the same jobs. The history has no operations for most of these, so this client
/// checks Q1, Q2 and Q5 itself.
/// </summary>
internal sealed class SettlingClient(ClientWorld world, int number, bool isSqs) : QueueClient(world, number, "settling")
{
    private static readonly TimeSpan Lease = TimeSpan.FromMilliseconds(400);

    private readonly string topic = $"settling-{number}";
    private readonly List<(Offset Offset, long Value)> stored = [];
    private readonly HashSet<long> mayBeDone = [];
    private readonly Dictionary<long, long> endedAt = [];
    private readonly HashSet<long> mustBeDead = [];
    private TopicPartition partition;

    /// <summary>The number of successful requests of each kind.</summary>
    public SortedDictionary<string, int> Counts { get; } = new(StringComparer.Ordinal);

    private string Group => isSqs ? QueueSettings.GroupOf(topic) : topic;

    public override string ToString() => $"{topic}: {LastError}";

    protected override async Task WorkAsync()
    {
        TopicImage created = await CreateAsync(new CreateTopic(topic, 1, new() { SegmentBytes = 1 << 20, ReplicationFactor = 3 }));
        partition = new TopicPartition(created.Id, new PartitionIndex(0));
        World.History.CreatedQueue(created, [], hasOrderedKeys: false, null);
        GroupSettings settings = new()
        {
            Topics = [topic],
            DurableLeases = isSqs || Random.Coin(),
            MaxAttempts = 3,
            DeadLetterTopic = DeadLetterTopic.Of(topic),
            RetryScheduleMillis = [600],
            Queue = isSqs ? new QueueSettings(0, "{}") : null,
        };
        DeclareGroupRequest declaration = new(Group, DeclareMode.CreateOrUpdate, _ => settings)
        {
            Order = Random.Below(3) == 0 ? GroupOrder.Key : GroupOrder.None,
        };
        await RetryAsync(api => api.GroupAdmin.DeclareAsync(declaration, CancellationToken.None));
        await TaskWaiting.AllAsync([ProduceAsync(), OperateAsync(), ConsumeAsync(), ConsumeAsync()]);
        while (await RetryAsync(api => api.Groups.DescribeAsync(Group, topic, default)) is not [{ Lag: 0, Error.Code: ErrorCode.None }])
        {
            await ProcessAsync();
        }

        List<long>? dead;
        while ((dead = await DeadLetterReader.ReadAsync(World, this, topic, AnyHost, static _ => { })) is null)
        {
            await PauseAsync(100);
        }

        long[] lost = [.. stored.Select(static one => one.Value).Except(mayBeDone).Union(mustBeDead).Except(dead)];
        SimulationFailure.Unless(lost.Length == 0, "Q1", $"{topic} has lost {string.Join(' ', lost)}");
        SimulationFailure.Unless(dead.Distinct().Count() == dead.Count, "Q5", $"{topic} has dead-lettered a message twice");
    }

    private async Task ProduceAsync()
    {
        for (long counter = 0; !World.IsStopping; counter++)
        {
            if (await PublishAsync(partition, counter) is { IsOk: true } published)
            {
                stored.Add((published.Value, MessageValue.Of(Number, counter)));
            }

            await PauseAsync(200);
        }
    }

    private async Task OperateAsync()
    {
        while (!World.IsStopping)
        {
            await PauseAsync(400);
            if (stored.Count > 0)
            {
                (Offset offset, long value) = stored[^(1 + Random.Below(Math.Min(6, stored.Count)))];
                await ActAsync(offset, value);
            }
        }
    }

    private async Task ActAsync(Offset offset, long value)
    {
        JobAction action = ((JobAction[])[JobAction.Retry, JobAction.Retry, JobAction.DeadLetter, JobAction.Cancel])[Random.Below(4)];
        mayBeDone.UnionWith(action == JobAction.Cancel ? [value] : []);
        JobActionRequest request = new(Group, topic, action) { Positions = [(partition.Partition, offset)] };
        if (
            await CallAsync(api => api.Jobs.ApplyAsync(request, default)) is
            { IsOk: true, Value.Results: [{ IsChanged: true, Error.Code: ErrorCode.None }] }
        )
        {
            Record($"{action}", value, hasEnded: action != JobAction.Retry, isDead: action == JobAction.DeadLetter);
        }
    }

    private async Task ConsumeAsync()
    {
        while (!World.IsStopping)
        {
            await ProcessAsync();
        }
    }

    private async Task ProcessAsync()
    {
        long began = World.Loop.Now;
        PollRequest request = new(Group, [topic], 1 + Random.Below(4), 1 << 20, Lease, Lease);
        Result<PollResult> polled = await CallAsync(api => api.Groups.PollAsync(request, default));
        using PollResult? result = polled.IsOk ? polled.Value : null;
        List<LeasedMessage> messages = result is null ? [] : LeasedMessage.Read(result, Group);
        foreach (LeasedMessage message in messages)
        {
            bool wasPending = endedAt.GetValueOrDefault(message.Value, long.MaxValue) >= began;
            SimulationFailure.Unless(wasPending, "Q2", $"{topic} delivers {message.Offset} after its end was confirmed");
        }

        await PauseAsync(50);
        await TaskWaiting.AllAsync(messages.Select(HandleAsync));
    }

    private async Task HandleAsync(LeasedMessage message)
    {
        bool isLate = !World.IsStopping && Random.Below(5) == 0;
        await Task.Delay(isLate ? Lease : TimeSpan.Zero, Process.Time);
        (Settlement settlement, TimeSpan? delay) = (World.IsStopping ? -1 : Random.Below(10)) switch
        {
            0 or 1 => (Settlement.Return, null),
            2 => (Settlement.Extend, Random.Coin() ? TimeSpan.Zero : Lease),
            3 or 4 when !isSqs => (Settlement.Snooze, Lease),
            5 when !isSqs => (Random.Coin() ? Settlement.Reject : Settlement.Withdraw, null),
            _ => (Settlement.Acknowledge, (TimeSpan?)null),
        };
        mayBeDone.UnionWith(settlement == Settlement.Acknowledge ? [message.Value] : []);
        SettleRequest request = new(Group, settlement, [new Receipt(partition, message.Offset, 1, message.Delivery)], delay)
        {
            AcceptsLateReceipts = isSqs,
            MayShareCommit = !isSqs && message.Value % 2 == 0,
        };
        Task racing = !World.IsStopping && Random.Below(4) == 0 ? ActAsync(message.Offset, message.Value) : Task.CompletedTask;
        if (
            await CallAsync(api => api.Groups.SettleAsync(request, default)) is
            { IsOk: true, Value: [{ Error.Code: ErrorCode.None, Cancelled: null }] }
        )
        {
            Acknowledged += settlement == Settlement.Acknowledge ? 1 : 0;
            string name =
                !isSqs ? $"{settlement}"
                : isLate ? "Late"
                : "Sqs";
            Record(name, message.Value, settlement is Settlement.Acknowledge or Settlement.Reject, isDead: settlement == Settlement.Reject);
        }

        await racing;
    }

    private void Record(string name, long value, bool hasEnded, bool isDead)
    {
        Counts[name] = Counts.GetValueOrDefault(name) + 1;
        mustBeDead.UnionWith(isDead ? [value] : []);
        if (hasEnded)
        {
            endedAt.TryAdd(value, World.Loop.Now);
        }
    }
}
