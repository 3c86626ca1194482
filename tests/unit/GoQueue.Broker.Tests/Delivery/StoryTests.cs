using GoQueue.Broker.Groups;
using GoQueue.Broker.Operations;
using GoQueue.Broker.Tests.Fixtures;
using GoQueue.Core;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Topics;
using GoQueue.Testing;

namespace GoQueue.Broker.Tests.Delivery;

/// <summary>What users of other brokers have reported as broken, from beginning to end.</summary>
public sealed class StoryTests
{
    private static readonly TimeSpan Visibility = TimeSpan.FromSeconds(5);

    [Fact]
    public async Task A_member_that_only_sends_heartbeats_makes_room_and_may_not_commit_what_it_gave_up()
    {
        await using TestBroker broker = TestBroker.Open();
        await broker.WhileTimePassesAsync(async () =>
        {
            TopicPartition first = await broker.CreateAsync("orders", partitions: 4);
            TopicPartition[] all = [.. Enumerable.Range(0, 4).Select(i => first with { Partition = new PartitionIndex(i) })];
            foreach (TopicPartition partition in all)
            {
                await broker.PublishAsync(partition, Batches.Of("done", "next"));
            }

            Membership idle = await JoinAsync();
            MemberIdentity old = new(idle.Member, idle.Epoch);
            Assert.Equal(ErrorCode.None, (await CommitAsync(old, all, 1)).Code);
            Membership joined = await JoinAsync();
            IReadOnlyList<TopicPartition> held = idle.Assignment;
            IReadOnlyList<TopicPartition> taken = joined.Assignment;
            while (held.Count + taken.Count != 4 || taken.Count != 2)
            {
                HeartbeatResult heard = (
                    await broker.Groups.HeartbeatAsync(new HeartbeatRequest("readers", old.Member, old.Epoch, held), CancellationToken.None)
                ).Value;
                (old, held) = (old with { Epoch = heard.Epoch }, heard.Assignment);
                taken = (
                    await broker.Groups.HeartbeatAsync(
                        new HeartbeatRequest("readers", joined.Member, joined.Epoch, taken),
                        CancellationToken.None
                    )
                )
                    .Value
                    .Assignment;
            }

            PollRequest poll = new("readers", null, 100, 1 << 20, TimeSpan.Zero, null)
            {
                Member = new MemberIdentity(joined.Member, joined.Epoch),
            };
            using PollResult polled = (await broker.Groups.PollAsync(poll, CancellationToken.None)).Value;
            Assert.Equal(["next", "next"], Worker.Read(polled).Select(message => message.Value));
            Assert.Equal(ErrorCode.FencedMember, (await CommitAsync(old, taken, 2)).Code);
            Assert.Equal(ErrorCode.None, (await CommitAsync(old, held, 2)).Code);
        });

        async Task<Membership> JoinAsync() =>
            (
                await broker.Groups.JoinAsync(
                    new JoinRequest("readers", ["orders"], GroupType.Exclusive, null, null, "test"),
                    CancellationToken.None
                )
            ).Value;

        async Task<Error> CommitAsync(MemberIdentity member, IEnumerable<TopicPartition> partitions, long next) =>
            await broker.Groups.CommitAsync(
                new CommitRequest(
                    "readers",
                    member,
                    [.. partitions.Select(partition => new CommittedPosition(partition, new Offset(next)))]
                ),
                CancellationToken.None
            );
    }

    [Fact]
    public async Task A_late_acknowledgement_does_not_disturb_who_has_the_message_now()
    {
        await using TestBroker broker = TestBroker.Open();
        await broker.PublishAsync(await broker.CreateAsync("orders", new TopicSettingsPatch { MaxAttempts = 5 }), Batches.Of("a"));
        Worker slow = new(broker.Groups, "billing", "orders", "slow");
        Worker quick = new(broker.Groups, "billing", "orders", "quick");
        Delivered lapsed = Assert.Single(await slow.PollAsync(visibility: Visibility));
        broker.Time.Advance(Visibility);
        Delivered held = await quick.NextAsync(Visibility);

        Assert.Equal([ErrorCode.LeaseExpired], await slow.AckAsync(lapsed));
        Assert.Empty(await slow.PollAsync());
        Assert.Equal([ErrorCode.None], await quick.SettleAsync(Settlement.Return, [held], TimeSpan.Zero));

        Assert.Equal(3, (await slow.NextAsync(Visibility)).Attempt);
    }

    [Fact]
    public async Task A_message_that_kills_its_consumer_each_time_ends_among_the_dead_letters()
    {
        await using TestBroker broker = TestBroker.Open();
        await broker.PublishAsync(await broker.CreateAsync("orders"), Batches.Of("poison", "fine"));
        Worker worker = new(broker.Groups, "billing", "orders");
        for (int attempt = 1; attempt <= 3; attempt++)
        {
            Delivered message = await worker.NextAsync(Visibility);
            Assert.Equal(("poison", attempt), (message.Value, message.Attempt));
            await broker.ExpireLeasesAsync(Visibility); // it says nothing more
        }

        Assert.Equal("fine", (await worker.NextAsync(Visibility)).Value);
        await Eventually.TrueAsync(() => broker.Topics.Describe("orders.dlq").IsOk, "there are dead letters");
        TopicPartition letters = new(broker.Topics.Describe("orders.dlq").Value.Id, new PartitionIndex(0));
        string[] kept = [];
        await Eventually.TrueAsync(
            async () =>
            {
                using FetchResult read = await broker.Partitions.FetchAsync(
                    new FetchRequest(letters, Offset.Zero, 1 << 20, TimeSpan.Zero),
                    CancellationToken.None
                );
                kept = [.. Batches.Read(read.Slices)];
                return kept.Length > 0;
            },
            "the letter is there"
        );
        Assert.Equal(["0=poison"], kept);
    }
}
