using GoQueue.Broker.Delivery.DeadLettering;
using GoQueue.Broker.Delivery.Leasing;
using GoQueue.Broker.Groups;
using GoQueue.Broker.Operations;
using GoQueue.Broker.Tests.Fixtures;
using GoQueue.Broker.Transactions;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Metadata.Topics;
using GoQueue.Testing;

namespace GoQueue.Broker.Tests.Delivery;

/// <summary>Failures of messages on one broker: how long they rest, and where they end.</summary>
public sealed class DeadLetterTests
{
    [Fact]
    public async Task A_message_that_fails_three_times_is_among_the_dead_letters_with_its_story()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await broker.CreateAsync("orders");
        await broker.PublishAsync(partition, Batches.Of("poison", "fine"));
        Worker worker = new(broker.Groups, "billing", "orders");
        for (int attempt = 1; attempt <= 3; attempt++)
        {
            Delivered poison = Assert.Single(await worker.PollAsync(max: 1));
            Assert.Equal(("poison", attempt), (poison.Value, poison.Attempt));
            Assert.Equal([ErrorCode.None], await worker.SettleAsync(Settlement.Return, [poison], TimeSpan.Zero, "no such customer"));
        }

        Assert.Equal("fine", Assert.Single(await worker.PollAsync()).Value);
        TopicImage letters = broker.Topics.Describe("orders.dlq").Value;
        using FetchResult kept = await broker.Partitions.FetchAsync(
            new FetchRequest(new TopicPartition(letters.Id, new PartitionIndex(0)), Offset.Zero, 1 << 20, TimeSpan.Zero),
            CancellationToken.None
        );
        Assert.Equal(["0=poison"], Batches.Read(kept.Slices));
        Assert.Equal(
            [
                "goqueue-dlq-reason=no such customer",
                "goqueue-dlq-attempts=3",
                "goqueue-dlq-group=billing",
                "goqueue-dlq-source=orders/0/0",
                "goqueue-dlq-published=1700000000000",
            ],
            Headers(kept.Slices[0].Span)
        );
    }

    [Theory]
    [InlineData(RetryBackoffType.Exponential, new[] { 1, 2, 4 })]
    [InlineData(RetryBackoffType.Linear, new[] { 1, 2, 3 })]
    public async Task Q14_returned_messages_rest_longer_after_each_failure(RetryBackoffType type, int[] rests)
    {
        await using TestBroker broker = TestBroker.Open();
        await broker.PublishAsync(
            await broker.CreateAsync("orders", new TopicSettingsPatch { RetryBackoffType = type, MaxAttempts = 5 }),
            Batches.Of("a")
        );
        Worker worker = new(broker.Groups, "billing", "orders");
        foreach (int seconds in rests)
        {
            await worker.SettleAsync(Settlement.Return, await worker.PollAsync());
            broker.Time.Advance(TimeSpan.FromSeconds(seconds * 0.85));
            Assert.Empty(await worker.PollAsync());
            broker.Time.Advance(TimeSpan.FromSeconds(seconds * 0.3));
        }

        Assert.Equal(4, Assert.Single(await worker.PollAsync()).Attempt);
    }

    [Fact]
    public async Task Deleted_topics_do_not_accumulate_dead_letter_state()
    {
        await using TestBroker broker = TestBroker.Open();
        foreach (string topic in (string[])["first", "second", "third"])
        {
            await broker.PublishAsync(await broker.CreateAsync(topic), Batches.Of("poison"));
            Worker worker = new(broker.Groups, topic, topic);
            Assert.Equal([ErrorCode.None], await worker.SettleAsync(Settlement.Reject, await worker.PollAsync()));
            Assert.Equal(1, broker.Leader.DeadLetters.PartitionCount);
            Assert.True((await broker.Topics.DeleteAsync(topic, CancellationToken.None)).IsOk);
        }
    }

    [Fact]
    public async Task A_renewed_lease_holds_and_a_rejected_message_is_a_dead_letter_at_once()
    {
        await using TestBroker broker = TestBroker.Open();
        await broker.PublishAsync(await broker.CreateAsync("orders"), Batches.Of("a"));
        Worker worker = new(broker.Groups, "billing", "orders");
        IReadOnlyList<Delivered> got = await worker.PollAsync();
        Assert.Equal([ErrorCode.None], await worker.SettleAsync(Settlement.Extend, got, TimeSpan.FromMinutes(5)));
        broker.Time.Advance(TimeSpan.FromMinutes(4));
        Assert.Empty(await worker.PollAsync());
        Assert.Equal([ErrorCode.None], await worker.SettleAsync(Settlement.Reject, got));
        Assert.True(broker.Topics.Describe("orders.dlq").IsOk);
    }

    [Fact]
    public async Task Rejects_in_dead_letter_topics_end_at_the_second_level()
    {
        await using TestBroker broker = TestBroker.Open();
        await broker.PublishAsync(await broker.CreateAsync("orders"), Batches.Of("a"));

        foreach (string topic in (string[])["orders", "orders.dlq", "orders.dlq.dlq"])
        {
            Worker worker = new(broker.Groups, "monitor", topic);
            Assert.Equal([ErrorCode.None], await worker.SettleAsync(Settlement.Reject, [await worker.NextAsync(TimeSpan.FromHours(1))]));
        }

        Assert.Equal(ErrorCode.UnknownTopic, broker.Topics.Describe("orders.dlq.dlq.dlq").Error.Code);
        Assert.Equal("a", await new Worker(broker.Groups, "inspection", "orders.dlq.dlq").PollValuesAsync());
    }

    [Fact]
    public async Task What_the_dead_letters_do_not_take_is_kept_and_tried_again()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await broker.CreateAsync("orders", new TopicSettingsPatch { MaxAttempts = 1 });
        await broker.CreateAsync("orders.dlq", new TopicSettingsPatch { SchemaValidation = SchemaValidation.Enforce });
        await broker.PublishAsync(partition, Batches.Of(new string('x', 2000)));
        Worker worker = new(broker.Groups, "billing", "orders");
        Assert.Equal([ErrorCode.SchemaMismatch], await worker.SettleAsync(Settlement.Return, await worker.PollAsync()));
        Assert.Equal([ErrorCode.SchemaMismatch], await worker.SettleAsync(Settlement.Reject, await Again()));

        // Deleted, it is made anew.
        Assert.True((await broker.Topics.DeleteAsync("orders.dlq", CancellationToken.None)).IsOk);
        IReadOnlyList<Delivered> last = await Again();

        // The deletion can interrupt a background move, whose abort marker is retried after a backoff.
        await broker.WhileTimePassesAsync(async () => Assert.Equal([ErrorCode.None], await worker.SettleAsync(Settlement.Reject, last)));
        Assert.Single(await broker.ReadAllAsync(new TopicPartition(broker.Topics.Describe("orders.dlq").Value.Id, new PartitionIndex(0))));

        async Task<IReadOnlyList<Delivered>> Again()
        {
            broker.Time.Advance(TimeSpan.FromMinutes(2));
            IReadOnlyList<Delivered> got = await worker.PollAsync();
            Assert.Single(got);
            return got;
        }
    }

    [Fact]
    public async Task A_reject_whose_internal_transaction_is_fenced_has_a_retriable_error()
    {
        await using TestBroker broker = TestBroker.Open();
        await broker.PublishAsync(await broker.CreateAsync("orders"), Batches.Of("dead"));
        TopicPartition deadLetters = await broker.CreateAsync("orders.dlq");
        Worker worker = new(broker.Groups, "billing", "orders");
        IReadOnlyList<Delivered> leased = await worker.PollAsync();

        // Single turns stop the move after its transaction has begun, because the copy and the settlement need several more.
        broker.Turns.Hold();
        Task<ErrorCode> rejected = RejectAsync();
        await Eventually.TrueAsync(
            () =>
            {
                broker.Turns.RunNext();
                return broker.Metadata.Image.Transactions.OpenCount == 1;
            },
            "the move has begun"
        );
        BeginRequest successor = new(broker.Metadata.Image.Transactions.Open.Single().Name, null, string.Empty) { IsOwn = true };
        Task fencing = broker.Transactions.BeginAsync(successor, default).AsTask();
        await Eventually.TrueAsync(
            () => fencing.IsCompleted || broker.Metadata.Image.Transactions.Open.Any(static one => one.IsEnding),
            "the move is fenced"
        );
        broker.Turns.Release();
        await broker.WhileTimePassesAsync(() => Task.WhenAll(fencing, rejected));

        Assert.Equal(ErrorCode.OutcomeUnknown, await rejected);
        await Eventually.TrueAsync(
            async () =>
            {
                broker.Time.Advance(TimeSpan.FromSeconds(10));
                leased = await worker.PollAsync(visibility: TimeSpan.FromHours(1));
                return leased.Count > 0;
            },
            "the message is redelivered"
        );
        await broker.WhileTimePassesAsync(async () => Assert.Equal(ErrorCode.None, await RejectAsync()));
        Assert.Single(await broker.ReadAllAsync(deadLetters));

        async Task<ErrorCode> RejectAsync() => Assert.Single(await worker.SettleAsync(Settlement.Reject, leased));
    }

    [Fact]
    public async Task What_a_full_dead_letter_topic_does_not_take_is_kept_told_and_holds_up_nothing()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await broker.CreateAsync("orders", new TopicSettingsPatch { MaxAttempts = 1, RetryBackoffMillis = 0 });
        TopicPartition letters = await broker.CreateAsync("orders.dlq");
        await broker.FillAsync(letters);
        await broker.PublishAsync(partition, Batches.Of("rejected", "exhausted", "late", "fine"));
        Worker worker = new(broker.Groups, "billing", "orders");
        IReadOnlyList<Delivered> got = await worker.PollAsync();
        Assert.Equal([ErrorCode.DiskFull], await worker.SettleAsync(Settlement.Reject, got.Take(1)));
        Assert.Equal([ErrorCode.DiskFull], await worker.SettleAsync(Settlement.Return, got.Skip(1).Take(1), TimeSpan.Zero));
        Assert.Equal([ErrorCode.None], await worker.AckAsync(got[3]));

        // The others go on; those three rest, however often somebody asks, and longer each time.
        await broker.PublishAsync(partition, Batches.Of("next"));
        Assert.Equal(["next"], (await worker.PollAsync()).Select(static message => message.Value));
        long settled = (await broker.OffsetsAsync(partition)).HighWatermark.Value;
        for (int i = 0; i < 5; i++)
        {
            Assert.Empty(await worker.PollAsync());
        }

        // nobody waited for the marker of the one transaction that failed
        Assert.InRange((await broker.OffsetsAsync(partition)).HighWatermark.Value, settled, settled + 1);
        GroupPartition stand = Assert.Single((await broker.Groups.DescribeAsync("billing", CancellationToken.None)).Value.Partitions);
        Assert.StartsWith("DISK_FULL: no space left on the disk", stand.DeadLetterError, StringComparison.Ordinal);

        // There is room again: each ends as one letter, whether somebody rejects it or its lease runs out.
        long full = (await broker.OffsetsAsync(letters)).HighWatermark.Value;
        broker.Disk.FullVolume = null;
        List<string> kept = [];
        await Eventually.TrueAsync(
            async () =>
            {
                broker.Time.Advance(TimeSpan.FromSeconds(20));
                await broker.WhileTimePassesAsync(async () => await worker.SettleAsync(Settlement.Reject, await worker.PollAsync()));
                kept = await broker.ReadAllAsync(letters, full);
                return kept.Count >= 4;
            },
            "all that nobody acknowledged is given up"
        );
        Assert.Equal(
            ["exhausted", "late", "next", "rejected"],
            kept.Select(static letter => letter.Split('=')[1]).Order(StringComparer.Ordinal)
        );
        Assert.Null(Assert.Single((await broker.Groups.DescribeAsync("billing", CancellationToken.None)).Value.Partitions).DeadLetterError);
    }

    /// <summary>As at a new leader whose high watermark has not reached a message that the log says was rejected.</summary>
    [Fact]
    public async Task A_message_that_cannot_be_read_yet_is_not_taken_for_one_that_is_gone()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await broker.CreateAsync("orders");
        TopicImage topic = broker.Topics.Describe("orders").Value;
        DeadLetters letters = new(
            null!,
            broker.Topics,
            broker.Transactions,
            () => broker.Partitions,
            broker.Time,
            broker.BrokerSide().Tasks
        );
        DeadLetterRun atTheEnd = new(
            new MessageRun((await broker.OffsetsAsync(partition)).HighWatermark, 1, default),
            "billing",
            "rejected",
            static (_, _) => default
        );

        Error copied = await letters.CopyAsync(broker.LoopOf(partition), topic, topic, atTheEnd, default);

        Assert.Equal(ErrorCode.OffsetNotAvailable, copied.Code);
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task An_outage_does_not_drain_a_topic_into_its_dead_letters()
    {
        await using TestBroker broker = TestBroker.Open();
        await broker.PublishAsync(
            await broker.CreateAsync("orders", new TopicSettingsPatch { MaxAttempts = 1 }),
            Batches.Of([.. Enumerable.Range(0, 2000).Select(i => $"m{i}")])
        );
        Worker worker = new(broker.Groups, "billing", "orders");
        for (int i = 0; i < 20; i++)
        {
            await worker.SettleAsync(Settlement.Return, await worker.PollAsync(max: 100), TimeSpan.Zero, "the database is down");
        }

        TopicPartition letters = new(broker.Topics.Describe("orders.dlq").Value.Id, new PartitionIndex(0));
        Assert.Equal(1000, (await broker.ReadAllAsync(letters)).Count);

        // It works again: the rest is still there, and what fails from now on ends as usual.
        broker.Time.Advance(TimeSpan.FromMinutes(2));
        IReadOnlyList<Delivered> kept = await worker.PollAsync(max: 1000);
        Assert.Equal(1000, kept.Count);
        await worker.AckAsync(kept.Take(999));
        await worker.SettleAsync(Settlement.Return, kept.Skip(999), TimeSpan.Zero);
        Assert.Equal(1001, (await broker.ReadAllAsync(letters)).Count);
    }

    private static List<string> Headers(ReadOnlySpan<byte> batch)
    {
        using RecordBatchReader reader = RecordBatchReader.Open(batch, RecordReadLimits.Default, out _);
        List<string> headers = [];
        foreach (Core.Records.Record record in reader)
        {
            foreach (RecordHeaderView header in record.Headers)
            {
                headers.Add($"{System.Text.Encoding.UTF8.GetString(header.Key)}={System.Text.Encoding.UTF8.GetString(header.Value)}");
            }
        }

        return headers;
    }
}
