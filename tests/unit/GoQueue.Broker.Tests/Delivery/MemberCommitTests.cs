using GoQueue.Broker.Groups;
using GoQueue.Broker.Operations;
using GoQueue.Broker.Tests.Fixtures;
using GoQueue.Broker.Tests.Transactions;
using GoQueue.Broker.Transactions;
using GoQueue.Core;
using GoQueue.Metadata.Groups;
using GoQueue.Testing;

namespace GoQueue.Broker.Tests.Delivery;

/// <summary>Offset commits and resets beside retries and transactions (G10, T11). The topic has the messages a, b and c.</summary>
public sealed class MemberCommitTests : IAsyncLifetime
{
    private static readonly TimeSpan LongTimeout = TimeSpan.FromMinutes(15);

    private TestBroker broker = TestBroker.Open();
    private TopicPartition partition;

    public async Task InitializeAsync()
    {
        partition = await broker.CreateAsync("orders");
        await broker.PublishAsync(partition, Batches.Keyed("x=a", "x=b", "y=c"));
    }

    public async Task DisposeAsync() => await broker.DisposeAsync();

    [Theory]
    [InlineData(Settlement.Return, GroupType.Exclusive)]
    [InlineData(Settlement.Snooze, GroupType.Exclusive)]
    [InlineData(Settlement.Withdraw, GroupType.Exclusive)]
    [InlineData(Settlement.Return, GroupType.Shared)]
    public async Task G10_a_commit_spares_a_returned_message(Settlement settlement, GroupType type)
    {
        Member member = await Member.JoinAsync(broker, type);
        IReadOnlyList<Delivered> batch = await member.PollAsync();
        await member.SettleAsync(settlement, batch[1], TimeSpan.Zero);

        Assert.Equal(ErrorCode.None, await member.CommitAsync(batch[2]));

        Assert.Equal((1, 1), await PositionAsync());
        Assert.Equal("b", await member.ConsumeAsync());
        Assert.Equal(0, (await PositionAsync()).Lag);
    }

    [Theory]
    [InlineData(GroupOrder.None, "bc", "a")]
    [InlineData(GroupOrder.Key, "c", "ab")]
    public async Task A_new_owner_continues_beside_a_retry(GroupOrder order, string first, string later)
    {
        Member member = await Member.JoinAsync(broker, order: order);
        await member.SettleAsync(Settlement.Return, (await member.PollAsync(max: 1))[0], Member.LongBackoff);
        await member.LeaveAsync();
        member = await Member.JoinAsync(broker);

        Assert.Equal(first, await member.ConsumeAsync());
        broker.Time.Advance(Member.LongBackoff);
        Assert.Equal(later, await member.ConsumeAsync());
    }

    [Fact]
    public async Task A_commit_from_outside_the_group_settles_the_retries_too()
    {
        Member member = await Member.JoinAsync(broker);
        await member.SettleAsync(Settlement.Return, (await member.PollAsync())[0], Member.LongBackoff);
        await member.LeaveAsync();

        await broker.Groups.CommitAsync(new("billing", null, [new(partition, new Offset(3))]), default);

        Assert.Equal((3, 0), await PositionAsync());
    }

    [Fact]
    public async Task A_member_of_a_shared_group_commits_only_its_own_leases()
    {
        await (await Member.JoinAsync(broker, GroupType.Shared)).PollAsync(max: 1);

        Assert.Equal("bc", await (await Member.JoinAsync(broker, GroupType.Shared)).ConsumeAsync());

        Assert.Equal((0, 1), await PositionAsync());
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task A_new_leader_delivers_retries_and_other_messages_in_offset_order(int failed)
    {
        Member member = await Member.JoinAsync(broker);
        await member.SettleAsync(Settlement.Return, (await member.PollAsync())[failed], TimeSpan.Zero);

        Assert.Equal("abc", await (await RestartAsync(member)).ConsumeAsync());
    }

    [Fact]
    public async Task A_new_leader_rejects_a_transactional_commit_that_it_cannot_apply_completely()
    {
        Member member = await Member.JoinAsync(broker);
        IReadOnlyList<Delivered> batch = await member.PollAsync();
        await member.SettleAsync(Settlement.Return, batch[0], Member.LongBackoff);
        member = await RestartAsync(member);

        Assert.Equal(ErrorCode.UnknownReceipt, await member.CommitAsync(batch[2], await BeginAsync()));
    }

    [Fact]
    public async Task A_transactional_commit_after_a_rebalance_is_rejected_if_it_would_spare_a_lease()
    {
        Member member = await Member.JoinAsync(broker, order: GroupOrder.Key);
        IReadOnlyList<Delivered> batch = await member.PollAsync();
        await member.LeaveAsync();
        member = await Member.JoinAsync(broker);

        Assert.Equal(ErrorCode.UnknownReceipt, await member.CommitAsync(batch[^1], await BeginAsync()));
    }

    [Fact]
    public async Task A_new_owner_waits_for_the_transaction_of_its_predecessor()
    {
        Member member = await Member.JoinAsync(broker);
        TransactionReference transaction = await BeginAsync();
        await member.SettleAsync(Settlement.Acknowledge, (await member.PollAsync())[0], transaction: transaction);
        await member.LeaveAsync();
        member = await Member.JoinAsync(broker);

        Assert.Empty(await member.PollAsync());
        await EndAsync(transaction, isCommit: false);
        Assert.Equal("abc", await member.ConsumeAsync());
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public async Task A_commit_spares_the_message_of_an_open_transaction(bool hasOffset, bool restarts)
    {
        Member member = await Member.JoinAsync(broker);
        IReadOnlyList<Delivered> batch = await member.PollAsync();
        TransactionReference transaction = await BeginAsync();
        await (
            hasOffset ? member.CommitAsync(batch[0], transaction) : member.SettleAsync(Settlement.Acknowledge, batch[0], null, transaction)
        );
        Member current = restarts ? await RestartAsync(member) : member;

        await current.CommitAsync(batch[2]);
        await EndAsync(transaction, isCommit: false);
        await current.CommitAsync(batch[2]); // an automatic commit repeats its offset

        Assert.Equal(restarts ? "abc" : "a", await current.ConsumeAsync());
    }

    [Fact]
    public async Task T11_retention_waits_for_a_transaction_of_an_earlier_leader()
    {
        Member member = await Member.JoinAsync(broker, GroupType.Shared);
        await member.SettleAsync(Settlement.Reject, (await member.PollAsync())[0], null, await BeginAsync());
        await RestartAsync(member);
        await broker.Topics.AlterAsync("orders", new() { RetentionMillis = 1000 }, null, default);
        broker.Time.Advance(TimeSpan.FromMinutes(1));

        await broker.CleanAsync("orders");
        await broker.CleanAsync("orders");

        Assert.Equal(Offset.Zero, broker.LoopOf(partition).LogStart);
    }

    [Fact]
    public async Task A_nack_dead_letters_the_messages_that_were_deleted_during_their_lease()
    {
        Member member = await Member.JoinAsync(broker);
        Delivered first = (await member.PollAsync())[0];
        (await broker.Partitions.DeleteMessagesAsync(partition, new Offset(2), default)).Require();

        await broker.WhileTimePassesAsync(() =>
            member.SettleAsync(Settlement.Return, first with { Receipt = first.Receipt with { Count = 3 } }, TimeSpan.Zero)
        );

        Assert.Equal("c", await member.ConsumeAsync());
        Assert.Equal(2, (await broker.Redrives.PlanAsync("orders.dlq", new(), "", static _ => true, default)).Require().Letters);
    }

    [Fact]
    public async Task An_aborted_commit_in_a_shared_group_ends_only_the_leases_that_it_covers()
    {
        Worker worker = new(broker.Groups, "billing", "orders");
        Delivered first = Assert.Single(await worker.PollAsync(max: 1, TimeSpan.FromSeconds(30)));
        await new Worker(broker.Groups, "billing", "orders", "other").PollAsync(visibility: LongTimeout);
        TransactionReference transaction = await BeginAsync();
        CommitRequest commit = new("billing", null, [new(partition, first.Offset.Next)]) { Transaction = transaction.Producer };
        Assert.Equal(ErrorCode.None, (await broker.Groups.CommitAsync(commit, default)).Code);

        await EndAsync(transaction, isCommit: false);

        Assert.Equal("a", Assert.Single(await worker.PollAsync(visibility: LongTimeout)).Value);
        broker.Time.Advance(TimeSpan.FromMinutes(1));
        Assert.Empty(await worker.PollAsync());
    }

    [Fact]
    public async Task A_member_can_repeat_an_aborted_commit()
    {
        Member member = await Member.JoinAsync(broker);
        IReadOnlyList<Delivered> batch = await member.PollAsync();
        foreach (bool isCommit in (bool[])[false, true])
        {
            TransactionReference transaction = await BeginAsync();
            Assert.Equal(ErrorCode.None, await member.CommitAsync(batch[2], transaction));
            await EndAsync(transaction, isCommit);
        }

        Assert.Equal((3, 0), await PositionAsync());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_transaction_with_offsets_keeps_its_rejection_and_the_reason(bool restarts)
    {
        TopicPartition deadLetters = await broker.CreateAsync("orders.dlq");
        Member member = await Member.JoinAsync(broker);
        IReadOnlyList<Delivered> batch = await member.PollAsync();
        TransactionReference transaction = await BeginAsync();
        await member.SettleAsync(Settlement.Reject, batch[1], null, transaction);
        Assert.Equal(ErrorCode.None, await member.CommitAsync(batch[2], transaction));
        Assert.Equal(ErrorCode.UnknownReceipt, await member.SettleAsync(Settlement.Reject, batch[0], null, transaction));
        Member current = restarts ? await RestartAsync(member) : member;

        await EndAsync(transaction, isCommit: true);

        Assert.Empty(await current.PollAsync());
        await broker.AdvanceUntilAsync(() => broker.LoopOf(deadLetters).StableEnd > Offset.Zero, "the message is dead-lettered");
        Assert.Equal(
            1,
            (await broker.Redrives.PlanAsync("orders.dlq", new() { Reason = "malformed" }, "", static _ => true, default)).Require().Letters
        );
    }

    [Theory]
    [Trait("Speed", "Slow")]
    [InlineData(GroupType.Exclusive)]
    [InlineData(GroupType.Shared)]
    public async Task T11_a_reset_fails_while_a_transaction_could_undo_it(GroupType type)
    {
        Member member = await Member.JoinAsync(broker, type);
        TransactionReference transaction = await BeginAsync();
        await member.CommitAsync((await member.PollAsync())[2], transaction);
        await member.LeaveAsync();

        Assert.Equal(ErrorCode.PreconditionFailed, await ResetAsync(new ResetTarget.Earliest()));
        await EndAsync(transaction, isCommit: true);
        Assert.Equal(ErrorCode.None, await ResetAsync(new ResetTarget.Earliest()));

        Assert.Equal("abc", await (await Member.JoinAsync(broker, type)).ConsumeAsync());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_forward_reset_revives_no_delayed_message(bool isPurged)
    {
        await broker.GroupAdmin.DeclareAsync(DeclaredGroups.OfOrders);
        long cancelled = await broker.DelayAsync(partition, "cancelled", Member.LongBackoff);
        await (
            isPurged
                ? broker.Purges.PurgeAsync(new("orders", "billing", IsDryRun: false), default).AsTask()
                : (Task)broker.Api.ActAsync(JobAction.Cancel, cancelled)
        );
        await broker.DelayAsync(partition, "kept", Member.LongBackoff);

        Assert.Equal(ErrorCode.None, await ResetAsync(new ResetTarget.Latest()));

        broker.Time.Advance(Member.LongBackoff);
        Assert.Equal("kept", Assert.Single(await broker.PollSoonAsync(new Worker(broker.Groups, "billing", "orders"))).Value);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_backward_reset_revives_only_the_delayed_messages_of_its_range(bool isPurged)
    {
        await broker.GroupAdmin.DeclareAsync(DeclaredGroups.OfOrders);
        long earlier = await broker.DelayAsync(partition, "earlier", Member.LongBackoff);
        long replayed = await broker.DelayAsync(partition, "replayed", Member.LongBackoff);
        await (
            isPurged
                ? broker.Purges.PurgeAsync(new("orders", "billing", IsDryRun: false), default).AsTask()
                : (Task)Task.WhenAll(broker.Api.ActAsync(JobAction.Cancel, earlier), broker.Api.ActAsync(JobAction.Cancel, replayed))
        );
        Assert.Equal(ErrorCode.None, await ResetAsync(new ResetTarget.Latest()));

        Assert.Equal(ErrorCode.None, await ResetAsync(new ResetTarget.ToOffset(new Offset(replayed))));

        broker.Time.Advance(Member.LongBackoff);
        Assert.Equal("replayed", Assert.Single(await broker.PollSoonAsync(new Worker(broker.Groups, "billing", "orders"))).Value);
    }

    [Fact]
    public async Task A_forward_reset_revives_nothing_if_the_log_start_has_reached_its_target()
    {
        await broker.GroupAdmin.DeclareAsync(DeclaredGroups.OfOrders);
        await broker.Api.ActAsync(JobAction.Cancel, await broker.DelayAsync(partition, "cancelled", Member.LongBackoff));
        Offset target = broker.LoopOf(partition).LogEnd;
        await broker.DelayAsync(partition, "kept", Member.LongBackoff * 2);
        (await broker.Routes.DeleteMessagesAsync(partition, target, default)).Require();
        Assert.Equal(target, broker.LoopOf(partition).LogStart);

        Assert.Equal(ErrorCode.None, await ResetAsync(new ResetTarget.ToOffset(target)));

        broker.Time.Advance(Member.LongBackoff * 2);
        Assert.Equal("kept", Assert.Single(await broker.PollSoonAsync(new Worker(broker.Groups, "billing", "orders"))).Value);
    }

    private async Task<ErrorCode> ResetAsync(ResetTarget target)
    {
        Task<Result<IReadOnlyList<PositionChange>>> reset = broker
            .Groups.ResetOffsetsAsync(new("billing", "orders", target, IsDryRun: false), default)
            .AsTask();
        await broker.WhileTimePassesAsync(() => reset);
        return (await reset).Error.Code;
    }

    private Task<TransactionReference> BeginAsync() => TransactionSteps.BeginAsync(broker, "billing-1", LongTimeout);

    private async Task EndAsync(TransactionReference transaction, bool isCommit) =>
        (await broker.Transactions.EndAsync(transaction, isCommit, default)).Require();

    private async Task<(long Committed, long Lag)> PositionAsync()
    {
        GroupPartition position = await broker.Groups.PositionOfAsync();
        return (position.Committed.Value, position.Lag);
    }

    private async Task<Member> RestartAsync(Member member)
    {
        await broker.DisposeAsync();
        broker = TestBroker.Open(broker.Disk);
        return member with { Broker = broker };
    }
}
