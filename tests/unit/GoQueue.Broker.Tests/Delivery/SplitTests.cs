using GoQueue.Broker.Groups;
using GoQueue.Broker.Operations;
using GoQueue.Broker.Tests.Fixtures;
using GoQueue.Core;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Policy;
using GoQueue.Metadata.Topics;
using GoQueue.Testing;

namespace GoQueue.Broker.Tests.Delivery;

/// <summary>Partitions are added while a group reads: who keeps the order of keys keeps it across the split (Z2, Z4).</summary>
public sealed class SplitTests
{
    [Fact]
    public async Task Z4_an_added_partition_is_read_when_its_keys_are_done_in_the_one_they_came_from()
    {
        await using TestBroker broker = TestBroker.Open();
        await broker.CreateAsync("orders");
        await PublishAsync(broker, from: 0);
        await broker.WhileTimePassesAsync(async () =>
        {
            MemberIdentity member = await JoinAsync(broker, "readers");
            Delivered[] first = await PollAsync(broker, "readers", member, max: 5);
            Assert.True((await broker.Topics.AddPartitionsAsync("orders", 4, null, CancellationToken.None)).IsOk);
            await PublishAsync(broker, from: 20);
            member = await HasAsync(broker, "readers", member, partitions: 4);

            List<Delivered> seen = [.. first];
            while (seen.Count < 40)
            {
                Delivered[] got = await PollAsync(broker, "readers", member, max: 5);
                Assert.All(got, message =>
                    Assert.True(message.Partition.Partition.Value == 0 || seen.Count >= 20, "the parent is not done yet")
                );
                await AckAsync(broker, "readers", seen.Count == 5 ? [.. first, .. got] : got);
                seen.AddRange(got);
            }

            foreach (
                IGrouping<string, int> key in seen.Select(message => message.Value.Split('-'))
                    .GroupBy(parts => parts[0], parts => int.Parse(parts[1], System.Globalization.CultureInfo.InvariantCulture))
            )
            {
                Assert.Equal(key.Order(), key);
            }

            Assert.Contains(seen, message => message.Partition.Partition.Value > 0);
        });
    }

    [Fact]
    public async Task Z2_who_has_not_heard_of_an_added_partition_is_refused_where_its_keys_were()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition parent = await broker.CreateAsync("orders");
        Assert.True((await broker.Topics.AddPartitionsAsync("orders", 2, null, CancellationToken.None)).IsOk);
        Assert.Equal(ErrorCode.PreconditionFailed, await PublishAsync(partitions: 1, Acks.All));
        Assert.Equal(ErrorCode.PreconditionFailed, await PublishAsync(partitions: 1, Acks.None));
        Assert.Equal(ErrorCode.None, await PublishAsync(partitions: 2, Acks.All));
        Assert.Equal(ErrorCode.None, await PublishAsync(partitions: 0, Acks.All)); // who says nothing is not asked

        async Task<ErrorCode> PublishAsync(int partitions, Acks acks) =>
            (await broker.Partitions.PublishAsync(new PublishRequest(parent, Batches.Of("a"), acks) { KnownPartitions = partitions }))
                .Error
                .Code;
    }

    /// <summary>
    /// 1. The parent has a message that no follower has. 2. Its keys get a partition of their own. 3. A later message for that one has to
    ///    wait: the first could still be lost, or come after it.
    /// </summary>
    [Fact]
    [Trait("Speed", "Slow")]
    public async Task Z4_an_added_partition_takes_messages_when_the_end_of_its_keys_in_the_old_one_is_committed()
    {
        await using TestCluster cluster = await TestCluster.StartAsync();
        await cluster.CreateAsync();
        cluster.Network.Cut(new NodeId("n2"));
        cluster.Network.Cut(new NodeId("n3"));
        Assert.True((await cluster["n1"].PublishAsync(Batches.Of("older"), Acks.Leader)).IsOk);

        TopicImage topic = cluster.Metadata.Image.Topics.Single();
        (IReadOnlyList<HashRange> ranges, IReadOnlyList<NarrowedRange> narrowed) = PartitionSplits.Split(topic.Partitions, 1);
        TopicPartition added = cluster.Partition with { Partition = new PartitionIndex(1) };
        await cluster.DecideAsync(
            new AddPartitionsCommand(
                topic.Id,
                topic.Version,
                narrowed,
                [PartitionImage.New(added.Partition, ranges[0], topic.Partitions[0].Replicas)]
            )
            {
                AddedAt = Batches.Time,
            }
        );
        await cluster["n1"].Broker.ReachedAsync(cluster.Metadata.Image.Version);
        PublishReceipt early = await PublishAsync();
        Assert.Contains(
            "accepts messages once its parent partition has recorded the split offset",
            early.Error.Detail,
            StringComparison.Ordinal
        );

        cluster.Network.Heal(new NodeId("n2"));
        cluster.Network.Heal(new NodeId("n3"));
        await Eventually.TrueAsync(async () => (await PublishAsync()).IsOk, "the added partition takes messages");
        Assert.Equal(new Offset(1), cluster.Metadata.Image.Topics.Single().Partitions[1].Origin!.Value.End);

        async Task<PublishReceipt> PublishAsync() =>
            await cluster["n1"].Broker.Api.Partitions.PublishAsync(new PublishRequest(added, Batches.Of("newer"), Acks.Leader));
    }

    [Fact]
    public async Task A_group_that_began_at_the_end_reads_an_added_partition_from_its_start()
    {
        await using TestBroker broker = TestBroker.Open();
        await broker.CreateAsync("orders");
        PollRequest poll = new("billing", ["orders"], 100, 1 << 20, TimeSpan.Zero, null) { Start = GroupStart.Latest };
        (await broker.Groups.PollAsync(poll, CancellationToken.None)).Value.Dispose();
        await broker.Topics.AddPartitionsAsync("orders", 4, null, CancellationToken.None);
        await PublishAsync(broker, from: 0);

        using PollResult polled = (await broker.Groups.PollAsync(poll, CancellationToken.None)).Value;
        Assert.Equal(20, polled.MessageCount); // whoever keeps no order need not wait either
    }

    /// <summary>Twenty messages of five keys, each where its key belongs now.</summary>
    private static async Task PublishAsync(TestBroker broker, int from)
    {
        TopicImage topic = broker.Topics.Describe("orders").Value;
        for (int i = from; i < from + 20; i++)
        {
            string key = $"k{i % 5}";
            await broker.PublishAsync(
                new TopicPartition(topic.Id, topic.PartitionOf(System.Text.Encoding.UTF8.GetBytes(key))),
                Batches.Keyed($"{key}={key}-{i}")
            );
        }
    }

    private static async Task<MemberIdentity> JoinAsync(TestBroker broker, string group)
    {
        Membership joined = (
            await broker.Groups.JoinAsync(
                new JoinRequest(group, ["orders"], GroupType.Exclusive, null, null, "here"),
                CancellationToken.None
            )
        ).Value;
        return new MemberIdentity(joined.Member, joined.Epoch);
    }

    private static async Task<MemberIdentity> HasAsync(TestBroker broker, string group, MemberIdentity member, int partitions)
    {
        while (true)
        {
            HeartbeatResult heard = (
                await broker.Groups.HeartbeatAsync(new HeartbeatRequest(group, member.Member, member.Epoch, null), CancellationToken.None)
            ).Value;
            member = member with { Epoch = heard.Epoch };
            if (heard.Assignment.Count == partitions)
            {
                return member;
            }
        }
    }

    private static async Task<Delivered[]> PollAsync(TestBroker broker, string group, MemberIdentity member, int max)
    {
        PollRequest poll = new(group, null, max, 1 << 20, TimeSpan.FromSeconds(1), null) { Member = member };
        using PollResult polled = (await broker.Groups.PollAsync(poll, CancellationToken.None)).Value;
        return [.. Worker.Read(polled)];
    }

    private static async Task AckAsync(TestBroker broker, string group, Delivered[] messages)
    {
        if (messages.Length > 0)
        {
            await broker.Groups.SettleAsync(
                new SettleRequest(group, Settlement.Acknowledge, [.. messages.Select(message => (Receipt?)message.Receipt)]),
                CancellationToken.None
            );
        }
    }
}
