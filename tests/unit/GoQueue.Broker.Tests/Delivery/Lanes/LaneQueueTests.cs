using GoQueue.Broker.Groups;
using GoQueue.Broker.Tests.Fixtures;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Topics;
using GoQueue.Storage.Directories;
using GoQueue.Testing;

namespace GoQueue.Broker.Tests.Delivery.Lanes;

/// <summary>Queues that deliver by priority, on one broker.</summary>
public sealed class LaneQueueTests
{
    private static readonly PriorityLane[] Lanes =
    [
        PriorityLane.Critical,
        PriorityLane.High,
        PriorityLane.Normal,
        PriorityLane.Low,
        PriorityLane.Background,
    ];

    [Fact]
    public async Task An_urgent_message_goes_first_wherever_it_stands()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await broker.CreateAsync("orders");
        for (int i = 0; i < 300; i++)
        {
            await broker.PublishAsync(
                partition,
                Batches.Of(
                    i % 2 == 0 ? PriorityLane.Low : PriorityLane.Normal,
                    [.. Enumerable.Range(0, 20).Select(j => $"{i}.{j} {new string('x', 100)}")]
                )
            );
        }

        Worker worker = new(broker.Groups, "billing", "orders");
        Assert.StartsWith("1.0 ", Assert.Single(await worker.PollAsync(max: 1)).Value, StringComparison.Ordinal);
        await broker.PublishAsync(partition, Batches.Of(PriorityLane.Critical, "a", "b"));
        Assert.Equal(["a", "b"], (await worker.PollAsync(max: 2)).Select(message => message.Value));
    }

    [Fact]
    public async Task P4_what_comes_back_keeps_its_priority()
    {
        VirtualDisk disk = new();
        TestBroker broker = TestBroker.Open(disk);
        TopicPartition partition = await broker.CreateAsync(
            "orders",
            new()
            {
                PriorityWeights = LaneWeights.Strict,
                RetryBackoffMillis = 0,
                MaxAttempts = 4,
            }
        );
        await broker.PublishAsync(partition, Batches.Of(PriorityLane.Low, "low1", "low2"));
        await broker.PublishAsync(partition, Batches.Of(PriorityLane.High, "high1", "high2"));
        await broker.PublishAsync(partition, Batches.Of("normal"));
        Worker worker = new(broker.Groups, "billing", "orders");

        IReadOnlyList<Delivered> all = await worker.PollAsync();
        Assert.Equal(5, all.Count);
        Assert.All(await worker.SettleAsync(Settlement.Return, all), code => Assert.Equal(ErrorCode.None, code));
        Assert.Equal(["high1", "high2", "normal", "low1"], await EachAsync(worker, 4));

        await broker.ExpireLeasesAsync(TimeSpan.FromSeconds(30));
        Assert.Equal(["high1", "high2"], await EachAsync(worker, 2));
        disk.Crash(CrashMode.Tear);

        await using TestBroker second = TestBroker.Open(disk);
        Assert.Equal(["high1", "high2", "normal", "low1", "low2"], await EachAsync(new Worker(second.Groups, "billing", "orders"), 5));
    }

    [Theory]
    [InlineData(PriorityUnit.Bytes)]
    [InlineData(PriorityUnit.Messages)]
    public async Task P2_lanes_get_shares_by_their_weights_under_a_backlog(PriorityUnit unit)
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await broker.CreateAsync("orders", new() { PriorityUnit = unit });
        for (int i = 0; i < 500; i++)
        {
            await broker.PublishAsync(partition, Batches.Of(Lanes[i % 5], [.. Enumerable.Range(0, 20).Select(j => $"{Lanes[i % 5]}")]));
        }

        Worker worker = new(broker.Groups, "billing", "orders");
        Dictionary<string, int> got = [];
        int total = 0;
        while (total < 2000)
        {
            IReadOnlyList<Delivered> some = await worker.PollAsync(max: 50);
            await worker.AckAsync(some);
            total += some.Count;
            foreach (Delivered message in some)
            {
                got[message.Value] = got.GetValueOrDefault(message.Value) + 1;
            }
        }

        int cost(PriorityLane lane) => unit == PriorityUnit.Messages ? 1 : 9 + lane.ToString().Length;
        double all = Lanes.Sum(lane => (double)got[lane.ToString()] * cost(lane));
        Assert.All(Lanes, lane =>
            Assert.InRange(
                100 * got[lane.ToString()] * cost(lane) / all,
                LaneWeights.Default.Of(lane) - 2,
                LaneWeights.Default.Of(lane) + 2
            )
        );
    }

    /// <summary>
    /// Goal: P3 for what consumers get, not only for the turns: also when no lane has more than a part of its backlog in memory. Method: a
    /// backlog of several looks ahead, and polls that use up what is known of a lane in their middle.
    /// </summary>
    [Theory]
    [InlineData(100, 1 << 20)]
    [InlineData(1000, 1 << 20)]
    [InlineData(1000, 100_000)] // less than was chosen fits: batches are sent whole
    [Trait("Speed", "Slow")]
    public async Task P3_the_shares_hold_over_many_polls_of_a_long_backlog(int max, int maxBytes)
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await broker.CreateAsync("orders");
        string padding = new('x', 200);
        for (int i = 0; i < 120; i++)
        {
            string value = $"{(int)Lanes[i % 5]}{padding}";
            await broker.PublishAsync(partition, Batches.Of(Lanes[i % 5], [.. Enumerable.Repeat(value, 230)]));
        }

        Worker worker = new(broker.Groups, "billing", "orders");
        int[] got = new int[5];
        while (got.Max() < 5000)
        {
            IReadOnlyList<Delivered> some = await worker.PollAsync(max, maxBytes: maxBytes);
            Assert.True(some.Count == max || maxBytes < max * padding.Length);
            await worker.AckAsync(some);
            foreach (Delivered message in some)
            {
                got[message.Value[0] - '0']++;
            }
        }

        Assert.All(Lanes, lane =>
            Assert.InRange(100.0 * got[(int)lane] / got.Sum(), LaneWeights.Default.Of(lane) - 1, LaneWeights.Default.Of(lane) + 1)
        );
    }

    [Fact]
    public async Task P6_a_customer_with_many_messages_does_not_hold_back_the_others()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await broker.CreateAsync("orders");
        for (int i = 0; i < 100; i++)
        {
            await broker.PublishAsync(
                partition,
                Batches.Fair(PriorityLane.Normal, [.. Enumerable.Range(0, 50).Select(_ => ("noisy", "noisy"))])
            );
        }

        await broker.PublishAsync(partition, Batches.Fair(PriorityLane.Normal, ("a", "a1"), ("b", "b1"), ("a", "a2"), ("", "nobody")));
        Worker worker = new(broker.Groups, "billing", "orders");

        IReadOnlyList<Delivered> first = await worker.PollAsync(max: 8);

        Assert.Equal(["a1", "a2", "b1", "nobody"], first.Select(message => message.Value).Where(value => value != "noisy").Order());
        Assert.All(await worker.AckAsync(first), code => Assert.Equal(ErrorCode.None, code));
        Assert.All(await worker.PollAsync(max: 20), message => Assert.Equal("noisy", message.Value));
    }

    [Fact]
    public async Task P8_groups_that_keep_an_order_see_that_of_the_log()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await broker.CreateAsync("orders");
        await broker.PublishAsync(partition, Batches.Of(PriorityLane.Low, "a"));
        await broker.PublishAsync(partition, Batches.Of(PriorityLane.Critical, "b"));
        await broker.PublishAsync(partition, Batches.Of("c"));

        Assert.Equal(["a", "b", "c"], await EachAsync(new Worker(broker.Groups, "ordered", "orders", order: GroupOrder.Key), 3));
        Assert.Equal(["b", "c", "a"], await EachAsync(new Worker(broker.Groups, "queue", "orders"), 3));
    }

    /// <summary>
    /// Goal: nothing is lost or delivered after its acknowledgement, whatever lanes and customers there are. Method: random publishing,
    /// polls, settlements, lapses and crashes; at the end everything was acknowledged once and nothing is left.
    /// </summary>
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    [Trait("Speed", "Slow")]
    public async Task Every_message_is_done_exactly_once_whatever_its_lane(int seed)
    {
        Random random = new(seed);
        VirtualDisk disk = new();
        TestBroker broker = TestBroker.Open(disk);
        TopicPartition partition = await broker.CreateAsync(
            "orders",
            new()
            {
                MaxAttempts = 1000,
                RetryBackoffMillis = 0,
                PriorityWeights = seed % 2 == 0 ? LaneWeights.Strict : LaneWeights.Default,
            }
        );
        HashSet<string> open = [];
        int published = 0;
        List<Delivered> leased = [];
        for (int step = 0; step < 400 || open.Count > 0; step++)
        {
            Worker worker = new(broker.Groups, "billing", "orders", $"w{random.Next(3)}");
            int choice = random.Next(step < 400 ? 20 : 9);
            if (choice < 5)
            {
                leased.AddRange(await worker.PollAsync(max: random.Next(1, 40)));
            }
            else if (choice < 9 && leased.Count > 0)
            {
                Delivered[] some = [.. leased.Where(_ => random.Next(2) == 0)];
                leased.RemoveAll(some.Contains);
                bool isAcknowledged = random.Next(4) > 0;
                ErrorCode[] codes =
                    some.Length == 0 ? [] : await worker.SettleAsync(isAcknowledged ? Settlement.Acknowledge : Settlement.Return, some);
                for (int i = 0; i < codes.Length; i++)
                {
                    Assert.True(codes[i] is ErrorCode.None or ErrorCode.LeaseExpired or ErrorCode.UnknownReceipt, codes[i].ToString());
                    Assert.True(
                        codes[i] != ErrorCode.None || !isAcknowledged || open.Remove(some[i].Value),
                        $"{some[i].Value} was done before"
                    );
                }
            }
            else if (choice < 18)
            {
                bool isPlain = random.Next(3) == 0;
                (string, string)[] messages =
                [
                    .. Enumerable
                        .Range(0, random.Next(1, 12))
                        .Select(_ => (isPlain ? string.Empty : $"c{random.Next(3)}", $"m{published++}")),
                ];
                open.UnionWith(messages.Select(message => message.Item2));
                await broker.PublishAsync(partition, Batches.Fair((PriorityLane)random.Next(5), messages));
            }
            else if (choice == 18)
            {
                broker.Time.Advance(TimeSpan.FromSeconds(31));
            }
            else if (random.Next(4) == 0)
            {
                disk.Crash(CrashMode.Tear);
                broker = TestBroker.Open(disk);
            }

            Assert.True(step < 20_000, $"{open.Count} messages are never delivered: {string.Join(' ', open.Take(5))}");
            if (step % 200 == 199)
            {
                broker.Time.Advance(TimeSpan.FromSeconds(31)); // what was leased and forgotten
            }
        }

        Assert.Equal(0, Assert.Single((await broker.Groups.DescribeAsync("billing", CancellationToken.None)).Value.Partitions).Lag);
        await broker.DisposeAsync();
    }

    private static async Task<string[]> EachAsync(Worker worker, int count)
    {
        List<string> values = [];
        for (int i = 0; i < count; i++)
        {
            values.Add(Assert.Single(await worker.PollAsync(max: 1)).Value);
        }

        return [.. values];
    }
}
