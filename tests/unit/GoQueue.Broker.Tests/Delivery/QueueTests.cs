using GoQueue.Broker.Groups;
using GoQueue.Broker.PartitionLoops;
using GoQueue.Broker.Tests.Fixtures;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Topics;
using GoQueue.Storage.Directories;
using GoQueue.Testing;

namespace GoQueue.Broker.Tests.Delivery;

/// <summary>Leases, acknowledgements, retries and dead letters on one broker, with the clock in the test's hand.</summary>
public sealed class QueueTests
{
    private static readonly TimeSpan Visibility = TimeSpan.FromSeconds(30);

    [Fact]
    public async Task Workers_share_a_topic_and_every_message_is_done_once()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await broker.CreateAsync("orders", partitions: 3);
        for (int i = 0; i < 30; i++)
        {
            await broker.PublishAsync(partition with { Partition = new PartitionIndex(i % 3) }, Batches.Of($"m{i}"));
        }

        List<string> done = [];
        Worker[] workers = [new(broker.Groups, "billing", "orders", "a"), new(broker.Groups, "billing", "orders", "b")];
        while (done.Count < 30)
        {
            foreach (Worker worker in workers)
            {
                IReadOnlyList<Delivered> got = await worker.PollAsync(max: 4);
                Assert.All(got, message => Assert.Equal(1, message.Attempt));
                Assert.All(await worker.AckAsync(got), code => Assert.Equal(ErrorCode.None, code));
                done.AddRange(got.Select(message => message.Value));
            }
        }

        Assert.Equal(Enumerable.Range(0, 30).Select(i => $"m{i}").Order(), done.Order());
        Assert.Empty(await workers[0].PollAsync());
        Assert.Equal(30, (await new Worker(broker.Groups, "audit", "orders").PollAsync()).Count); // another group has its own view
    }

    /// <summary>
    /// Goal: one poll finds the most urgent message of all partitions. Method: polls that one partition alone could fill, wherever they
    /// begin.
    /// </summary>
    [Fact]
    public async Task P1_a_poll_begins_where_the_most_urgent_message_is()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await broker.CreateAsync("orders", partitions: 4);
        Worker worker = new(broker.Groups, "billing", "orders");
        for (int i = 0; i < 4; i++)
        {
            await broker.PublishAsync(
                partition with
                {
                    Partition = new PartitionIndex(i),
                },
                Batches.Of([.. Enumerable.Range(0, 50).Select(static n => $"m{n}")])
            );
        }

        foreach (PriorityLane lane in new[] { PriorityLane.High, PriorityLane.Critical })
        {
            for (int i = 0; i < 3; i++)
            {
                using RecordBatchBuilder builder = new();
                builder.Reset(lane: lane);
                builder.TryAppend(new UnixMillis(1), default, System.Text.Encoding.UTF8.GetBytes($"{lane}"), int.MaxValue);
                await broker.PublishAsync(partition with { Partition = new PartitionIndex(i) }, builder.Build());
            }
        }

        for (int i = 0; i < 3; i++)
        {
            Assert.Equal("Critical", Assert.Single(await worker.PollAsync(max: 1)).Value);
        }
    }

    [Fact]
    public async Task A_poll_brings_only_the_batches_that_hold_its_messages()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await broker.CreateAsync("orders");
        for (int i = 0; i < 20; i++)
        {
            await broker.PublishAsync(partition, Batches.Of($"m{i}", $"n{i}"));
        }

        using PollResult polled = (
            await broker.Groups.PollAsync(new PollRequest("billing", ["orders"], 3, 1 << 20, TimeSpan.Zero, null), CancellationToken.None)
        ).Value;

        Assert.Equal(3, polled.MessageCount);
        Assert.Equal([new Offset(0), new Offset(2)], Assert.Single(polled.Partitions).Slices.SelectMany(BaseOffsets));

        static IEnumerable<Offset> BaseOffsets(BufferSlice slice)
        {
            List<Offset> offsets = [];
            foreach (ReadOnlySpan<byte> batch in new RecordBatchSequence(slice.Span))
            {
                offsets.Add(new RecordBatchHeader(batch).BaseOffset);
            }

            return offsets;
        }
    }

    [Fact]
    public async Task A_slow_read_does_not_shorten_the_lease()
    {
        VirtualDisk disk = new();
        await using (TestBroker before = TestBroker.Open(disk))
        {
            await before.PublishAsync(await before.CreateAsync("orders"), Batches.Of("a"));
        }

        await using TestBroker broker = TestBroker.Open(disk);
        Worker worker = new(broker.Groups, "billing", "orders");
        broker.Reads.Hold();
        Task<IReadOnlyList<Delivered>> polling = worker.PollAsync();
        await Eventually.TrueAsync(() => broker.Reads.Waiting > 0, "the poll reads");
        broker.Time.Advance(Visibility * 0.75);
        broker.Reads.Release();
        IReadOnlyList<Delivered> got = await polling;

        broker.Time.Advance(Visibility * 0.75);

        Assert.Equal([ErrorCode.None], await worker.AckAsync(got));
    }

    [Fact]
    public async Task What_is_given_back_comes_again_in_offset_order_however_it_came_back()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await broker.CreateAsync("orders");
        await broker.PublishAsync(partition, Batches.Of("a", "b", "c"));
        Worker worker = new(broker.Groups, "billing", "orders");
        IReadOnlyList<Delivered> got = await worker.PollAsync();
        foreach (Delivered message in got.Reverse())
        {
            Assert.Equal([ErrorCode.None], await worker.SettleAsync(Settlement.Extend, [message], TimeSpan.Zero));
            broker.Time.Advance(TimeSpan.FromMilliseconds(1));
        }

        Assert.Equal(["a", "b", "c"], (await worker.PollAsync()).Select(message => message.Value));
    }

    [Fact]
    public async Task Q2_what_was_acknowledged_never_comes_back_and_the_rest_does_after_a_crash()
    {
        VirtualDisk disk = new();
        TestBroker first = TestBroker.Open(disk);
        TopicPartition partition = await first.CreateAsync("orders");
        await first.PublishAsync(partition, Batches.Of("a", "b", "c", "d", "e"));
        Worker worker = new(first.Groups, "billing", "orders");
        IReadOnlyList<Delivered> got = await worker.PollAsync(max: 4);
        Assert.All(await worker.AckAsync(got[1], got[2]), code => Assert.Equal(ErrorCode.None, code));
        disk.Crash(CrashMode.Tear);

        await using TestBroker second = TestBroker.Open(disk);
        IReadOnlyList<Delivered> again = await new Worker(second.Groups, "billing", "orders").PollAsync();
        Assert.Equal(["a", "d", "e"], again.Select(message => message.Value));
    }

    [Fact]
    public async Task Q3_a_lapsed_lease_passes_to_another_worker_and_the_late_one_is_told()
    {
        await using TestBroker broker = TestBroker.Open();
        await broker.PublishAsync(await broker.CreateAsync("orders"), Batches.Of("a"));
        Worker slow = new(broker.Groups, "billing", "orders", "slow");
        Worker quick = new(broker.Groups, "billing", "orders", "quick");
        Delivered first = Assert.Single(await slow.PollAsync());
        Assert.Empty(await quick.PollAsync());

        broker.Time.Advance(Visibility);
        Delivered second = await quick.NextAsync(Visibility);
        Assert.Equal((2, "a"), (second.Attempt, second.Value));
        Assert.Equal([ErrorCode.LeaseExpired], await slow.AckAsync(first));
        Assert.Equal([ErrorCode.None], await quick.AckAsync(second));
        Assert.Equal([ErrorCode.UnknownReceipt], await quick.AckAsync(second));
        broker.Time.Advance(Visibility);
        Assert.Empty(await quick.PollAsync());
    }

    [Fact]
    public async Task G8_a_poll_by_a_pattern_finds_topics_that_are_created_while_it_waits()
    {
        await using TestBroker broker = TestBroker.Open();
        await broker.WhileTimePassesAsync(async () =>
        {
            Worker worker = new(broker.Groups, "billing", "orders-*");
            Assert.Empty(await worker.PollAsync());
            Task<IReadOnlyList<Delivered>> waiting = worker.PollAsync(wait: TimeSpan.FromMinutes(10));
            await broker.PublishAsync(await broker.CreateAsync("invoices"), Batches.Of("no"));
            await broker.PublishAsync(await broker.CreateAsync("orders-eu"), Batches.Of("a"));
            Assert.Equal("a", Assert.Single(await waiting.WaitAsync(TimeSpan.FromSeconds(30))).Value);
        });
    }

    [Fact]
    public async Task A_message_given_back_unused_has_not_failed()
    {
        await using TestBroker broker = TestBroker.Open();
        await broker.PublishAsync(await broker.CreateAsync("orders"), Batches.Of("a"));
        Worker worker = new(broker.Groups, "billing", "orders");
        for (int i = 0; i < 10; i++)
        {
            Assert.Equal([ErrorCode.None], await worker.SettleAsync(Settlement.Extend, await worker.PollAsync(), TimeSpan.Zero));
        }

        Assert.Equal("a", Assert.Single(await worker.PollAsync()).Value);
        Assert.False(broker.Topics.Describe("orders.dlq").IsOk);
    }

    [Fact]
    public async Task A_poll_that_waits_gets_what_is_published_and_what_is_returned()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await broker.CreateAsync("orders");
        Worker worker = new(broker.Groups, "billing", "orders", "a");
        Task<IReadOnlyList<Delivered>> waiting = worker.PollAsync(wait: TimeSpan.FromHours(1));
        await broker.PublishAsync(partition, Batches.Of("a"));
        IReadOnlyList<Delivered> got = await waiting.WaitAsync(TimeSpan.FromSeconds(30));
        Assert.Equal("a", Assert.Single(got).Value);

        Task<IReadOnlyList<Delivered>> other = new Worker(broker.Groups, "billing", "orders", "b").PollAsync(wait: TimeSpan.FromHours(1));
        await worker.SettleAsync(Settlement.Return, got, TimeSpan.Zero);
        Assert.Equal("a", Assert.Single(await other.WaitAsync(TimeSpan.FromSeconds(30))).Value);
    }

    [Fact]
    public async Task Mixed_use_one_group_commits_by_offset_while_another_settles_singly()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await broker.CreateAsync("orders");
        await broker.PublishAsync(partition, Batches.Of("a", "b", "c", "d"));
        Worker queue = new(broker.Groups, "queue", "orders");
        await queue.AckAsync((await queue.PollAsync())[2]);

        CommitRequest commit = new("reader", null, [new CommittedPosition(partition, new Offset(2))]);
        Assert.Equal(ErrorCode.None, (await broker.Groups.CommitAsync(commit, CancellationToken.None)).Code);
        Error beyond = await broker.Groups.CommitAsync(
            commit with
            {
                Positions = [new CommittedPosition(partition, new Offset(1000))],
            },
            CancellationToken.None
        );
        Assert.Equal(ErrorCode.OffsetOutOfRange, beyond.Code);
        Assert.Equal(
            ErrorCode.OffsetOutOfRange,
            (
                await broker.Groups.CommitAsync(
                    new CommitRequest("mistyped", null, [new CommittedPosition(partition, new Offset(1000))]),
                    CancellationToken.None
                )
            ).Code
        );
        Assert.DoesNotContain((await broker.Groups.ListAsync(CancellationToken.None)).Value, static group => group.Group == "mistyped");

        GroupPartition stand = Assert.Single((await broker.Groups.DescribeAsync("reader", CancellationToken.None)).Value.Partitions);
        Assert.Equal((new Offset(2), 2L), (stand.Committed, stand.Lag));
        GroupPartition other = Assert.Single((await broker.Groups.DescribeAsync("queue", CancellationToken.None)).Value.Partitions);
        Assert.Equal((new Offset(0), 3L, 3), (other.Committed, other.Lag, other.InFlight));
        Assert.Equal(["0=a", "1=b", "2=c", "3=d"], (await broker.ReadAllAsync(partition)).Where(record => !record.EndsWith('=')).Take(4));
    }

    [Fact]
    public async Task A_reset_says_what_it_would_do_and_then_does_it()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await broker.CreateAsync("orders");
        await broker.PublishAsync(partition, Batches.Of("a", "b", "c"));
        Worker worker = new(broker.Groups, "billing", "orders");
        await worker.AckAsync(await worker.PollAsync());
        Assert.Empty(await worker.PollAsync());

        ResetOffsetsRequest reset = new("billing", "orders", new ResetTarget.ToOffset(new Offset(1)), IsDryRun: true);
        PositionChange change = Assert.Single((await broker.Groups.ResetOffsetsAsync(reset, CancellationToken.None)).Value);
        Assert.Equal(new Offset(1), change.To);
        Assert.Empty(await worker.PollAsync());
        Assert.True((await broker.Groups.ResetOffsetsAsync(reset with { IsDryRun = false }, CancellationToken.None)).IsOk);
        Assert.Equal(["b", "c"], (await worker.PollAsync()).Select(message => message.Value));
    }

    [Fact]
    public async Task A_group_that_is_to_have_read_nothing_begins_anew()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await broker.CreateAsync("orders");
        await broker.PublishAsync(partition, Batches.Of("a", "b"));
        Worker worker = new(broker.Groups, "billing", "orders");
        await worker.AckAsync(await worker.PollAsync());

        Assert.True(
            (
                await broker.Groups.ResetOffsetsAsync(
                    new ResetOffsetsRequest("billing", "orders", new ResetTarget.Unread(), IsDryRun: false),
                    CancellationToken.None
                )
            ).IsOk
        );
        Assert.True(Assert.Single((await broker.Groups.PositionsAsync("billing", [partition], CancellationToken.None)).Value).Next.IsNone);
        Assert.Equal(["a", "b"], (await worker.PollAsync()).Select(message => message.Value));
    }

    [Fact]
    public async Task A_shared_group_that_had_members_is_read_on_after_a_reset()
    {
        await using TestBroker broker = TestBroker.Open();
        await broker.WhileTimePassesAsync(async () =>
        {
            await broker.PublishAsync(await broker.CreateAsync("orders"), Batches.Of("a"));
            Result<Membership> joined = await broker.Groups.JoinAsync(
                new JoinRequest("billing", ["orders"], GroupType.Shared, null, null, "here"),
                CancellationToken.None
            );
            Assert.Equal(ErrorCode.None, (await broker.Groups.LeaveAsync("billing", joined.Value.Member, CancellationToken.None)).Code);
            await Eventually.TrueAsync(
                async () => (await broker.Groups.DescribeAsync("billing", CancellationToken.None)).Value.Members.Count == 0,
                "the member is out"
            );
            Worker worker = new(broker.Groups, "billing", "orders");
            await worker.AckAsync(await worker.PollAsync());

            Assert.True(
                (
                    await broker.Groups.ResetOffsetsAsync(
                        new ResetOffsetsRequest("billing", "orders", new ResetTarget.Earliest(), IsDryRun: false),
                        CancellationToken.None
                    )
                ).IsOk
            );
            Assert.Equal("a", Assert.Single(await worker.PollAsync()).Value);
        });
    }

    [Fact]
    public async Task A_consumer_that_never_settles_holds_at_most_a_thousand_messages_and_stops_nobody()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await broker.CreateAsync("orders");
        for (int i = 0; i < 15; i++)
        {
            await broker.PublishAsync(partition, Batches.Of([.. Enumerable.Range(0, 100).Select(j => $"m{i}-{j}")]));
        }

        Worker greedy = new(broker.Groups, "billing", "orders", "greedy");
        int taken = 0;
        for (int i = 0; i < 20; i++)
        {
            taken += (await greedy.PollAsync(max: 150)).Count;
        }

        Assert.Equal(1000, taken);
        Assert.Equal(500, (await new Worker(broker.Groups, "billing", "orders", "other").PollAsync(max: 10_000)).Count);
    }

    [Fact]
    public async Task A_consumer_with_all_it_may_have_waits_until_it_has_settled_something()
    {
        await using TestBroker broker = TestBroker.Open();
        await broker.PublishAsync(await broker.CreateAsync("orders"), Batches.Of([.. Enumerable.Range(0, 1001).Select(i => $"m{i}")]));
        Worker worker = new(broker.Groups, "billing", "orders");
        IReadOnlyList<Delivered> all = await worker.PollAsync(max: 10_000);
        Assert.Equal(1000, all.Count);

        Task<IReadOnlyList<Delivered>> waiting = worker.PollAsync(wait: TimeSpan.FromSeconds(20));
        Assert.False(waiting.IsCompleted);
        await worker.AckAsync(all[500]);
        Assert.Equal("m1000", Assert.Single(await waiting.WaitAsync(TimeSpan.FromSeconds(30))).Value);
    }

    [Fact]
    public async Task Who_waits_for_messages_sleeps_through_acknowledgements_and_wakes_for_a_message()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await broker.CreateAsync("orders");
        await broker.PublishAsync(partition, Batches.Of("a", "b", "c"));
        Worker worker = new(broker.Groups, "billing", "orders");
        IReadOnlyList<Delivered> all = await worker.PollAsync();

        ILeaderPartition leader = broker.LoopOf(partition);
        Task waiting = leader.WaitForMessagesAsync(leader.StableEnd, TimeSpan.FromHours(1), CancellationToken.None).AsTask();
        foreach (Delivered message in all)
        {
            await worker.AckAsync(message);
        }

        Assert.False(waiting.IsCompleted);
        await broker.PublishAsync(partition, Batches.Of("d"));
        await waiting.WaitAsync(TimeSpan.FromMinutes(1));
        Assert.Equal("d", Assert.Single(await worker.PollAsync()).Value);
    }

    /// <summary>
    /// As people of other brokers report it: a group that was away for longer than its positions are kept must not begin anew with
    /// everything.
    /// </summary>
    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_group_that_was_idle_for_long_goes_on_where_it_was()
    {
        await using TestBroker broker = TestBroker.Open();
        await broker.WhileTimePassesAsync(async () =>
        {
            TopicPartition partition = await broker.CreateAsync("orders", new TopicSettingsPatch { RetentionMillis = -1 });
            await broker.PublishAsync(partition, Batches.Of([.. Enumerable.Range(0, 100).Select(i => $"m{i}")]));
            Worker worker = new(broker.Groups, "billing", "orders");
            await worker.AckAsync(await worker.PollAsync());
            await new Worker(broker.Groups, "nothing-done", "orders").PollAsync(max: 1, visibility: TimeSpan.FromSeconds(1));

            broker.Time.Advance(TimeSpan.FromDays(8));
            await Eventually.TrueAsync(
                async () =>
                {
                    broker.Time.Advance(TimeSpan.FromHours(2));
                    return (await broker.Groups.ListAsync(CancellationToken.None)).Value.Count == 1;
                },
                "the group that has done nothing is deleted"
            );
            await broker.PublishAsync(partition, Batches.Of("new"));

            Assert.Equal("new", Assert.Single(await worker.PollAsync()).Value);
        });
    }
}
