using System.Diagnostics.Metrics;
using GoQueue.Broker.Groups;
using GoQueue.Broker.Tests.Fixtures;
using GoQueue.Broker.Tracing;
using GoQueue.Core;
using GoQueue.Storage.Directories;
using GoQueue.Testing;

namespace GoQueue.Broker.Tests.Tracing;

/// <summary>Traces of failed messages: their status, their cost, and the backlog at a shutdown.</summary>
[Trait("Speed", "Slow")]
public sealed class FailureTraceTests
{
    private static readonly TraceSearch ByKey = new()
    {
        Topic = "orders",
        Key = "k",
        Limit = 1000,
    };

    [Theory]
    [InlineData(Settlement.Reject)]
    [InlineData(Settlement.Return)]
    [InlineData(Settlement.Expire)]
    public async Task A_dead_lettered_message_is_not_traced_as_acked(Settlement settlement)
    {
        await using TestBroker broker = TestBroker.Open(configure: Traced.On);
        TopicPartition partition = await broker.CreateAsync("orders", Traced.Everything with { MaxAttempts = 1, DeadLetterExpired = true });
        await broker.PublishAsync(partition, Traced.Batch(Traced.Parent()));
        Worker worker = new(broker.Groups, "billing", "orders");
        await broker.WhileTimePassesAsync(async () => await worker.SettleAsync(settlement, await worker.PollAsync()));

        TraceSearch search = new()
        {
            Topic = "orders",
            Status = MessageStatus.DeadLettered,
            Limit = 10,
        };
        MessageTrace trace = Assert.Single(await broker.Traces.SearchAsync(search));

        Assert.Single(trace.Events, static one => one.Step == TraceStep.DeadLettered);
        Assert.DoesNotContain(trace.Events, static one => one.Step == TraceStep.Acked);
    }

    [Fact]
    public async Task Acknowledgements_by_other_groups_leave_a_message_dead_lettered()
    {
        await using TestBroker broker = TestBroker.Open(configure: Traced.On);
        await broker.PublishAsync(await broker.CreateAsync("orders", Traced.Everything), Traced.Batch(Traced.Parent()));
        Worker worker = new(broker.Groups, "billing", "orders");
        await broker.WhileTimePassesAsync(async () => await worker.SettleAsync(Settlement.Reject, await worker.PollAsync()));

        foreach (Worker other in new Worker[] { new(broker.Groups, "shipping", "orders"), new(broker.Groups, "alerts", "orders.dlq") })
        {
            broker.Time.Advance(TimeSpan.FromMilliseconds(5));
            await other.AckAsync(await other.NextAsync(TimeSpan.FromMinutes(1)));
            Assert.Equal(MessageStatus.DeadLettered, Assert.Single(await broker.Traces.GetAsync()).Status);
        }
    }

    /// <summary>The clock stands still, so the writer takes the whole backlog in one pass when the search asks for it.</summary>
    [Fact]
    public async Task Many_failures_in_one_batch_do_not_read_the_batch_once_each()
    {
        await using TestBroker broker = TestBroker.Open(configure: Traced.On);
        TopicPartition partition = await NackEverySecondAsync(broker);
        long fetchedBytes = 0;
        using MeterListener listener = new();
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (broker.Owns(instrument.Meter) && instrument.Name == "goqueue.storage.fetched.bytes")
            {
                listener.EnableMeasurementEvents(instrument);
            }
        };
        listener.SetMeasurementEventCallback<long>((_, bytes, _, _) => Interlocked.Add(ref fetchedBytes, bytes));
        listener.Start();

        IReadOnlyList<MessageTrace> found = await broker.Traces.SearchAsync(ByKey);

        Assert.Equal(400, found.Count);
        Assert.InRange(fetchedBytes, 1, 5 * broker.LoopOf(partition).SizeBytes);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_shutdown_writes_the_backlog_only_if_it_has_time(bool isOutOfTime)
    {
        VirtualDisk disk = new();
        await using (TestBroker broker = TestBroker.Open(disk, Traced.On))
        {
            await NackEverySecondAsync(broker);
            await (isOutOfTime ? broker.CloseInAHurryAsync() : Task.CompletedTask);
        }

        await using TestBroker restarted = TestBroker.Open(disk, Traced.On);
        Assert.Equal(isOutOfTime ? 0 : 400, (await restarted.Traces.SearchAsync(ByKey)).Count);
    }

    /// <summary>Leaves 400 events in the backlog: the writer has handled an earlier event and waits for the clock.</summary>
    private static async Task<TopicPartition> NackEverySecondAsync(TestBroker broker)
    {
        await broker.PublishAsync(await broker.CreateAsync("earlier"), Batches.Of("a"));
        Worker earlier = new(broker.Groups, "earlier", "earlier");
        await earlier.SettleAsync(Settlement.Return, await earlier.PollAsync(), TimeSpan.FromHours(1));
        await Eventually.TrueAsync(() => broker.Disk.Root.Subdirectory("traces").List().Any(), "the writer has written the first event");

        TopicPartition partition = await broker.CreateAsync("orders");
        await broker.PublishAsync(partition, Traced.Batch(new string?[800]));
        Worker worker = new(broker.Groups, "billing", "orders");
        IReadOnlyList<Delivered> got = await worker.PollAsync(max: 800);
        await worker.SettleAsync(Settlement.Return, got.Where(static (_, i) => i % 2 == 0), TimeSpan.FromHours(1));
        return partition;
    }
}
