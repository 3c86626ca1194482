using GoQueue.Broker.Groups;
using GoQueue.Broker.Tests.Fixtures;
using GoQueue.Core;
using GoQueue.Metadata.Topics;
using GoQueue.Testing;

namespace GoQueue.Broker.Tests.Delivery;

/// <summary>Who may settle what and when, and what becomes of messages that nobody can settle any more.</summary>
public sealed class SettlingTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task An_acknowledgement_that_shares_a_commit_ends_with_the_next_write_or_after_its_wait(bool publishes)
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition orders = await broker.CreateAsync("orders");
        await broker.PublishAsync(orders, Batches.Of("a"));
        Delivered job = Assert.Single(await new Worker(broker.Groups, "billing", "orders").PollAsync());
        SettleRequest request = new("billing", Settlement.Acknowledge, [job.Receipt]) { MayShareCommit = true };

        Task<Result<IReadOnlyList<SettleOutcome>>> acknowledging = broker.Groups.SettleAsync(request, default).AsTask();
        Assert.False(acknowledging.IsCompleted);
        await (publishes ? broker.PublishAsync(orders, Batches.Of("b")) : broker.WhileTimePassesAsync(() => acknowledging));

        Assert.Equal(default, Assert.Single((await acknowledging).Value).Error);
        Assert.Equal(publishes ? 1 : 0, (await broker.Groups.PositionOfAsync()).Lag);
    }

    [Fact]
    public async Task Receipts_that_are_forged_or_foreign_settle_nothing()
    {
        await using TestBroker broker = TestBroker.Open();
        await broker.PublishAsync(await broker.CreateAsync("orders"), Batches.Of("a", "b", "c"));
        await broker.PublishAsync(await broker.CreateAsync("invoices"), Batches.Of("a"));
        Worker worker = new(broker.Groups, "billing", "orders");
        Delivered own = Assert.Single(await worker.PollAsync(max: 1));
        Delivered others = Assert.Single(await new Worker(broker.Groups, "audit", "orders").PollAsync(max: 1));
        Receipt good = own.Receipt;
        Receipt[] bad =
        [
            good with
            {
                First = new Offset(1),
            }, // never delivered
            good with
            {
                Count = 3,
            },
            good with
            {
                Delivery = good.Delivery + 1,
            },
            good with
            {
                Partition = good.Partition with { Partition = new PartitionIndex(7) },
            },
            good with
            {
                Partition = new TopicPartition(broker.Topics.Describe("invoices").Value.Id, new PartitionIndex(0)),
            },
            good with
            {
                Partition = new TopicPartition(new TopicId(Guid.NewGuid()), new PartitionIndex(0)),
            },
            others.Receipt,
        ];

        foreach (Settlement settlement in Enum.GetValues<Settlement>())
        {
            IReadOnlyList<SettleOutcome> outcomes = (
                await broker.Groups.SettleAsync(
                    new SettleRequest("billing", settlement, [.. bad.Select(static one => (Receipt?)one)], TimeSpan.FromSeconds(1)),
                    CancellationToken.None
                )
            ).Value;
            Assert.All(outcomes, static outcome => Assert.Equal(ErrorCode.UnknownReceipt, outcome.Error.Code));
        }

        Assert.Equal([ErrorCode.None], await worker.AckAsync(own));
        Assert.Equal(["b", "c"], (await worker.PollAsync()).Select(static message => message.Value));
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task Q3_messages_that_retention_took_are_done_whether_they_were_leased_returned_or_never_seen()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await broker.CreateAsync(
            "orders",
            new TopicSettingsPatch { RetentionMillis = 1000, DeadLetter = false }
        );
        await broker.PublishAsync(partition, Batches.Of("leased", "returned", "unseen"));
        Worker worker = new(broker.Groups, "billing", "orders");
        IReadOnlyList<Delivered> got = await worker.PollAsync(max: 2, visibility: TimeSpan.FromHours(1));
        await worker.SettleAsync(Settlement.Return, got.Skip(1), TimeSpan.FromMinutes(1));

        broker.Time.Advance(TimeSpan.FromMinutes(2));
        await Eventually.TrueAsync(async () => (await broker.OffsetsAsync(partition)).LogStart > new Offset(2), "retention took them");
        await broker.PublishAsync(partition, Batches.Of("new"));

        Assert.Equal("new", Assert.Single(await worker.PollAsync()).Value);
        Assert.Equal(1, Assert.Single((await broker.Groups.DescribeAsync("billing", CancellationToken.None)).Value.Partitions).Lag);
    }

    [Fact]
    public async Task Q5_the_topic_says_how_long_a_lease_is_unless_the_poll_does()
    {
        await using TestBroker broker = TestBroker.Open();
        await broker.PublishAsync(
            await broker.CreateAsync("orders", new TopicSettingsPatch { VisibilityMillis = 5000 }),
            Batches.Of("a", "b")
        );
        Worker worker = new(broker.Groups, "billing", "orders");
        await worker.PollAsync(max: 1);
        await worker.PollAsync(max: 1, visibility: TimeSpan.FromSeconds(8));

        broker.Time.Advance(TimeSpan.FromSeconds(4.9));
        Assert.Empty(await worker.PollAsync());
        broker.Time.Advance(TimeSpan.FromSeconds(0.1));
        Assert.Equal("a", (await worker.NextAsync(TimeSpan.FromMinutes(1))).Value);
        Assert.Empty(await worker.PollAsync());
    }

    [Fact]
    public async Task Q8_a_receipt_from_before_a_reset_undoes_nothing_of_it()
    {
        await using TestBroker broker = TestBroker.Open();
        await broker.PublishAsync(await broker.CreateAsync("orders"), Batches.Of("a", "b"));
        Worker worker = new(broker.Groups, "billing", "orders");
        IReadOnlyList<Delivered> before = await worker.PollAsync();
        Assert.True(
            (
                await broker.Groups.ResetOffsetsAsync(
                    new ResetOffsetsRequest("billing", "orders", new ResetTarget.Earliest(), IsDryRun: false),
                    CancellationToken.None
                )
            ).IsOk
        );

        Assert.Equal([ErrorCode.UnknownReceipt, ErrorCode.UnknownReceipt], await worker.AckAsync(before));
        Assert.Equal(["a", "b"], (await worker.PollAsync()).Select(static message => message.Value));
    }

    [Fact]
    public async Task Q9_an_acknowledgement_that_cannot_be_kept_is_told_and_the_message_comes_again()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await broker.CreateAsync("orders");
        await broker.PublishAsync(partition, Batches.Of("a"));
        Worker worker = new(broker.Groups, "billing", "orders");
        IReadOnlyList<Delivered> got = await worker.PollAsync();
        await broker.FillAsync(partition);

        Assert.Equal([ErrorCode.DiskFull], await worker.AckAsync(got));
        broker.Disk.FullVolume = null;
        IReadOnlyList<Delivered> again = await worker.PollAsync(max: 1);
        Assert.Equal("a", Assert.Single(again).Value);
        Assert.Equal([ErrorCode.None], await worker.AckAsync(again));
        Assert.NotEqual("a", Assert.Single(await worker.PollAsync(max: 1)).Value);
    }
}
