using GoQueue.Broker.Operations;
using GoQueue.Broker.Tests.Fixtures;
using GoQueue.Broker.Transactions;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Metadata.Transactions;
using GoQueue.Storage.Directories;
using GoQueue.Testing;
using static GoQueue.Broker.Tests.Transactions.TransactionSteps;

namespace GoQueue.Broker.Tests.Transactions;

/// <summary>Transactions from begin to end on one broker.</summary>
public sealed class CoordinatorTests
{
    [Fact]
    public async Task A_transaction_over_several_partitions_is_committed_in_all_of_them()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition[] partitions = await TopicsAsync(broker, 3);
        TransactionReference transaction = await BeginAsync(broker, "billing");
        foreach (TopicPartition partition in partitions)
        {
            Assert.True((await PublishAsync(broker, partition, transaction.Producer, "a")).IsOk);
            Assert.True((await PublishAsync(broker, partition, transaction.Producer, "b", "c")).IsOk);
        }

        TransactionImage open = Assert.Single((await broker.Transactions.ListAsync(default)).Value.Open);
        Assert.Equal((TransactionState.Ongoing, 3), (open.State, open.Partitions.Count));

        ProducerIdentity next = (await broker.Transactions.EndAsync(transaction, isCommit: true, default)).Value;

        Assert.Equal(transaction.Producer with { Epoch = 1 }, next);
        await Eventually.TrueAsync(
            async () => (await broker.Transactions.ListAsync(default)).Value.OpenCount == 0,
            "every partition has its marker"
        );
        Assert.True((await PublishAsync(broker, partitions[0], next, "of the next")).IsOk);
        Assert.Equal(
            ErrorCode.None,
            (await broker.Transactions.EndAsync(transaction with { Producer = next }, isCommit: false, default)).Error.Code
        );
    }

    [Theory]
    [InlineData("begin")]
    [InlineData("register")]
    [InlineData("publish")]
    [InlineData("end")]
    [Trait("Speed", "Slow")]
    public async Task What_waits_for_the_markers_of_the_transaction_before_goes_on_as_soon_as_they_are_written(string step)
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition[] partitions = await TopicsAsync(broker, 2);
        TransactionReference before = await BeginAsync(broker, "billing");
        TransactionReference next = before with { Producer = before.Producer with { Epoch = 1 } };
        await PublishAsync(broker, partitions[0], before.Producer, "a");
        broker.Turns.Hold();
        Task ending = broker.Transactions.EndAsync(before, isCommit: true, default).AsTask();
        await BeginAsync(broker, "behind the end");

        Task<Error> waiting = StepAsync();
        await BeginAsync(broker, "behind the step");
        Assert.False(waiting.IsCompleted);
        broker.Turns.Release();

        await Eventually.TrueAsync(() => waiting.IsCompleted && ending.IsCompleted, "both are answered while the clock stands still");
        Assert.Equal(default, await waiting);

        async Task<Error> StepAsync() =>
            step switch
            {
                "begin" => (await broker.Transactions.BeginAsync(new BeginRequest("billing", null, string.Empty), default)).Error,
                "register" => await broker.Transactions.RegisterAsync(next, [partitions[1]], default),
                "publish" => (await PublishAsync(broker, partitions[1], next.Producer, "b")).Error,
                _ => (await broker.Transactions.EndAsync(next, isCommit: false, default)).Error,
            };
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_write_is_refused_when_the_markers_of_the_transaction_before_take_too_long()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition[] partitions = await TopicsAsync(broker, 2);
        TransactionReference before = await BeginAsync(broker, "billing");
        await PublishAsync(broker, partitions[0], before.Producer, "a");
        broker.Turns.Hold();
        Task ending = broker.Transactions.EndAsync(before, isCommit: true, default).AsTask();
        await BeginAsync(broker, "behind the end");

        Task<PublishReceipt> written = PublishAsync(broker, partitions[1], before.Producer with { Epoch = 1 }, "b");
        await broker.WhileTimePassesAsync(() => written);
        broker.Turns.Release();
        await ending;

        Assert.Equal(ErrorCode.ConcurrentTransactions, (await written).Error.Code);
    }

    [Fact]
    public async Task The_same_end_is_answered_again_and_everything_else_after_it_is_refused()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await broker.CreateAsync("orders");
        TransactionReference committed = await BeginAsync(broker, "billing");
        await PublishAsync(broker, partition, committed.Producer, "a");
        Result<ProducerIdentity> first = await broker.Transactions.EndAsync(committed, isCommit: true, default);

        Assert.Equal(first.Value, (await broker.Transactions.EndAsync(committed, isCommit: true, default)).Value);
        Assert.Equal(ErrorCode.TransactionEnded, (await broker.Transactions.EndAsync(committed, isCommit: false, default)).Error.Code);
        Assert.Equal(ErrorCode.TransactionEnded, (await broker.Transactions.RegisterAsync(committed, [partition], default)).Code);
        Assert.Equal(ErrorCode.TransactionEnded, (await broker.Transactions.CheckAsync(committed, default)).Code);
        Assert.False((await PublishAsync(broker, partition, committed.Producer, "late")).IsOk);

        TransactionReference aborted = await BeginAsync(broker, "billing");
        await PublishAsync(broker, partition, aborted.Producer, "b");
        Assert.True((await broker.Transactions.EndAsync(aborted, isCommit: false, default)).IsOk);
        Assert.True((await broker.Transactions.EndAsync(aborted, isCommit: false, default)).IsOk);
        Assert.Equal(ErrorCode.TransactionEnded, (await broker.Transactions.EndAsync(aborted, isCommit: true, default)).Error.Code);
    }

    [Fact]
    public async Task Unknown_and_foreign_transactions_are_told_apart_from_ended_ones()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await broker.CreateAsync("orders");
        TransactionReference mine = await BeginAsync(broker, "mine");
        TransactionReference other = await BeginAsync(broker, "other");

        Assert.Equal(
            ErrorCode.UnknownTransaction,
            (await broker.Transactions.EndAsync(new("nobody's", new(new ProducerId(77), 0)), isCommit: true, default)).Error.Code
        );
        Assert.Equal(
            ErrorCode.UnknownTransaction,
            (await broker.Transactions.EndAsync(mine with { Producer = other.Producer }, isCommit: true, default)).Error.Code
        );
        Assert.Equal(
            ErrorCode.UnknownTransaction,
            (await broker.Transactions.CheckAsync(mine with { Producer = other.Producer }, default)).Code
        );
        Assert.Equal(ErrorCode.UnknownTransaction, (await PublishAsync(broker, partition, new(new ProducerId(77), 0), "a")).Error.Code);
        Assert.Equal(
            ErrorCode.InvalidArgument,
            (await broker.Transactions.BeginAsync(new(new string('x', 10_000), null, ""), default)).Error.Code
        );
        Assert.Equal(
            ErrorCode.InvalidArgument,
            (await broker.Transactions.BeginAsync(new("a", TimeSpan.FromMinutes(16), ""), default)).Error.Code
        );
        Assert.Equal(ErrorCode.UnknownTransaction, (await broker.Transactions.CancelAsync("nobody's", default)).Error.Code);
        Assert.True((await broker.Transactions.EndAsync(mine, isCommit: true, default)).IsOk);
        Assert.Equal(ErrorCode.TransactionEnded, (await broker.Transactions.CancelAsync("mine", default)).Error.Code);
    }

    [Fact]
    public async Task A_newer_client_with_the_same_id_aborts_what_is_open_and_fences_the_older()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await broker.CreateAsync("orders");
        TransactionReference old = await BeginAsync(broker, "billing");
        await PublishAsync(broker, partition, old.Producer, "a");

        TransactionReference fresh = default;
        await broker.WhileTimePassesAsync(async () => fresh = await BeginAsync(broker, "billing"));

        Assert.Equal(ErrorCode.InvalidProducerEpoch, (await broker.Transactions.EndAsync(old, isCommit: true, default)).Error.Code);
        Assert.Equal(ErrorCode.InvalidProducerEpoch, (await PublishAsync(broker, partition, old.Producer, "b")).Error.Code);
        Assert.True((await PublishAsync(broker, partition, fresh.Producer, "c")).IsOk);
        Assert.True((await broker.Transactions.EndAsync(fresh, isCommit: true, default)).IsOk);
    }

    /// <summary>The client dies after each of its steps; nothing stays open.</summary>
    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    [Trait("Speed", "Slow")]
    public async Task What_a_dead_client_leaves_is_aborted_after_its_time_out(int partitions)
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition[] topics = await TopicsAsync(broker, 2);
        TransactionReference transaction = await BeginAsync(broker, "billing", TimeSpan.FromSeconds(10));
        foreach (TopicPartition partition in topics.Take(partitions))
        {
            await PublishAsync(broker, partition, transaction.Producer, "a");
        }

        broker.Time.Advance(TimeSpan.FromSeconds(9));
        Assert.Equal(1, (await broker.Transactions.ListAsync(default)).Value.OpenCount);
        await broker.WhileTimePassesAsync(() =>
            Eventually.TrueAsync(async () => (await broker.Transactions.ListAsync(default)).Value.OpenCount == 0, "it is aborted")
        );

        Error late = (await broker.Transactions.EndAsync(transaction, isCommit: true, default)).Error;
        Assert.Equal(ErrorCode.TransactionEnded, late.Code);
        Assert.Contains("exceeded its timeout of 10000 ms", late.Detail, StringComparison.Ordinal);
        // as REST asks before it publishes
        Assert.Equal(ErrorCode.TransactionEnded, (await broker.Transactions.CheckAsync(transaction, default)).Code);
        Assert.False((await PublishAsync(broker, topics[0], transaction.Producer, "late")).IsOk);
        Assert.True((await broker.Transactions.EndAsync(transaction, isCommit: false, default)).IsOk);
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_transaction_that_follows_another_at_once_has_its_whole_time_out_before_it_writes()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await broker.CreateAsync("orders");
        TransactionReference slow = await FollowAsync("slow", TimeSpan.FromMinutes(15));
        await FollowAsync("gone", TimeSpan.FromSeconds(1));

        broker.Time.Advance(TimeSpan.FromSeconds(12));
        await broker.WhileTimePassesAsync(() =>
            Eventually.TrueAsync(
                async () => await StateOfAsync("gone") == TransactionState.Empty,
                "nothing is kept for a client that does not come"
            )
        );

        Assert.True((await PublishAsync(broker, partition, slow.Producer, "after long work")).IsOk);
        Assert.True((await broker.Transactions.EndAsync(slow, isCommit: true, default)).IsOk);
        Assert.EndsWith("=after long work", (await broker.ReadAllAsync(partition))[^1], StringComparison.Ordinal);

        async Task<TransactionReference> FollowAsync(string id, TimeSpan timeout)
        {
            TransactionReference first = await BeginAsync(broker, id, timeout);
            await PublishAsync(broker, partition, first.Producer, "a");
            ProducerIdentity next = (await broker.Transactions.EndAsync(first with { GoesOn = true }, isCommit: true, default)).Value;
            await Eventually.TrueAsync(
                async () =>
                {
                    broker.Time.Advance(TimeSpan.FromMilliseconds(10));
                    return await StateOfAsync(id) is TransactionState.Ready or TransactionState.Empty;
                },
                "it is ended everywhere"
            );
            return first with { Producer = next };
        }

        async Task<TransactionState?> StateOfAsync(string id) =>
            (await broker.Transactions.ListAsync(default)).Value.TryGet(id, out TransactionImage? known) ? known.State : null;
    }

    [Fact]
    public async Task A_producer_that_stops_its_heartbeats_loses_its_transaction_before_the_time_out()
    {
        await using TestBroker broker = TestBroker.Open();
        TransactionReference silent = await BeginAsync(broker, "silent", TimeSpan.FromMinutes(15));
        TransactionReference quiet = await BeginAsync(broker, "without heartbeats", TimeSpan.FromMinutes(15));
        Assert.Equal("silent", (await broker.Transactions.HeartbeatAsync(silent.Producer, default)).Value!.Name);
        Assert.Null((await broker.Transactions.HeartbeatAsync((await broker.Producers.InitProducerAsync(default)).Value, default)).Value);
        Assert.Equal(
            ErrorCode.UnknownProducer,
            (await broker.Transactions.HeartbeatAsync(new(new ProducerId(1 << 20), 0), default)).Error.Code
        );

        broker.Time.Advance(TimeSpan.FromSeconds(31));
        await broker.WhileTimePassesAsync(() =>
            Eventually.TrueAsync(async () => (await broker.Transactions.ListAsync(default)).Value.OpenCount == 1, "it is aborted")
        );

        Assert.Equal(ErrorCode.TransactionEnded, (await broker.Transactions.HeartbeatAsync(silent.Producer, default)).Error.Code);
        Assert.True((await broker.Transactions.EndAsync(quiet, isCommit: true, default)).IsOk);
    }

    [Fact]
    public async Task A_decision_survives_a_crash_before_its_markers_and_is_carried_out_after_it()
    {
        VirtualDisk disk = new();
        TestBroker killed = TestBroker.Open(disk);
        TopicPartition partition = await killed.CreateAsync("orders");
        TransactionReference transaction = await BeginAsync(killed, "billing");
        await PublishAsync(killed, partition, transaction.Producer, "a");
        killed.Turns.Hold();
        Task<Result<ProducerIdentity>> committing = killed.Transactions.EndAsync(transaction, isCommit: true, default).AsTask();
        await Eventually.TrueAsync(
            async () => (await killed.Transactions.ListAsync(default)).Value.Open.Single().State == TransactionState.Committing,
            "it is decided"
        );
        Assert.False(committing.IsCompleted);
        disk.Crash(CrashMode.DropUnflushed);

        await using TestBroker broker = TestBroker.Open(disk);
        broker.Time.Advance(TimeSpan.FromSeconds(2));
        await broker.WhileTimePassesAsync(() =>
            Eventually.TrueAsync(async () => (await broker.Transactions.ListAsync(default)).Value.OpenCount == 0, "it is carried out")
        );
        Assert.True((await broker.Transactions.EndAsync(transaction, isCommit: true, default)).IsOk);
    }

    [Fact]
    public async Task A_topic_that_is_deleted_does_not_keep_its_transactions_open()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition[] partitions = await TopicsAsync(broker, 2);
        TransactionReference transaction = await BeginAsync(broker, "billing");
        foreach (TopicPartition partition in partitions)
        {
            await PublishAsync(broker, partition, transaction.Producer, "a");
        }

        Assert.True((await broker.Topics.DeleteAsync("topic0", default)).IsOk);

        Assert.True((await broker.Transactions.EndAsync(transaction, isCommit: true, default)).IsOk);
        await Eventually.TrueAsync(async () => (await broker.Transactions.ListAsync(default)).Value.OpenCount == 0, "it is ended");
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task Ten_thousand_transactions_may_be_open_and_one_may_write_to_a_thousand_partitions()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition first = await broker.CreateAsync("orders", partitions: 1000);
        TopicPartition[] partitions = [.. Enumerable.Range(0, 1000).Select(index => first with { Partition = new(index) })];
        TransactionReference wide = await BeginAsync(broker, "wide");
        PublishReceipt[] written = await Task.WhenAll(partitions.Select(partition => PublishAsync(broker, partition, wide.Producer, "a")));
        Assert.All(written, static receipt => Assert.True(receipt.IsOk, receipt.Error.ToString()));

        Result<TransactionImage>[] open = await Task.WhenAll(
            Enumerable.Range(0, 10_000).Select(i => broker.Transactions.BeginAsync(new($"t{i}", null, ""), default).AsTask())
        );
        Assert.All(open, one => Assert.True(one.IsOk));
        Assert.Equal(10_001, (await broker.Transactions.ListAsync(default)).Value.OpenCount);
        Assert.Empty(await ReadAsync());

        Assert.True((await broker.Transactions.EndAsync(wide, isCommit: true, default)).IsOk);
        await Eventually.TrueAsync(
            async () => (await broker.Transactions.ListAsync(default)).Value.OpenCount == 10_000,
            "the wide one is ended everywhere"
        );
        Assert.Equal(Enumerable.Repeat("0=a", 1000), await ReadAsync());

        async Task<List<string>> ReadAsync()
        {
            List<string> read = [];
            foreach (TopicPartition partition in partitions)
            {
                read.AddRange(await broker.ReadAllAsync(partition));
            }

            return read;
        }
    }
}
