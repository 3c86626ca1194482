using GoQueue.Broker.Groups;
using GoQueue.Broker.Tests.Fixtures;
using GoQueue.Broker.Tests.Transactions;
using GoQueue.Broker.Transactions;
using GoQueue.Core;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Topics;
using GoQueue.Testing;

namespace GoQueue.Broker.Tests.Delivery;

/// <summary>A confirmed reject or last nack yields its dead letter, whatever removes the message and whichever leader follows.</summary>
[Trait("Speed", "Slow")]
public sealed class FinalFailureTests : IAsyncLifetime
{
    private static readonly TopicSettingsPatch Compacted = new()
    {
        CleanupPolicy = CleanupPolicy.Compact,
        MinCleanableDirtyRatio = 0,
        SegmentMillis = 1000,
        MaxAttempts = 1,
    };

    private TestBroker broker = TestBroker.Open();

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await broker.DisposeAsync();

    [Theory]
    [InlineData(Settlement.Reject, GroupType.Exclusive)]
    [InlineData(Settlement.Reject, GroupType.Shared)]
    [InlineData(Settlement.Return, GroupType.Shared)]
    public async Task A_transaction_dead_letters_a_compacted_message_across_a_restart(Settlement settlement, GroupType type)
    {
        TopicPartition orders = await broker.CreateAsync("orders", Compacted);
        await broker.PublishAsync(orders, Batches.Keyed("k=old"));
        Member member = await Member.JoinAsync(broker, type);
        Delivered old = Assert.Single(await member.PollAsync());
        await broker.PublishAsync(orders, Batches.Keyed("k=new"));
        await broker.CleanAsync("orders");
        await broker.CleanAsync("orders");
        Assert.Equal("new", await new Worker(broker.Groups, "audit", "orders").PollValuesAsync());

        await FailAndRestartAsync(member, settlement, old);

        Assert.Equal("old", await DeadLettersAsync());
    }

    [Fact]
    public async Task An_aborted_transaction_leaves_no_dead_letter_of_a_compacted_topic()
    {
        await broker.PublishAsync(await broker.CreateAsync("orders", Compacted), Batches.Keyed("k=a"));
        Member member = await Member.JoinAsync(broker);
        TransactionReference transaction = await BeginAsync();
        Assert.Equal(ErrorCode.None, await member.SettleAsync(Settlement.Reject, (await member.PollAsync())[0], null, transaction));

        (await broker.Transactions.EndAsync(transaction, isCommit: false, default)).Require();

        await Eventually.TrueAsync(async () => await member.ConsumeAsync() == "a", "the message returns");
        Assert.Equal("", await new Worker(broker.Groups, "inspection", "orders.dlq").PollValuesAsync());
    }

    [Fact]
    public async Task A_transaction_rejects_a_message_above_the_size_limit_of_the_dead_letter_topic()
    {
        string large = new('x', 900);
        await broker.PublishAsync(
            await broker.CreateAsync("orders", Compacted with { MaxMessageBytes = 1024 }),
            Batches.Keyed($"k={large}")
        );
        await broker.CreateAsync("orders.dlq", new TopicSettingsPatch { MaxMessageBytes = 1024 });
        Member member = await Member.JoinAsync(broker);

        member = await FailAndRestartAsync(member, Settlement.Reject, (await member.PollAsync())[0]);

        Assert.Empty(await member.PollAsync());
        Assert.Equal(large, await DeadLettersAsync());
    }

    [Fact]
    public async Task A_new_leader_grants_no_attempt_after_a_last_nack_in_a_transaction()
    {
        await broker.PublishAsync(await broker.CreateAsync("orders", new TopicSettingsPatch { MaxAttempts = 1 }), Batches.Of("a"));
        Member member = await Member.JoinAsync(broker, GroupType.Shared);

        member = await FailAndRestartAsync(member, Settlement.Return, (await member.PollAsync())[0]);

        JobActionRequest lookup = new("billing", "orders", JobAction.None) { Positions = [(default, Offset.Zero)] };
        Assert.Equal(JobState.Retrying, (await broker.Api.Jobs.ApplyAsync(lookup, default)).Require().Results[0].Job.State);
        Assert.Empty(await member.PollAsync());
        Assert.Equal("a", await DeadLettersAsync());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Retention_waits_for_an_exclusive_member_until_it_leaves(bool leaves)
    {
        TopicPartition orders = await broker.CreateAsync("orders", new TopicSettingsPatch { RetentionMillis = 1000 });
        await broker.PublishAsync(orders, Batches.Of("a", "b"));
        Member member = await Member.JoinAsync(broker);
        Delivered first = Assert.Single(await member.PollAsync(max: 1));
        await (leaves ? member.LeaveAsync() : Task.CompletedTask);

        await broker.CleanAsync("orders");

        Assert.Equal(leaves, broker.LoopOf(orders).LogStart > Offset.Zero);
        Assert.Equal(leaves ? 2 : 1, (await broker.Groups.PositionOfAsync()).Lost);
        if (!leaves)
        {
            await (await FailAndRestartAsync(member, Settlement.Reject, first)).PollAsync();
            Assert.Equal("a", await DeadLettersAsync());
        }
    }

    private Task<TransactionReference> BeginAsync() => TransactionSteps.BeginAsync(broker, "billing-1", TimeSpan.FromMinutes(15));

    /// <summary>The next leader learns of the commit, and has none of the memory of the first.</summary>
    private async Task<Member> FailAndRestartAsync(Member member, Settlement settlement, Delivered message)
    {
        TransactionReference transaction = await BeginAsync();
        Assert.Equal(ErrorCode.None, await member.SettleAsync(settlement, message, TimeSpan.Zero, transaction));
        await broker.DisposeAsync();
        broker = TestBroker.Open(broker.Disk);
        (await broker.Transactions.EndAsync(transaction, isCommit: true, default)).Require();
        await Eventually.TrueAsync(
            async () =>
                (
                    await broker
                        .LoopOf(message.Partition)
                        .InspectAsync(state => state.Transactions.IsOpen(transaction.Producer.Id, transaction.Producer.Epoch))
                ).Value
                    is false,
            "the transaction has ended"
        );
        return member with { Broker = broker };
    }

    private async Task<string> DeadLettersAsync()
    {
        string values = "";
        await Eventually.TrueAsync(
            async () =>
                broker.Topics.Describe("orders.dlq").IsOk
                && (values = await new Worker(broker.Groups, "inspection", "orders.dlq").PollValuesAsync()).Length > 0,
            "the dead letter is committed"
        );
        return values;
    }
}
