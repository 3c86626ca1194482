using GoQueue.Broker.Groups;
using GoQueue.Broker.Tests.Fixtures;
using GoQueue.Core;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Topics;
using GoQueue.Storage.Directories;
using GoQueue.Testing;

namespace GoQueue.Broker.Tests.Delivery;

/// <summary>Groups that keep the order of each key (Q15), with the clock in the test's hand.</summary>
public sealed class KeyOrderTests
{
    private static readonly TopicSettingsPatch ManyAttempts = new() { MaxAttempts = 100 };

    [Fact]
    public async Task Later_messages_of_a_key_wait_for_one_that_was_returned()
    {
        await using TestBroker broker = TestBroker.Open();
        await broker.PublishAsync(await broker.CreateAsync("orders", ManyAttempts), Batches.Keyed("k=1", "k=2", "k=3", "k=4", "k=5"));
        Worker worker = Ordered(broker);

        List<string> seen = [];
        while (seen.Count < 8)
        {
            Delivered message = Assert.Single(await worker.PollAsync(max: 1));
            seen.Add(message.Value);
            await worker.SettleAsync(seen.Count <= 3 ? Settlement.Return : Settlement.Acknowledge, [message], TimeSpan.FromSeconds(1));
            if (seen.Count <= 3)
            {
                Assert.Empty(await worker.PollAsync());
            }

            broker.Time.Advance(TimeSpan.FromSeconds(1));
        }

        Assert.Equal(["1", "1", "1", "1", "2", "3", "4", "5"], seen);
    }

    [Fact]
    public async Task A_message_that_only_waits_for_a_failed_one_keeps_its_attempt_number()
    {
        await using TestBroker broker = TestBroker.Open();
        await broker.PublishAsync(await broker.CreateAsync("orders", ManyAttempts), Batches.Keyed("k=1", "k=2", "k=3"));
        Worker worker = Ordered(broker, "one");

        for (int attempt = 1; attempt <= 3; attempt++)
        {
            IReadOnlyList<Delivered> leased = await worker.PollAsync();
            Assert.Equal([attempt, 1, 1], leased.Select(static message => message.Attempt));
            await worker.SettleAsync(Settlement.Return, [leased[0]], TimeSpan.Zero);
        }
    }

    [Fact]
    public async Task A_key_at_work_holds_up_no_other_and_nothing_without_a_key()
    {
        await using TestBroker broker = TestBroker.Open();
        await broker.PublishAsync(await broker.CreateAsync("orders"), Batches.Keyed("a=1", "a=2", "b=3", "=4", "a=5", "b=6", "c=7"));
        Worker one = Ordered(broker, "one");
        Worker other = Ordered(broker, "other");

        IReadOnlyList<Delivered> first = await one.PollAsync(max: 1);
        Assert.Equal(["1"], Values(first));
        Assert.Equal(["3", "4", "6", "7"], Values(await other.PollAsync()));
        Assert.Empty(await other.PollAsync());
        await one.AckAsync(first);
        Assert.Equal(["2", "5"], Values(await other.PollAsync()));
    }

    [Fact]
    public async Task What_a_consumer_has_behind_a_returned_message_comes_again_behind_it()
    {
        await using TestBroker broker = TestBroker.Open();
        await broker.PublishAsync(await broker.CreateAsync("orders", ManyAttempts), Batches.Keyed("a=1", "b=2", "a=3", "a=4"));
        Worker worker = Ordered(broker);
        IReadOnlyList<Delivered> got = await worker.PollAsync();
        Assert.Equal(["1", "2", "3", "4"], Values(got));

        await worker.SettleAsync(Settlement.Return, [got[0]], TimeSpan.Zero);
        Assert.Equal([ErrorCode.None, ErrorCode.LeaseExpired, ErrorCode.LeaseExpired], await worker.AckAsync(got[1], got[2], got[3]));
        Assert.Equal(["1", "3", "4"], Values(await worker.PollAsync()));
    }

    [Fact]
    public async Task A_message_that_rests_keeps_its_key_after_a_restart()
    {
        VirtualDisk disk = new();
        TestBroker first = TestBroker.Open(disk);
        await first.PublishAsync(await first.CreateAsync("orders", ManyAttempts), Batches.Keyed("a=1", "b=2", "a=3", "b=4"));
        Worker worker = Ordered(first);
        IReadOnlyList<Delivered> got = await worker.PollAsync(max: 2);
        await worker.SettleAsync(Settlement.Return, [got[0]], TimeSpan.FromMinutes(1));
        await worker.AckAsync(got[1]);
        disk.Crash(CrashMode.Tear);

        await using TestBroker second = TestBroker.Open(disk);
        worker = Ordered(second);
        IReadOnlyList<Delivered> free = await worker.PollAsync();
        Assert.Equal(["4"], Values(free));
        await worker.AckAsync(free);
        second.Time.Advance(TimeSpan.FromMinutes(1));
        Assert.Equal(["1", "3"], Values(await worker.PollAsync()));
    }

    [Fact]
    public async Task Who_says_something_else_than_the_group_is_told()
    {
        await using TestBroker broker = TestBroker.Open();
        await broker.CreateAsync("orders");
        await Ordered(broker).PollAsync();
        Assert.Equal(GroupOrder.Key, (await broker.Groups.DescribeAsync("billing", CancellationToken.None)).Value.Order);
        Assert.Empty(await new Worker(broker.Groups, "billing", "orders").PollAsync());
        Assert.Empty(await new Worker(broker.Groups, "audit", "orders").PollAsync());

        PollRequest poll = new("billing", ["orders"], 1, 1, TimeSpan.Zero, null) { Order = GroupOrder.None };
        Assert.Equal(ErrorCode.GroupTypeMismatch, (await broker.Groups.PollAsync(poll, CancellationToken.None)).Error.Code);
        poll = poll with { Group = "audit", Order = GroupOrder.Key };
        Assert.Equal(ErrorCode.GroupTypeMismatch, (await broker.Groups.PollAsync(poll, CancellationToken.None)).Error.Code);
    }

    /// <summary>
    /// Goal: whatever consumers do, a message comes only when all before it in its key are done, and everything is done at last. Method:
    /// random consumers against that rule.
    /// </summary>
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    [Trait("Speed", "Slow")]
    public async Task The_order_holds_whatever_consumers_do(int seed)
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await broker.CreateAsync("orders", ManyAttempts);
        Random random = new(seed);
        string[] keys = [.. Enumerable.Range(0, 400).Select(_ => random.Next(6) is > 0 and var key ? $"k{key}" : string.Empty)];
        for (int at = 0; at < keys.Length; )
        {
            int count = Math.Min(random.Next(1, 40), keys.Length - at);
            await broker.PublishAsync(partition, Batches.Keyed(Enumerable.Range(at, count).Select(i => $"{keys[i]}={i}")));
            at += count;
        }

        Worker[] workers = [.. Enumerable.Range(0, 3).Select(i => Ordered(broker, $"w{i}"))];
        HashSet<int> done = [];
        List<Delivered> held = [];
        for (int steps = 0; done.Count < keys.Length; steps++)
        {
            Assert.True(steps < 20_000, $"{done.Count} of {keys.Length} are done");
            Worker worker = workers[random.Next(workers.Length)];
            IReadOnlyList<Delivered> got = await worker.PollAsync(max: random.Next(1, 30));
            HashSet<int> before = [.. done];
            foreach (int message in got.Select(message => int.Parse(message.Value, System.Globalization.CultureInfo.InvariantCulture)))
            {
                Assert.DoesNotContain(message, done);
                Assert.All(
                    Enumerable.Range(0, message).Where(earlier => keys[earlier].Length > 0 && keys[earlier] == keys[message]),
                    earlier => Assert.Contains(earlier, before)
                );
                before.Add(message);
            }

            held.AddRange(got);
            for (int calls = random.Next(4); calls > 0 && held.Count > 0; calls--)
            {
                int first = random.Next(held.Count);
                List<Delivered> some = held.GetRange(first, Math.Min(random.Next(1, 12), held.Count - first));
                held.RemoveRange(first, some.Count);
                int kind = random.Next(8);
                ErrorCode[] codes = await worker.SettleAsync(
                    kind == 0 ? Settlement.Return
                        : kind == 1 ? Settlement.Extend
                        : Settlement.Acknowledge,
                    some,
                    kind > 1 ? null : TimeSpan.FromSeconds(kind == 0 ? random.Next(3) : 0)
                );
                done.UnionWith(
                    some.Where((_, i) => kind > 1 && codes[i] == ErrorCode.None)
                        .Select(message => int.Parse(message.Value, System.Globalization.CultureInfo.InvariantCulture))
                );
            }

            if (random.Next(10) == 0)
            {
                broker.Time.Advance(TimeSpan.FromSeconds(random.Next(40)));
            }
        }
    }

    private static Worker Ordered(TestBroker broker, string name = "a") => new(broker.Groups, "billing", "orders", name, GroupOrder.Key);

    private static IEnumerable<string> Values(IReadOnlyList<Delivered> messages) => messages.Select(message => message.Value);
}
