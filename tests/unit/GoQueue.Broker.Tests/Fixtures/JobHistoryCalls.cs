using System.Text;
using GoQueue.Broker.Delayed;
using GoQueue.Broker.Groups;
using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Topics;
using GoQueue.Testing;

namespace GoQueue.Broker.Tests.Fixtures;

/// <summary>Shortcuts for the group <c>billing</c> in a topic <c>orders</c> with a job history of one minute.</summary>
internal static class JobHistoryCalls
{
    public static readonly TimeSpan Minute = TimeSpan.FromMinutes(1);

    public static async Task<TopicPartition> CreateAsync(TestBroker broker, GroupSettings? group = null, long window = 1000)
    {
        TopicPartition partition = await broker.CreateAsync(
            "orders",
            new() { JobHistoryMillis = 60_000, DeduplicationWindowMillis = window }
        );
        await broker.GroupAdmin.DeclareAsync(group ?? DeclaredGroups.OfOrders);
        return partition;
    }

    /// <summary>The id is also the key and the value.</summary>
    public static SharedBuffer BatchOf(
        TestBroker broker,
        string id,
        RecordHeader? header,
        ProducerIdentity? transaction = null,
        PriorityLane lane = PriorityLane.Normal
    )
    {
        using RecordBatchBuilder builder = new();
        builder.Reset(lane: lane, isTransactional: transaction is not null);
        byte[] text = Encoding.UTF8.GetBytes(id);
        Assert.True(
            builder.TryAppend(UnixMillis.From(broker.Time), text, false, text, false, header is { } one ? [one] : [], int.MaxValue, text)
        );
        return transaction is { } producer ? builder.Build(producer.Id, producer.Epoch, -1) : builder.Build();
    }

    public static async Task<StoredMessage> EnqueueAsync(TestBroker broker, string id, RecordHeader? header = null, TimeSpan? delay = null)
    {
        TopicImage topic = broker.Topics.Describe("orders").Value;
        byte[] key = Encoding.UTF8.GetBytes(id);
        TopicPartition partition = new(topic.Id, topic.PartitionOf(key));
        using SharedBuffer batch = BatchOf(broker, id, header);
        UnixMillis due = new(UnixMillis.From(broker.Time).Value + (long)delay.GetValueOrDefault().TotalMilliseconds);
        PublishReceipt receipt = delay is null
            ? await broker.PublishAsync(partition, batch.Retain())
            : await broker.Delayed.ScheduleAsync(partition, [new DelayedMessage(due, batch.Span.ToArray()) { Id = IdHash.Of(key) }]);
        Assert.True(receipt.IsOk, receipt.Error.ToString());
        return receipt.Find(0);
    }

    /// <summary>Enqueues a job and rejects it with the reason <c>bad</c>.</summary>
    /// <param name="token">Null for a job that is not unique.</param>
    public static async Task<StoredMessage> KillAsync(TestBroker broker, string id, string? token)
    {
        long dead = (await broker.Api.CountJobsAsync()).Dead;
        StoredMessage job = await EnqueueAsync(broker, id, token is null ? null : UniqueJob.ToHeader(token, id));
        await SettleNextAsync(broker, Settlement.Reject, "bad");
        await AwaitDeadAsync(broker, dead + 1);
        return job;
    }

    public static Task AwaitDeadAsync(TestBroker broker, long count) =>
        Eventually.TrueAsync(
            async () =>
            {
                broker.Time.Advance(TimeSpan.FromMilliseconds(5));
                return await broker.Api.CountJobsAsync() is { Waiting: 0, Running: 0 } counts && counts.Dead == count;
            },
            "the job is dead"
        );

    public static async Task<bool> IsDuplicateAsync(TestBroker broker, string id, string token, TimeSpan? delay = null) =>
        (await EnqueueAsync(broker, id, UniqueJob.ToHeader(token, id), delay)).IsDuplicate;

    /// <summary>Returns the value of the job.</summary>
    /// <param name="text">The result or the error.</param>
    public static async Task<string> SettleNextAsync(
        TestBroker broker,
        Settlement settlement,
        string? text = null,
        ProducerIdentity? transaction = null
    )
    {
        IReadOnlyList<Delivered> found = [];
        await Eventually.TrueAsync(
            async () =>
            {
                broker.Time.Advance(TimeSpan.FromMilliseconds(20));
                return (found = await new Worker(broker.Groups, "billing", "orders").PollAsync(max: 1)).Count > 0;
            },
            "a job is delivered"
        );
        SettleRequest request = new("billing", settlement, [found[0].Receipt], TimeSpan.Zero) { Transaction = transaction };
        request = settlement == Settlement.Acknowledge ? request with { Result = text } : request with { Reason = text };
        Assert.Equal(ErrorCode.None, (await broker.Groups.SettleAsync(request, default)).Require()[0].Error.Code);
        return found[0].Value;
    }

    public static async Task<string> DescribeAsync(TestBroker broker, string id) => Describe(await broker.Api.ActAsync(JobAction.None, id));

    public static string Describe(JobResult found) =>
        string.Join(' ', new object?[] { found.Job.State, found.Job.Attempts, found.Job.Error, found.Job.Result }.OfType<object>());

    public static Task BecomesAsync(TestBroker broker, string id, string expected) =>
        Eventually.TrueAsync(
            async () =>
            {
                broker.Time.Advance(TimeSpan.FromMilliseconds(5));
                return await broker.TryActAsync(JobCalls.WithId(JobAction.None, id)) is { Error.Code: ErrorCode.None } found
                    && Describe(found) == expected;
            },
            $"job {id} is {expected}"
        );

    public static async Task PassAsync(TestBroker broker, TopicPartition partition, int minutes)
    {
        for (int i = 0; i < minutes; i++)
        {
            broker.Time.Advance(Minute + TimeSpan.FromSeconds(1));
            await broker.LoopOf(partition).MaintainAsync();
        }
    }
}
