using System.Collections.Concurrent;
using GoQueue.Client.Tests.Fixtures;
using GoQueue.Contracts.V1;
using GoQueue.Testing;
using ErrorCode = GoQueue.Core.ErrorCode;

namespace GoQueue.Client.Tests.Groups;

/// <summary>
/// Members of exclusive groups: partitions come, go when what was handed out is settled, and are lost when others have them.
/// </summary>
public sealed class MembershipTests
{
    private readonly ConcurrentQueue<string> told = new();

    private GroupConsumerOptions Options =>
        new()
        {
            Group = "g",
            Topics = ["t"],
            Type = ConsumerGroupType.Exclusive,
            OnRebalance = change =>
            {
                told.Enqueue($"{change.Kind} {string.Join(' ', change.Partitions)}");
                return default;
            },
        };

    [Fact]
    public async Task A_member_joins_reads_what_it_is_given_and_leaves()
    {
        await using ClientFixture fixture = await StartAsync(5, owned: 0);
        GoQueueGroupConsumer consumer = fixture.GroupConsumer(
            Options with
            {
                InstanceId = null,
                SessionTimeout = TimeSpan.FromSeconds(9),
                Assignor = PartitionAssignor.Range,
            }
        );
        await foreach (GroupMessage message in consumer.ReadAsync())
        {
            Assert.Equal([new PartitionName("t", 0)], consumer.Assignment);
            if (message.Offset == 4)
            {
                await consumer.CommitAsync(message);
                break;
            }
        }

        await consumer.DisposeAsync();

        GroupsJoinRequest join = Assert.Single(fixture.Server.Group.Requests.OfType<GroupsJoinRequest>());
        Assert.Equal(
            (GroupType.Exclusive, 9000, Assignor.Range, false),
            (join.Type, join.SessionTimeoutMs, join.Assignor, join.HasInstanceId)
        );
        GroupsCommitRequest commit = Assert.Single(fixture.Server.Group.Requests.OfType<GroupsCommitRequest>());
        Assert.Equal(("m1", 1, 5), (commit.Member, commit.Epoch, commit.Offsets[0].Offset));
        Assert.Equal("m1", Assert.Single(fixture.Server.Group.Requests.OfType<GroupsLeaveRequest>()).Member);
        Assert.Equal(["Assigned t/0"], told);
    }

    [Fact]
    public async Task A_join_is_repeated_with_its_id_until_it_is_answered_and_a_later_one_has_another()
    {
        await using ClientFixture fixture = await StartAsync(5, owned: 0);
        fixture.Server.Group.LostJoins = 3;
        bool isOut = false;
        fixture.Server.Group.OnHeartbeat = request =>
            isOut && request.Member == "m4"
                ? null
                : new GroupsHeartbeatResponse { Epoch = request.Epoch, Assignment = { request.Owned.Partitions } };
        GoQueueGroupConsumer consumer = fixture.GroupConsumer(Options);
        await using IAsyncEnumerator<GroupMessage> messages = consumer.ReadAsync().GetAsyncEnumerator();
        Assert.True(await messages.MoveNextAsync());

        isOut = true;
        await Eventually.TrueAsync(() => fixture.Server.Group.Joins == 5, "it joins again");

        string[] ids = [.. fixture.Server.Group.Requests.OfType<GroupsJoinRequest>().Select(join => join.JoinId)];
        Assert.Single(ids.Take(4).Distinct());
        Assert.NotEqual(ids[0], ids[4]);
    }

    [Fact]
    public async Task A_partition_is_given_up_only_after_what_was_handed_out_is_settled()
    {
        await using ClientFixture fixture = await StartAsync(5, owned: 0);
        bool isRevoked = false;
        fixture.Server.Group.OnHeartbeat = request =>
            isRevoked
                ? new GroupsHeartbeatResponse { Epoch = 2, Revoke = { request.Owned.Partitions } }
                : new GroupsHeartbeatResponse { Epoch = 1, Assignment = { request.Owned.Partitions } };
        GoQueueGroupConsumer consumer = fixture.GroupConsumer(Options);
        await using IAsyncEnumerator<GroupMessage> messages = consumer.ReadAsync().GetAsyncEnumerator();
        Assert.True(await messages.MoveNextAsync());
        GroupMessage inHands = messages.Current;

        isRevoked = true;
        await Eventually.TrueAsync(() => consumer.Assignment.Count == 0, "the revocation is heard of");
        int beats = fixture.Server.Group.Requests.Count;
        await Eventually.TrueAsync(() => fixture.Server.Group.Requests.Count > beats + 3, "signs of life go on");
        Assert.All(fixture.Server.Group.Requests.OfType<GroupsHeartbeatRequest>(), beat => Assert.Single(beat.Owned.Partitions));
        Assert.Equal(["Assigned t/0"], told);

        await inHands.AckAsync();
        await Eventually.TrueAsync(
            () => fixture.Server.Group.Requests.OfType<GroupsHeartbeatRequest>().Last().Owned.Partitions.Count == 0,
            "the partition is given up"
        );
        Assert.Equal(["Assigned t/0", "Revoked t/0"], told);
        Assert.Equal([0L], fixture.Server.Group.Acked(0));
    }

    /// <summary>
    /// Goal: the other partitions do not wait for the membership. Method: messages of a partition that was given back arrive, and no sign
    /// of life is answered any more.
    /// </summary>
    [Fact]
    [Trait("Speed", "Slow")]
    public async Task Late_messages_of_a_partition_that_was_given_back_hold_up_nothing()
    {
        await using ClientFixture fixture = await ClientFixture.StartAsync(systemTime: true);
        fixture.Server.AddTopic("t", partitions: 2);
        ScriptedGroup group = fixture.Server.Group;
        group.OnJoin = _ => [new AssignedPartition { Topic = "t", Partition = 0 }, new AssignedPartition { Topic = "t", Partition = 1 }];
        group.OnHeartbeat = request => new GroupsHeartbeatResponse
        {
            Epoch = 2,
            Assignment =
            {
                new AssignedPartition { Topic = "t", Partition = 0 },
            },
            Revoke = { request.Owned.Partitions.Where(static owned => owned.Partition == 1) },
        };
        GoQueueGroupConsumer consumer = fixture.GroupConsumer(Options);
        await using IAsyncEnumerator<GroupMessage> messages = consumer.ReadAsync().GetAsyncEnumerator();
        Task<bool> next = messages.MoveNextAsync().AsTask();
        await Eventually.TrueAsync(
            () => group.Requests.OfType<GroupsHeartbeatRequest>().LastOrDefault()?.Owned.Partitions.Count == 1,
            "the partition is given back"
        );

        using ManualResetEventSlim silent = new();
        group.OnHeartbeat = _ =>
        {
            silent.Wait();
            return null;
        };
        group.Readable = [0, 1];
        await fixture.Producer().SendAsync("t", ProducerMessage.OfText(null, "late") with { Partition = 1 });
        await Eventually.TrueAsync(() => group.Settled.Any(static part => part is { Call: "Return", Partition: 1 }), "it is returned");
        group.Readable = [0];
        await fixture.SendAsync("t", ["next"]);
        bool isRead = await next;
        silent.Set();

        Assert.True(isRead);
        Assert.Equal(0, messages.Current.Partition);
    }

    [Fact]
    public async Task Signs_of_life_wait_for_news_unless_a_partition_is_being_given_up()
    {
        await using ClientFixture fixture = await StartAsync(5, owned: 0);
        bool isRevoked = false;
        fixture.Server.Group.OnHeartbeat = request =>
            isRevoked
                ? new GroupsHeartbeatResponse { Epoch = 2, Revoke = { request.Owned.Partitions } }
                : new GroupsHeartbeatResponse { Epoch = 1, Assignment = { request.Owned.Partitions } };
        GoQueueGroupConsumer consumer = fixture.GroupConsumer(Options);
        await using IAsyncEnumerator<GroupMessage> messages = consumer.ReadAsync().GetAsyncEnumerator();
        Assert.True(await messages.MoveNextAsync());
        await Eventually.TrueAsync(() => Beats().Any(beat => beat.WaitMs == 20), "the server may wait as long as the next one has time");

        isRevoked = true;
        await Eventually.TrueAsync(() => consumer.Assignment.Count == 0, "the revocation is heard of");
        int before = Beats().Length;
        await Eventually.TrueAsync(() => Beats().Length > before + 3, "signs of life go on");
        Assert.Equal(0, Beats()[^1].WaitMs);
        await messages.Current.AckAsync();

        GroupsHeartbeatRequest[] Beats() => [.. fixture.Server.Group.Requests.OfType<GroupsHeartbeatRequest>()];
    }

    [Fact]
    public async Task A_fenced_member_drops_everything_and_joins_again()
    {
        await using ClientFixture fixture = await StartAsync(5, owned: 0);
        bool isFenced = false;
        fixture.Server.Group.OnHeartbeat = request =>
            isFenced && request.Member == "m1"
                ? null
                : new GroupsHeartbeatResponse { Epoch = request.Epoch, Assignment = { request.Owned.Partitions } };
        GoQueueGroupConsumer consumer = fixture.GroupConsumer(Options);
        await using IAsyncEnumerator<GroupMessage> messages = consumer.ReadAsync().GetAsyncEnumerator();
        Assert.True(await messages.MoveNextAsync());
        GroupMessage lost = messages.Current;

        isFenced = true;
        await Eventually.TrueAsync(() => told.Count == 3, "it has joined again");

        Assert.Equal(["Assigned t/0", "Lost t/0", "Assigned t/0"], told);
        Assert.True(lost.IsSettled);
        Assert.Equal(ErrorCode.UnknownReceipt, (await Assert.ThrowsAsync<GoQueueException>(lost.AckAsync)).Code);
        Assert.Equal(2, fixture.Server.Group.Joins);
    }

    [Fact]
    public async Task T9_a_transaction_for_messages_that_were_taken_away_is_aborted()
    {
        await using ClientFixture fixture = await StartAsync(5, owned: 0);
        bool isFenced = false;
        fixture.Server.Group.OnHeartbeat = request =>
            isFenced && request.Member == "m1"
                ? null
                : new GroupsHeartbeatResponse { Epoch = request.Epoch, Assignment = { request.Owned.Partitions } };
        GoQueueGroupConsumer consumer = fixture.GroupConsumer(Options);
        using CancellationTokenSource stop = new();

        await consumer.RunTransactionsAsync(
            "program",
            async (_, _, _) =>
            {
                isFenced = true;
                await Eventually.TrueAsync(() => told.Contains("Lost t/0"), "another member has the messages");
                await stop.CancelAsync();
            },
            maxMessages: 3,
            stop.Token
        );

        Assert.Contains("Abort", fixture.Server.Calls);
        Assert.DoesNotContain("Commit", fixture.Server.Calls);
    }

    [Fact]
    public async Task A_message_that_does_not_work_in_a_transaction_is_found_by_halves()
    {
        await using ClientFixture fixture = await StartAsync(60, owned: 0);
        GoQueueGroupConsumer consumer = fixture.GroupConsumer(Options);
        using CancellationTokenSource stop = new();
        List<int> sizes = []; // of the transactions that held it

        await consumer.RunTransactionsAsync(
            "program",
            async (messages, _, _) =>
            {
                if (messages.Any(static message => message.Offset == 50))
                {
                    sizes.Add(messages.Count);
                    throw new InvalidOperationException("it does not work");
                }

                if (messages[^1].Offset == 59)
                {
                    await stop.CancelAsync();
                }
            },
            maxMessages: 8,
            stop.Token
        );

        int found = sizes.IndexOf(1); // then it is returned as failed, and comes again
        Assert.True(found >= 0, "alone, too");
        Assert.All(sizes.Take(found).Zip(sizes.Skip(1)), static step => Assert.InRange(step.Second, step.First / 2, (step.First + 1) / 2));
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task Automatic_commits_leave_out_the_message_in_hands()
    {
        await using ClientFixture fixture = await StartAsync(5, owned: 0);
        GoQueueGroupConsumer consumer = fixture.GroupConsumer(
            Options with
            {
                AutoCommit = true,
                AutoCommitInterval = TimeSpan.FromMilliseconds(20),
            }
        );
        await using IAsyncEnumerator<GroupMessage> messages = consumer.ReadAsync().GetAsyncEnumerator();
        for (int i = 0; i < 4; i++)
        {
            Assert.True(await messages.MoveNextAsync());
        }

        await Eventually.TrueAsync(
            () => fixture.Server.Group.Requests.OfType<GroupsCommitRequest>().Any(commit => commit.Offsets[0].Offset == 3),
            "three messages are committed"
        );
        await messages.DisposeAsync();
        await consumer.DisposeAsync();

        Assert.Equal(3, fixture.Server.Group.Requests.OfType<GroupsCommitRequest>().Max(commit => commit.Offsets[0].Offset));
    }

    [Theory]
    [InlineData(false, 3)]
    [InlineData(true, 1)]
    public async Task After_a_leader_change_a_commit_stores_the_offset_of_the_first_unprocessed_message(bool rejects, long expected)
    {
        await using ClientFixture fixture = await StartAsync(3, owned: 0);
        GoQueueGroupConsumer consumer = fixture.GroupConsumer(Options);
        GroupMessage[] messages = await consumer.ReadAsync().Take(3).ToArrayAsync();
        await messages[0].AckAsync();
        fixture.Server.Group.OnSettle = (_, _) => ErrorCode.UnknownReceipt;
        if (rejects)
        {
            messages[1].Reject();
        }

        await consumer.CommitAsync(messages[2]);

        Assert.Equal(expected, Assert.Single(fixture.Server.Group.Requests.OfType<GroupsCommitRequest>()).Offsets[0].Offset);
    }

    [Fact]
    public async Task A_commit_that_is_refused_says_why()
    {
        await using ClientFixture fixture = await StartAsync(1, owned: 0);
        fixture.Server.Group.OnCommit = _ => ErrorCode.FencedMember;
        GoQueueGroupConsumer consumer = fixture.GroupConsumer(Options);
        await foreach (GroupMessage message in consumer.ReadAsync())
        {
            Assert.Equal(ErrorCode.FencedMember, (await Assert.ThrowsAsync<GoQueueException>(() => consumer.CommitAsync(message))).Code);
            break;
        }
    }

    [Fact]
    public async Task What_a_callback_throws_ends_the_enumeration()
    {
        await using ClientFixture fixture = await StartAsync(0, owned: 0);
        GoQueueGroupConsumer consumer = fixture.GroupConsumer(Options with { OnRebalance = _ => throw new FormatException("mine") });

        await Assert.ThrowsAsync<FormatException>(async () =>
        {
            await foreach (GroupMessage _ in consumer.ReadAsync())
            {
                // nothing comes
            }
        });
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_rejected_join_fails_every_enumeration(bool autoCommit)
    {
        await using ClientFixture fixture = await StartAsync(0, owned: 0);
        fixture.Server.OnCall = call => call.EndsWith("Join", StringComparison.Ordinal) ? ErrorCode.GroupTypeMismatch : ErrorCode.None;
        GoQueueGroupConsumer consumer = fixture.GroupConsumer(Options with { AutoCommit = autoCommit });
        using CancellationTokenSource deadline = new(TimeSpan.FromMinutes(1));

        for (int attempt = 0; attempt < 3; attempt++)
        {
            GoQueueException failure = await Assert.ThrowsAsync<GoQueueException>(async () =>
                await consumer.ReadAsync(deadline.Token).FirstAsync()
            );
            Assert.Equal(ErrorCode.GroupTypeMismatch, failure.Code);
        }
    }

    private static async Task<ClientFixture> StartAsync(int messages, int owned)
    {
        ClientFixture fixture = await GroupConsumerTests.StartAsync(messages);
        fixture.Server.Group.Readable = [owned];
        fixture.Server.Group.OnJoin = _ => [new AssignedPartition { Topic = "t", Partition = owned }];
        return fixture;
    }
}
