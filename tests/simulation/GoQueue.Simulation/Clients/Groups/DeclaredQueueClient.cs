using GoQueue.Broker;
using GoQueue.Broker.Delayed;
using GoQueue.Broker.Groups;
using GoQueue.Broker.Operations;
using GoQueue.Broker.Topics;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Core.Scheduling;
using GoQueue.History.Events;
using GoQueue.History.Format;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Topics;

namespace GoQueue.Simulation.Clients.Groups;

/// <summary>
/// Runs a topic with retention by acknowledgement and two declared groups with durable leases. The history shows a deleted unsettled
/// message as Q1, a lost lease as Q3, an incomplete purge as Q12 and a failed cancellation as Q17.
/// </summary>
/// <param name="purges">Whether the client also publishes delayed messages, cancels jobs and purges the topic or its first group.</param>
/// <param name="limits">Whether the topic has three partitions and its groups have a filter and limits (Q13, Q14).</param>
internal sealed class DeclaredQueueClient(ClientWorld world, int number, bool purges, bool limits = false)
    : QueueClient(world, number, "queue")
{
    private const int MaxDelayMillis = 1500;

    private static readonly TimeSpan Lease = TimeSpan.FromSeconds(5);

    private readonly string topic = $"queue-{number}";
    private readonly string[] groups = [$"queue-{number}-a", $"queue-{number}-b"];
    private TopicPartition partition;
    private (long Value, Offset Offset)? latest; // the last message that was stored
    private bool isProducing = true;

    public int Purged { get; private set; }

    private int Partitions => limits ? 3 : 1;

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
        QueuePolicy? policy = limits ? DrawPolicy() : null;
        World.History.CreatedQueue(created, groups, hasOrderedKeys: order == GroupOrder.Key && !purges, policy);
        GroupSettings durable = new()
        {
            Topics = [topic],
            DurableLeases = true,
            MaxAttempts = 1000,
            RetryScheduleMillis = [20],
            Filter = limits ? @"!key.endsWith('\x00')" : null,
            Rate = PerSecond(policy?.RatePerSecond),
            Concurrency = policy?.Concurrency,
            KeyRate = PerSecond(policy?.KeyRatePerSecond),
            KeyConcurrency = policy?.KeyConcurrency,
        };
        foreach (string group in groups)
        {
            await RetryAsync(api =>
                api.GroupAdmin.DeclareAsync(new(group, DeclareMode.CreateOrUpdate, _ => durable) { Order = order }, CancellationToken.None)
            );
        }

        await TaskWaiting.AllAsync([
            ProduceAsync(),
            PurgeAsync(),
            CancelLatestAsync(),
            ConsumeAsync(groups[0]),
            ConsumeAsync(groups[0]),
            ConsumeAsync(groups[1]),
        ]);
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
        bool hasPriorities = limits && Random.Coin();
        for (long counter = 0; !World.IsStopping; counter++)
        {
            long value = MessageValue.Of(Number, counter);
            TopicPartition target = partition with { Partition = new PartitionIndex((int)(counter % 5 % Partitions)) }; // by key
            UnixMillis now = UnixMillis.From(Process.Time);
            using SharedBuffer built = MessageValue.Batch(builder, now, value, 1, ProducerId.None, -1, -1, hasPriorities: hasPriorities);
            byte[] batch = built.Span.ToArray();
            int delay = purges && Random.Coin() ? 1 + Random.Below(MaxDelayMillis) : 0;
            ClientHistory.RecordedCall call =
                delay > 0
                    ? World.History.Schedule(Number, target, value, delay, isCompacted: false)
                    : World.History.Send(Number, target, value, 1, isCompacted: false);
            Result<Offset> stored = await CallAsync<Offset>(async api =>
            {
                PublishReceipt receipt =
                    delay > 0
                        ? await api.Delayed.ScheduleAsync(target, [new DelayedMessage(new UnixMillis(now.Value + delay), batch)])
                        : await api.Routes.PublishAsync(new PublishRequest(target, SharedBuffer.CopyOf(batch), Acks.All));
                return receipt.IsOk ? receipt.BaseOffset : receipt.Error;
            });
            latest = stored.IsOk ? (value, stored.Value) : latest;
            if (stored.IsOk && delay == 0)
            {
                call.Stored(stored.Value);
            }
            else
            {
                Complete(call, stored.Error);
            }

            await PauseAsync(100);
        }

        await Task.Delay(TimeSpan.FromMilliseconds(MaxDelayMillis), Process.Time);
        isProducing = false;
    }

    private async Task PurgeAsync()
    {
        string? group = Random.Coin() ? groups[0] : null;
        while (purges && !World.IsStopping)
        {
            await PauseAsync(1500);
            ClientHistory.RecordedCall call = World.History.Purge(partition.Topic, group);
            Error error = (
                await CallAsync(api => api.Purges.PurgeAsync(new PurgeRequest(topic, group, IsDryRun: false), CancellationToken.None))
            ).Error;
            Purged += error.Code == ErrorCode.None ? 1 : 0;
            Complete(call, error);
        }
    }

    /// <summary>Meets jobs that are waiting, delayed, finished, or just being leased or settled.</summary>
    private async Task CancelLatestAsync()
    {
        while (purges && !World.IsStopping)
        {
            await PauseAsync(700);
            if (latest is (long value, Offset offset))
            {
                await CancelAsync(groups[Random.Below(groups.Length)], value, offset);
            }
        }
    }

    private async Task CancelAsync(string group, long value, Offset offset)
    {
        ClientHistory.RecordedCall call = World.History.CancelJob(partition.Topic, group, value);
        JobActionRequest request = new(group, topic, JobAction.Cancel) { Positions = [(partition.Partition, offset)] };
        Result<JobResults> applied = await CallAsync(api => api.Jobs.ApplyAsync(request, CancellationToken.None));

        // A request that a node has retried after a leader change finds its own cancellation as a finished job.
        bool isCancelled = applied is { IsOk: true, Value.Results: [{ IsChanged: true } or { Job.State: JobState.Cancelled }] };
        Complete(call, isCancelled ? default : new Error(ErrorCode.OutcomeUnknown, "the job may be cancelled"));
    }

    private async Task ConsumeAsync(string group)
    {
        while (isProducing)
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
            if (purges && !World.IsStopping && Random.Below(16) == 0)
            {
                await CancelAsync(group, message.Value, message.Offset);
            }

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
