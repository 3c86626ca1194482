using GoQueue.Broker.Groups;
using GoQueue.Broker.Operations;
using GoQueue.Broker.Topics;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Core.Scheduling;
using GoQueue.History.Format;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Topics;

namespace GoQueue.Simulation.Clients.Groups;

/// <summary>
/// Runs a topic with retention by acknowledgement and two declared groups with durable leases. The history shows a deleted unsettled
/// message as Q1, a lost lease as Q3, and a violated filter or limit as Q13 or Q14.
/// </summary>
internal sealed class DeclaredQueueClient(ClientWorld world, int number) : QueueClient(world, number, "queue")
{
    private const int Partitions = 3;

    private static readonly TimeSpan Lease = TimeSpan.FromSeconds(5);

    private readonly string topic = $"queue-{number}";
    private readonly string[] groups = [$"queue-{number}-a", $"queue-{number}-b"];
    private TopicPartition partition;

    public override string ToString() => $"{topic}: {LastError}";

    protected override async Task WorkAsync()
    {
        TopicSettingsPatch settings = new()
        {
            SegmentBytes = 1 << 20, // the virtual disk holds each spare segment in memory
            RetentionMillis = 1000,
            KeepUnsettled = true,
            DeleteSettledAfterMillis = Random.Coin() ? 0 : -1,
            ReplicationFactor = 3,
        };
        TopicImage created = await CreateAsync(new CreateTopic(topic, Partitions, settings));
        partition = new TopicPartition(created.Id, new PartitionIndex(0));
        GroupOrder order = Random.Below(3) == 0 ? GroupOrder.Key : GroupOrder.None;
        QueuePolicy policy = DrawPolicy();
        World.History.CreatedQueue(created, groups, hasOrderedKeys: order == GroupOrder.Key, policy);
        GroupSettings durable = new()
        {
            Topics = [topic],
            DurableLeases = true,
            MaxAttempts = 1000,
            RetryScheduleMillis = [20],
            Filter = @"!key.endsWith('\x00')",
            Rate = PerSecond(policy.RatePerSecond),
            Concurrency = policy.Concurrency,
            KeyRate = PerSecond(policy.KeyRatePerSecond),
            KeyConcurrency = policy.KeyConcurrency,
        };
        foreach (string group in groups)
        {
            await RetryAsync(api =>
                api.GroupAdmin.DeclareAsync(new(group, DeclareMode.CreateOrUpdate, _ => durable) { Order = order }, CancellationToken.None)
            );
        }

        await TaskWaiting.AllAsync([ProduceAsync(), ConsumeAsync(groups[0]), ConsumeAsync(groups[0]), ConsumeAsync(groups[1])]);
        await DrainAsync();
    }

    private static DeliveryRate? PerSecond(int? messages) => messages is { } count ? new DeliveryRate(count, 1000) : null;

    /// <summary>The filter rejects the first of the client's five keys.</summary>
    private QueuePolicy DrawPolicy() =>
        new()
        {
            MatchingKeys = [.. Enumerable.Range(1, 4).Select(key => MessageValue.KeyOf(MessageValue.Of(Number, key)))],
            RatePerSecond = Random.Coin() ? 6 + Random.Below(6) : null,
            Concurrency = Random.Below(4) > 0 ? 2 + Random.Below(3) : null,
            KeyRatePerSecond = Random.Coin() ? 2 + Random.Below(3) : null,
            KeyConcurrency = Random.Coin() ? 1 + Random.Below(2) : null,
        };

    private async Task DrainAsync()
    {
        foreach (string group in groups)
        {
            while (
                (await RetryAsync(api => api.Groups.DescribeAsync(group, topic, CancellationToken.None))).Any(static one =>
                    one is not { Lag: 0, Error.Code: ErrorCode.None }
                )
            )
            {
                await ProcessAsync(group);
            }

            World.History.Emptied(partition.Topic, [], group);
        }
    }

    private async Task ProduceAsync()
    {
        using RecordBatchBuilder builder = new();
        bool hasPriorities = Random.Coin();
        for (long counter = 0; !World.IsStopping; counter++)
        {
            long value = MessageValue.Of(Number, counter);
            TopicPartition target = partition with { Partition = new PartitionIndex((int)(counter % 5 % Partitions)) }; // by key
            UnixMillis now = UnixMillis.From(Process.Time);
            using SharedBuffer built = MessageValue.Batch(builder, now, value, 1, ProducerId.None, -1, -1, hasPriorities: hasPriorities);
            byte[] batch = built.Span.ToArray();
            ClientHistory.RecordedCall call = World.History.Send(Number, target, value, 1, isCompacted: false);
            Result<Offset> stored = await CallAsync<Offset>(async api =>
            {
                PublishReceipt receipt = await api.Routes.PublishAsync(new PublishRequest(target, SharedBuffer.CopyOf(batch), Acks.All));
                return receipt.IsOk ? receipt.BaseOffset : receipt.Error;
            });
            if (stored.IsOk)
            {
                call.Stored(stored.Value);
            }
            else
            {
                Complete(call, stored.Error);
            }

            await PauseAsync(100);
        }
    }

    private async Task ConsumeAsync(string group)
    {
        while (!World.IsStopping)
        {
            await ProcessAsync(group);
        }
    }

    /// <summary>Acknowledges most messages. Others are returned, released, extended, or abandoned until their leases expire.</summary>
    private async Task ProcessAsync(string group)
    {
        ClientHistory.RecordedCall call = World.History.Receive(partition.Topic, group, Lease);
        PollRequest request = new(group, [topic], 1 + Random.Below(5), 1 << 20, TimeSpan.FromMilliseconds(500), Lease);
        Result<PollResult> polled = await CallAsync(api => api.Groups.PollAsync(request, CancellationToken.None));
        using PollResult? result = polled.IsOk ? polled.Value : null;
        List<LeasedMessage> messages = result is null ? [] : LeasedMessage.Read(result, group);
        World.LookAtLeaders();
        Complete(call, polled.Error, asked => ClientHistory.Received(asked, messages));
        await PauseAsync(100);
        foreach (LeasedMessage message in messages)
        {
            await (
                (World.IsStopping ? -1 : Random.Below(16)) switch
                {
                    0 => Task.CompletedTask,
                    1 => SettleAsync(group, Settlement.Return, message, null),
                    2 => SettleAsync(group, Settlement.Extend, message, Random.Coin() ? TimeSpan.Zero : Lease),
                    _ => SettleAsync(group, Settlement.Acknowledge, message, null),
                }
            );
        }
    }
}
