using GoQueue.Broker.Delayed;
using GoQueue.Broker.Groups;
using GoQueue.Broker.Redriving;
using GoQueue.Broker.Tests.Fixtures;
using GoQueue.Broker.Tracing;
using GoQueue.Core;
using GoQueue.Metadata.Topics;
using GoQueue.Storage.Directories;
using GoQueue.Testing;

namespace GoQueue.Broker.Tests.Tracing;

/// <summary>Recorded lives of messages on one broker, with the clock in the test's hand.</summary>
public sealed class TraceTests
{
    [Fact]
    public async Task The_life_of_a_message_is_found_by_its_trace_its_place_and_its_key()
    {
        await using TestBroker broker = TestBroker.Open(configure: Traced.On);
        TopicPartition partition = await broker.CreateAsync("orders", Traced.Everything);
        await broker.PublishAsync(partition, Traced.Batch(null, Traced.Parent()));
        Worker worker = new(broker.Groups, "billing", "orders", "c7");
        broker.Time.Advance(TimeSpan.FromMilliseconds(5));
        IReadOnlyList<Delivered> got = await worker.PollAsync();
        broker.Time.Advance(TimeSpan.FromMilliseconds(7));
        await worker.AckAsync(got);

        MessageTrace trace = Assert.Single(await broker.Traces.GetAsync());

        Assert.Equal("Received Stored Replicated Leased Acked", trace.Steps());
        Assert.Equal(
            (Traced.TraceId, Traced.Parent(), "k", MessageStatus.Acked),
            (trace.TraceId, trace.TraceParent, trace.Key, trace.Status)
        );
        Assert.Equal(
            (new TraceLocation("orders", new PartitionIndex(0), new Offset(1)), TimeSpan.FromMilliseconds(12)),
            (trace.Place, trace.Duration)
        );
        Assert.Equal(
            ("n1", "billing", "c7", 1),
            (trace.Events[^1].Node, trace.Events[^1].Group, trace.Events[^1].Consumer, trace.Events[^1].Attempt)
        );

        MessageTrace other = Assert.Single(
            await broker.Traces.SearchAsync(
                new TraceSearch
                {
                    Topic = "orders",
                    Partition = new PartitionIndex(0),
                    Offset = Offset.Zero,
                    Limit = 1,
                }
            )
        );
        // a message without a traceparent has a trace id all the same
        Assert.Equal(other.Place, Assert.Single(await broker.Traces.GetAsync(other.TraceId)).Place);
        Assert.Equal(2, (await broker.Traces.SearchAsync(new TraceSearch { Key = "k", Limit = 10 })).Count);
        Assert.Empty(await broker.Traces.SearchAsync(new TraceSearch { Key = "other", Limit = 10 }));
    }

    [Fact]
    public async Task What_fails_is_recorded_whatever_the_topic_says_and_so_is_what_follows()
    {
        await using TestBroker broker = TestBroker.Open(configure: Traced.On);
        TopicPartition partition = await broker.CreateAsync("orders");
        await broker.PublishAsync(partition, Traced.Batch(Traced.Parent(), null));
        Worker worker = new(broker.Groups, "billing", "orders");
        IReadOnlyList<Delivered> got = await worker.PollAsync();
        await worker.AckAsync(got[1]);
        await worker.SettleAsync(Settlement.Return, [got[0]], TimeSpan.FromSeconds(1), "no stock");
        broker.Time.Advance(TimeSpan.FromSeconds(1));
        got = await worker.PollAsync(visibility: TimeSpan.FromSeconds(10));
        broker.Time.Advance(TimeSpan.FromSeconds(10));
        await Eventually.TrueAsync(async () => (got = await worker.PollAsync()).Count > 0, "it comes again");
        await worker.AckAsync(got);

        MessageTrace trace = Assert.Single(await broker.Traces.SearchAsync());

        Assert.Equal("Stored Nacked Leased TimedOut Leased Acked", trace.Steps());
        Assert.Equal((Traced.TraceId, "no stock", 3), (trace.TraceId, trace.Events[1].Reason, trace.Events[^1].Attempt));
    }

    /// <summary>Costs nothing: what is left of it are looks at the topic's settings, which take no memory.</summary>
    [Fact]
    public async Task A_topic_whose_tracing_was_turned_off_does_nothing_for_it_any_more()
    {
        await using TestBroker broker = TestBroker.Open(configure: Traced.On);
        TopicPartition partition = await broker.CreateAsync("orders", Traced.Everything);
        TopicPartition never = await broker.CreateAsync("others");
        await broker.PublishAsync(partition, Traced.Batch(Traced.Parent()));
        await broker.PublishAsync(never, Traced.Batch(Traced.Parent()));
        Assert.Equal((true, false), (broker.LoopOf(partition).IsTraced, broker.LoopOf(never).IsTraced));

        Assert.True(
            (await broker.Topics.AlterAsync("orders", new() { Tracing = TraceSampling.Failures }, null, CancellationToken.None)).IsOk
        );
        await broker.PublishAsync(partition, Traced.Batch(Traced.Parent()));
        Worker worker = new(broker.Groups, "billing", "orders");
        await worker.AckAsync(await worker.PollAsync());

        Assert.False(broker.LoopOf(partition).IsTraced);
        Assert.Equal("Received Stored Replicated", Assert.Single(await broker.Traces.SearchAsync()).Steps());
        TopicSettings settings = broker.LoopOf(partition).Topic;
        bool isWanted = false;
        Assert.Equal(
            0,
            Allocated.By(() =>
            {
                for (int i = 0; i < 1000; i++)
                {
                    isWanted |= TraceBuffer.Wants(settings, new Offset(i), 1, failures: 0);
                }
            })
        );
        Assert.False(isWanted);
    }

    [Fact]
    public async Task W7_a_dead_letter_and_what_became_of_it_belong_to_the_life_of_the_message()
    {
        await using TestBroker broker = TestBroker.Open(configure: Traced.On);
        TopicPartition partition = await broker.CreateAsync("orders");
        await broker.PublishAsync(partition, Traced.Batch((string?)null));
        Worker worker = new(broker.Groups, "billing", "orders");
        await worker.SettleAsync(Settlement.Reject, await worker.PollAsync(), reason: "no such customer");
        await Eventually.TrueAsync(() => broker.Topics.Describe("orders.dlq").IsOk, "the message is given up");
        await broker.RunRedriveAsync("orders.dlq", new RedriveChoice { IsDiscard = true });

        MessageTrace trace = Assert.Single(await broker.Traces.SearchAsync());

        Assert.Equal(["orders", "orders.dlq"], trace.Events.Select(static one => one.Place.Topic).Distinct());
        Assert.Contains(trace.Events, static one => one is { Step: TraceStep.Rejected, Reason: "no such customer" });
        Assert.Equal((TraceStep.Discarded, "orders.dlq"), (trace.Events[^1].Step, trace.Events[^1].Group));
        Assert.Equal("orders", trace.Place.Topic);
    }

    [Fact]
    public async Task The_flag_of_the_producer_chooses_messages()
    {
        await using TestBroker broker = TestBroker.Open(configure: Traced.On);
        TopicPartition partition = await broker.CreateAsync("orders", new() { Tracing = new TraceSampling(0, IsFlagged: true) });
        await broker.PublishAsync(
            partition,
            Traced.Batch(Traced.Parent(flags: "00"), null, Traced.Parent(), Traced.Parent("00000000000000000000000000000000"))
        );
        Worker worker = new(broker.Groups, "billing", "orders");
        await worker.AckAsync(await worker.PollAsync());
        MessageTrace flagged = Assert.Single(await broker.Traces.SearchAsync());
        Assert.Equal((new Offset(2), "Received Stored Replicated Leased Acked"), (flagged.Place.Offset, flagged.Steps()));
    }

    /// <summary>What is told of few messages is copied from their batch, and whole batches are read again for many.</summary>
    [Theory]
    [InlineData(50_000)]
    [InlineData(60_000)]
    public async Task A_share_of_the_messages_is_found_by_key_and_trace(int millionths)
    {
        await using TestBroker broker = TestBroker.Open(configure: Traced.On);
        TraceSampling share = new(millionths, IsFlagged: false);
        TopicPartition partition = await broker.CreateAsync("events", new() { Tracing = share });
        string?[] parents = new string?[20];
        Array.Fill(parents, Traced.Parent());
        for (int i = 0; i < 10; i++)
        {
            await broker.PublishAsync(partition, Traced.Batch(parents));
        }

        IReadOnlyList<MessageTrace> found = await broker.Traces.SearchAsync(
            new TraceSearch
            {
                Topic = "events",
                Key = "k",
                Limit = 1000,
            }
        );

        Assert.Equal(
            Enumerable.Range(0, 200).Select(static i => new Offset(i)).Where(share.Picks),
            found.Select(static trace => trace.Place.Offset).Order()
        );
        Assert.All(found, static trace => Assert.Equal((Traced.TraceId, "Received Stored Replicated"), (trace.TraceId, trace.Steps())));
        Assert.NotEmpty(found);
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task W7_a_delayed_message_has_one_life_before_and_after_its_time()
    {
        await using TestBroker broker = TestBroker.Open(configure: Traced.On);
        TopicPartition partition = await broker.CreateAsync("orders", Traced.Everything);
        using (SharedBuffer batch = Traced.Batch(Traced.Parent()))
        {
            Assert.True(
                (
                    await broker.Delayed.ScheduleAsync(
                        partition,
                        [new DelayedMessage(new UnixMillis(broker.Time.GetUtcNow().ToUnixTimeMilliseconds() + 5000), batch.Span.ToArray())]
                    )
                ).IsOk
            );
        }

        Assert.Equal(MessageStatus.Scheduled, Assert.Single(await broker.Traces.SearchAsync()).Status);
        await broker.WhileTimePassesAsync(async () =>
            await Eventually.TrueAsync(
                async () => (await broker.Traces.GetAsync()).Any(static trace => trace.Steps() == "Scheduled Due Stored Replicated"),
                "it was delivered"
            )
        );

        Assert.Equal(2, Assert.Single(await broker.Traces.GetAsync()).Events.Select(static one => one.Place.Offset).Distinct().Count());
    }

    [Fact]
    public async Task Lives_outlast_a_restart_and_a_line_that_was_torn_by_a_crash()
    {
        VirtualDisk disk = new();
        TopicPartition partition;
        await using (TestBroker first = TestBroker.Open(disk, Traced.On))
        {
            partition = await first.CreateAsync("orders", Traced.Everything);
            await first.PublishAsync(partition, Traced.Batch(Traced.Parent()));
        }

        ILogDirectory directory = disk.Root.Subdirectory("traces");
        using (ILogFile file = directory.Open(directory.List()[0].Name, writable: true))
        {
            file.Write(file.Length, """{"log":"0123456789abcdef","off"""u8);
        }

        await using TestBroker second = TestBroker.Open(disk, Traced.On);
        await second.PublishAsync(partition, Traced.Batch(Traced.Parent()));

        Assert.Equal([Offset.Zero, new Offset(1)], (await second.Traces.GetAsync()).Select(static trace => trace.Place.Offset));
    }
}
