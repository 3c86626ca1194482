using GoQueue.Broker.Groups;
using GoQueue.Broker.Tests.Fixtures;
using GoQueue.Core;
using GoQueue.Metadata.Groups;
using GoQueue.Testing;

namespace GoQueue.Broker.Tests.Delivery;

/// <summary>What a member of an exclusive group gets, which commits by offset: everything, in order.</summary>
public sealed class MemberPollTests
{
    [Fact]
    public async Task A_member_whose_answer_was_lost_gets_those_messages_again()
    {
        await using TestBroker broker = TestBroker.Open();
        await broker.WhileTimePassesAsync(async () =>
        {
            TopicPartition partition = await broker.CreateAsync("orders");
            await broker.PublishAsync(partition, Batches.Of("a", "b"));
            Result<Membership> joined = await broker.Groups.JoinAsync(
                new JoinRequest("readers", ["orders"], GroupType.Exclusive, null, null, "test"),
                CancellationToken.None
            );
            PollRequest poll = new("readers", null, 1, 1 << 20, TimeSpan.Zero, null)
            {
                Member = new MemberIdentity(joined.Value.Member, joined.Value.Epoch),
            };
            (await broker.Groups.PollAsync(poll, CancellationToken.None)).Value.Dispose(); // it never arrives

            using PollResult again = (await broker.Groups.PollAsync(poll with { IsResumed = true }, CancellationToken.None)).Value;
            Assert.Equal("a", Assert.Single(Worker.Read(again)).Value);
            using PollResult next = (await broker.Groups.PollAsync(poll, CancellationToken.None)).Value;
            Assert.Equal("b", Assert.Single(Worker.Read(next)).Value);
        });
    }

    /// <summary>The count and size limits of the polls split the returned messages at random offsets.</summary>
    [Fact]
    public async Task Redeliveries_have_no_gap_with_any_poll_limits()
    {
        await using TestBroker broker = TestBroker.Open();
        await broker.WhileTimePassesAsync(async () =>
        {
            Random random = new(1);
            TopicPartition partition = await broker.CreateAsync("orders");
            string[] values = [.. Enumerable.Range(0, 60).Select(i => $"{i}".PadRight(random.Next(10, 8000)))];
            foreach (string value in values)
            {
                await broker.PublishAsync(partition, Batches.Of(value));
            }

            for (int round = 0; round < 20; round++)
            {
                JoinRequest join = new($"readers-{round}", ["orders"], GroupType.Exclusive, MemberImage.MaxSessionTimeout, null, "test");
                Membership joined = (await broker.Groups.JoinAsync(join, CancellationToken.None)).Value;
                MemberIdentity member = new(joined.Member, joined.Epoch);
                PollRequest poll = new($"readers-{round}", null, random.Next(10, 60), 1 << 20, TimeSpan.Zero, null) { Member = member };
                (await broker.Groups.PollAsync(poll, CancellationToken.None)).Value.Dispose(); // it never arrives

                List<string> received = [];
                for (int polls = 0; polls < values.Length && received.Count < values.Length; polls++)
                {
                    poll = poll with { MaxMessages = random.Next(1, 9), MaxBytes = random.Next(1000, 30_000), IsResumed = polls == 0 };
                    using PollResult polled = (await broker.Groups.PollAsync(poll, CancellationToken.None)).Value;
                    received.AddRange(Worker.Read(polled).Select(message => message.Value.Trim()));
                }

                Assert.Equal(values.Select(value => value.Trim()), received);
            }
        });
    }

    /// <summary>
    /// One leader dies with its answer after another one has leased messages to the same poll: waiting for more would lose both.
    /// </summary>
    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task A_member_is_told_when_nobody_knows_what_it_was_leased(int lost)
    {
        await using TestBroker broker = TestBroker.Open();
        await broker.WhileTimePassesAsync(async () =>
        {
            TopicPartition first = await broker.CreateAsync("orders", partitions: 2);
            TopicPartition second = first with { Partition = new PartitionIndex(1) };
            await broker.PublishAsync(first, Batches.Of("a"));
            await broker.PublishAsync(second, Batches.Of("b"));
            Membership joined = (
                await broker.Groups.JoinAsync(
                    new JoinRequest("readers", ["orders"], GroupType.Exclusive, null, null, "test"),
                    CancellationToken.None
                )
            ).Value;
            PollRequest poll = new("readers", null, 10, 1 << 20, TimeSpan.FromSeconds(1), null)
            {
                Member = new MemberIdentity(joined.Member, joined.Epoch),
            };
            IGroupRequests groups = broker.GroupsOver(partitions => new LostLeases(partitions, lost == 0 ? first : second));

            Result<PollResult> unsure = await groups.PollAsync(poll, CancellationToken.None);
            Assert.Equal(ErrorCode.OutcomeUnknown, unsure.Error.Code);
            using PollResult again = (await groups.PollAsync(poll with { IsResumed = true }, CancellationToken.None)).Value;
            Assert.Equal(["a", "b"], Worker.Read(again).Select(message => message.Value).Order());
        });
    }

    [Fact]
    public async Task A_lost_poll_that_arrives_behind_the_next_one_takes_nothing_from_the_member()
    {
        await using TestBroker broker = TestBroker.Open();
        await broker.WhileTimePassesAsync(async () =>
        {
            TopicPartition partition = await broker.CreateAsync("orders");
            await broker.PublishAsync(partition, Batches.Of("a", "b"));
            Membership joined = (
                await broker.Groups.JoinAsync(
                    new JoinRequest("readers", ["orders"], GroupType.Exclusive, null, null, "test"),
                    CancellationToken.None
                )
            ).Value;
            PollRequest poll = new("readers", null, 1, 1 << 20, TimeSpan.Zero, null)
            {
                Member = new MemberIdentity(joined.Member, joined.Epoch),
            };
            IGroupRequests groups = broker.GroupsOver(partitions => new LostLeases(partitions, partition, isLate: true));

            Assert.Equal(ErrorCode.OutcomeUnknown, (await groups.PollAsync(poll, CancellationToken.None)).Error.Code);
            using PollResult again = (await groups.PollAsync(poll with { IsResumed = true }, CancellationToken.None)).Value;
            Assert.Equal("a", Assert.Single(Worker.Read(again)).Value);
        });
    }

    /// <summary>
    /// The leader handed something out that never came: its answer was lost between nodes, or a poll arrived that the member had given up.
    /// </summary>
    [Fact]
    public async Task A_member_that_tells_what_it_got_passes_over_nothing()
    {
        await using TestBroker broker = TestBroker.Open();
        await broker.WhileTimePassesAsync(async () =>
        {
            TopicPartition partition = await broker.CreateAsync("orders");
            await broker.PublishAsync(partition, Batches.Of("a", "b", "c", "d"));
            Membership joined = (
                await broker.Groups.JoinAsync(
                    new JoinRequest("readers", ["orders"], GroupType.Exclusive, null, null, "test"),
                    CancellationToken.None
                )
            ).Value;
            PollRequest poll = new("readers", null, 1, 1 << 20, TimeSpan.Zero, null)
            {
                Member = new MemberIdentity(joined.Member, joined.Epoch),
                Received = ReceivedDeliveries.Nothing,
            };
            using PollResult first = (await broker.Groups.PollAsync(poll, CancellationToken.None)).Value;
            using PollResult second = (
                await broker.Groups.PollAsync(poll with { Received = first.Received }, CancellationToken.None)
            ).Value;
            Assert.Equal(["a", "b"], Worker.Read(first).Concat(Worker.Read(second)).Select(message => message.Value));
            await broker.Groups.CommitAsync(
                new CommitRequest("readers", poll.Member, [new CommittedPosition(partition, new Offset(2))]),
                CancellationToken.None
            );

            // nobody waits for it
            (await broker.Groups.PollAsync(poll with { Received = first.Received }, CancellationToken.None)).Value.Dispose();
            using PollResult rest = (
                await broker.Groups.PollAsync(poll with { MaxMessages = 10, Received = second.Received }, CancellationToken.None)
            ).Value;
            Assert.Equal(["c", "d"], Worker.Read(rest).Select(message => message.Value));
        });
    }

    /// <summary>
    /// Goal: a member may commit by offset, so nothing before what it is given may be left for later. Method: messages with state records
    /// between them, so that many leases come back at once, to the next owner or after a lost answer, and something new behind them.
    /// </summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_member_gets_what_came_back_before_anything_new(bool isNextOwner)
    {
        await using TestBroker broker = TestBroker.Open();
        await broker.WhileTimePassesAsync(async () =>
        {
            TopicPartition partition = await broker.CreateAsync("orders");
            Worker queue = new(broker.Groups, "queue", "orders");
            for (int i = 0; i < 60; i++)
            {
                await broker.PublishAsync(partition, Batches.Of($"m{i}"));
                await queue.AckAsync(await queue.PollAsync());
            }

            PollRequest poll = await JoinAsync(broker);
            (await broker.Groups.PollAsync(poll, CancellationToken.None)).Value.Dispose();
            await broker.PublishAsync(partition, Batches.Of("new"));
            if (isNextOwner)
            {
                await broker.Groups.LeaveAsync("readers", poll.Member!.Member, CancellationToken.None);
                poll = await JoinAsync(broker);
            }

            List<string> got = [];
            for (bool isFirst = !isNextOwner; got.Count < 61; isFirst = false)
            {
                using PollResult polled = (await broker.Groups.PollAsync(poll with { IsResumed = isFirst }, CancellationToken.None)).Value;
                Assert.NotEqual(0, polled.MessageCount);
                got.AddRange(Worker.Read(polled).Select(message => message.Value));
            }

            Assert.Equal([.. Enumerable.Range(0, 60).Select(i => $"m{i}"), "new"], got);
        });
    }

    /// <summary>
    /// Goal: a reset under a member's feet holds. Method: the member has read on without a commit, and commits only afterwards.
    /// </summary>
    [Fact]
    public async Task A_member_goes_on_where_a_planned_reset_has_put_its_group()
    {
        await using TestBroker broker = TestBroker.Open();
        await broker.WhileTimePassesAsync(async () =>
        {
            TopicPartition partition = await broker.CreateAsync("orders");
            await broker.PublishAsync(partition, Batches.Of("a", "b", "c", "d"));
            PollRequest poll = await JoinAsync(broker);
            (await broker.Groups.PollAsync(poll, CancellationToken.None)).Value.Dispose();
            Assert.Equal(ErrorCode.None, (await CommitAsync(poll, 2)).Code);
            ResetOffsetsRequest reset = new("readers", "orders", new ResetTarget.ToOffset(new Offset(1)), IsDryRun: true);
            IReadOnlyList<PositionChange> plan = (await broker.Groups.ResetOffsetsAsync(reset, CancellationToken.None)).Value;
            reset = reset with { IsDryRun = false };
            Assert.Equal(ErrorCode.GroupNotEmpty, (await broker.Groups.ResetOffsetsAsync(reset, CancellationToken.None)).Error.Code);
            Assert.Equal(plan, (await broker.Groups.ResetOffsetsAsync(reset with { Planned = plan }, CancellationToken.None)).Value);

            Assert.Equal(ErrorCode.FencedMember, (await CommitAsync(poll, 4)).Code);
            poll = await JoinAsync(broker);
            using PollResult polled = (
                await broker.Groups.PollAsync(poll with { MaxWait = TimeSpan.FromSeconds(5) }, CancellationToken.None)
            ).Value;
            Assert.Equal(["b", "c", "d"], Worker.Read(polled).Select(message => message.Value));

            Assert.Equal(
                ErrorCode.PreconditionFailed,
                (await broker.Groups.ResetOffsetsAsync(reset with { Planned = plan }, CancellationToken.None)).Error.Code
            );
            Assert.Equal(ErrorCode.None, (await CommitAsync(poll, 4)).Code); // a plan that is refused puts nobody out

            ValueTask<Error> CommitAsync(PollRequest who, long next) =>
                broker.Groups.CommitAsync(
                    new CommitRequest("readers", who.Member, [new CommittedPosition(partition, new Offset(next))]),
                    CancellationToken.None
                );
        });
    }

    private static async Task<PollRequest> JoinAsync(TestBroker broker)
    {
        Membership member = (
            await broker.Groups.JoinAsync(
                new JoinRequest("readers", ["orders"], GroupType.Exclusive, null, null, "test"),
                CancellationToken.None
            )
        ).Value;
        return new PollRequest("readers", null, 1000, 1 << 20, TimeSpan.Zero, null)
        {
            Member = new MemberIdentity(member.Member, member.Epoch),
        };
    }
}
