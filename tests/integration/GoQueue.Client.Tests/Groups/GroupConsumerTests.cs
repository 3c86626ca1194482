using System.Collections.Concurrent;
using GoQueue.Client.Tests.Fixtures;
using GoQueue.Contracts.V1;
using GoQueue.Testing;
using ErrorCode = GoQueue.Core.ErrorCode;

namespace GoQueue.Client.Tests.Groups;

/// <summary>Messages one by one, and how they are settled.</summary>
public sealed class GroupConsumerTests
{
    [Fact]
    public async Task Messages_come_once_and_are_acknowledged_in_few_ranges()
    {
        await using ClientFixture fixture = await StartAsync(2000);
        GoQueueGroupConsumer consumer = fixture.GroupConsumer();
        List<string?> seen = [];
        await foreach (GroupMessage message in consumer.ReadAsync())
        {
            seen.Add(message.ValueText);
            message.Ack();
            if (seen.Count == 2000)
            {
                break;
            }
        }

        await consumer.FlushAsync();

        Assert.Equal(Numbers(2000), seen);
        Assert.Equal(Enumerable.Range(0, 2000).Select(i => (long)i), fixture.Server.Group.Acked(0));
        Assert.InRange(fixture.Server.Group.Settled.Count, 1, 500); // a request for each would be 2000
        Assert.Equal(0, fixture.Server.Group.InFlight);
    }

    [Fact]
    public async Task What_is_not_handed_out_goes_back_at_the_end_and_the_rest_when_disposed()
    {
        await using ClientFixture fixture = await StartAsync(100);
        GoQueueGroupConsumer consumer = fixture.GroupConsumer();
        List<GroupMessage> kept = [];
        await foreach (GroupMessage message in consumer.ReadAsync())
        {
            kept.Add(message);
            if (kept.Count == 10)
            {
                break;
            }
        }

        await consumer.FlushAsync();
        Assert.Equal(10, fixture.Server.Group.InFlight);

        await kept[3].AckAsync();
        await consumer.DisposeAsync();
        Assert.Equal(0, fixture.Server.Group.InFlight);
        Assert.Equal([3L], fixture.Server.Group.Acked(0));
        Assert.DoesNotContain(fixture.Server.Group.Settled, part => part.Call is "Nack" or "Reject");
    }

    [Fact]
    public async Task Another_consumer_gets_what_was_given_back_in_order()
    {
        await using ClientFixture fixture = await StartAsync(50, systemTime: false);
        // so that its last poll finds something
        GoQueueGroupConsumer first = fixture.GroupConsumer(
            new GroupConsumerOptions
            {
                Group = "g",
                Topics = ["t"],
                PrefetchMessages = 10,
            }
        );
        await foreach (GroupMessage message in first.ReadAsync())
        {
            if (message.Offset == 20)
            {
                break; // 0 to 20 are in hands here
            }
        }

        await first.FlushAsync(); // until the broker has it back, the next one gets what lies behind it
        List<long> next = [];
        await fixture.WhileTimePassesAsync(async () =>
        {
            await foreach (GroupMessage message in fixture.GroupConsumer().ReadAsync())
            {
                next.Add(message.Offset);
                message.Ack();
                if (next.Count == 29)
                {
                    break;
                }
            }
        });

        Assert.Equal(Enumerable.Range(21, 29).Select(i => (long)i), next);
    }

    [Fact]
    public async Task With_the_order_of_keys_what_came_behind_a_returned_message_is_not_handed_out()
    {
        await using ClientFixture fixture = await ClientFixture.StartAsync(systemTime: true);
        fixture.Server.AddTopic("t");
        await fixture.SendAsync("t", Numbers(2000), value =>
            int.Parse(value, System.Globalization.CultureInfo.InvariantCulture) % 2 == 0 ? "even" : "odd"
        );
        List<GroupMessage> seen = [];
        GroupMessage? returned = null;
        await foreach (
            GroupMessage message in fixture
                .GroupConsumer(
                    new GroupConsumerOptions
                    {
                        Group = "g",
                        Topics = ["t"],
                        KeepKeyOrder = true,
                    }
                )
                .ReadAsync()
        )
        {
            seen.Add(message);
            if (message.Offset == 1999)
            {
                break;
            }

            if (returned is null && message.Offset == 1000) // by then an answer holds many
            {
                (returned = message).Nack();
            }
        }

        Assert.DoesNotContain(seen, message =>
            message.KeyText == "even" && message.Offset > 1000 && message.Lease.Returned == returned!.Lease.Returned
        );
        Assert.Equal(1000, seen.Count(message => message.KeyText == "odd"));
        Assert.Equal(GroupOrder.Key, fixture.Server.Group.Requests.OfType<GroupsPollRequest>().First().Order);
    }

    [Fact]
    public async Task Every_way_to_settle_reaches_the_broker_once()
    {
        await using ClientFixture fixture = await StartAsync(5);
        GoQueueGroupConsumer consumer = fixture.GroupConsumer();
        List<GroupMessage> all = [];
        await foreach (GroupMessage message in consumer.ReadAsync())
        {
            all.Add(message);
            if (all.Count == 5)
            {
                break;
            }
        }

        all[0].Nack(TimeSpan.FromSeconds(3), "later");
        all[1].Reject(new string('x', 2000));
        all[2].Extend(TimeSpan.FromMinutes(1));
        all[3].Extend(TimeSpan.Zero);
        all[4].Ack();
        all[4].Nack(); // the first counts
        await consumer.FlushAsync();

        Assert.True(all[3].IsSettled);
        Assert.False(all[2].IsSettled);
        Assert.Equal(
            [
                ("Nack", 0, "later", 3000L),
                ("Reject", 1, new string('x', 1000), null),
                ("Extend", 2, null, 60_000L),
                ("Return", 3, null, 0L),
                ("Ack", 4, null, (long?)null),
            ],
            fixture.Server.Group.Settled.OrderBy(part => part.First).Select(part => (part.Call, (int)part.First, part.Reason, part.Millis))
        );
    }

    [Fact]
    public async Task An_answer_that_was_lost_is_asked_for_again_and_an_unknown_receipt_then_counts_as_done()
    {
        await using ClientFixture fixture = await StartAsync(1);
        int calls = 0;
        fixture.Server.CutGroupCall = method => method == "Ack" && Interlocked.Increment(ref calls) == 1;
        List<SettleFailure> failures = [];
        GroupMessage message = await FirstAsync(
            fixture.GroupConsumer(
                new GroupConsumerOptions
                {
                    Group = "g",
                    Topics = ["t"],
                    OnSettleFailed = failures.Add,
                }
            )
        );

        await message.AckAsync();

        Assert.Equal(2, calls);
        Assert.Equal([0L], fixture.Server.Group.Acked(0));
        Assert.Empty(failures);
    }

    [Fact]
    public async Task An_unknown_receipt_at_the_first_try_is_a_failure()
    {
        await using ClientFixture fixture = await StartAsync(1);
        fixture.Server.Group.OnSettle = (_, _) => ErrorCode.LeaseExpired;
        List<SettleFailure> failures = [];
        GroupMessage message = await FirstAsync(
            fixture.GroupConsumer(
                new GroupConsumerOptions
                {
                    Group = "g",
                    Topics = ["t"],
                    OnSettleFailed = failures.Add,
                }
            )
        );

        GoQueueException refused = await Assert.ThrowsAsync<GoQueueException>(message.AckAsync);

        Assert.Equal(ErrorCode.LeaseExpired, refused.Code);
        Assert.Equal((new PartitionName("t", 0), 0, 1), (failures[0].Partition, failures[0].FirstOffset, failures[0].Count));
    }

    [Fact]
    public async Task One_lost_lease_does_not_cost_the_acknowledgements_beside_it()
    {
        await using ClientFixture fixture = await StartAsync(10);
        fixture.Server.Group.OnSettle = (_, lease) =>
            lease.FirstOffset <= 4 && lease.FirstOffset + lease.Count > 4 ? ErrorCode.LeaseExpired : ErrorCode.None;
        ConcurrentQueue<SettleFailure> failures = new();
        GoQueueGroupConsumer consumer = fixture.GroupConsumer(
            new GroupConsumerOptions
            {
                Group = "g",
                Topics = ["t"],
                OnSettleFailed = failures.Enqueue,
            }
        );
        List<GroupMessage> all = [];
        await foreach (GroupMessage message in consumer.ReadAsync())
        {
            all.Add(message);
            if (all.Count == 10)
            {
                break;
            }
        }

        all.ForEach(message => message.Ack());
        await consumer.FlushAsync();

        Assert.Equal([0L, 1, 2, 3, 5, 6, 7, 8, 9], fixture.Server.Group.Acked(0));
        Assert.Equal((4, 1), (Assert.Single(failures).FirstOffset, failures.Single().Count));
    }

    [Fact]
    public async Task What_is_refused_for_now_is_tried_again_and_holds_up_nothing()
    {
        await using ClientFixture fixture = await StartAsync(2);
        bool isDown = true;
        fixture.Server.Group.OnSettle = (_, lease) =>
            lease.FirstOffset == 0 && Volatile.Read(ref isDown) ? ErrorCode.NotLeader : ErrorCode.None;
        List<GroupMessage> both = [];
        await foreach (GroupMessage message in fixture.GroupConsumer().ReadAsync())
        {
            both.Add(message);
            if (both.Count == 2)
            {
                break;
            }
        }

        Task first = both[0].AckAsync();
        await both[1].AckAsync();
        Assert.False(first.IsCompleted);
        Volatile.Write(ref isDown, false);
        await first;

        Assert.Equal([0L, 1L], fixture.Server.Group.Acked(0));
    }

    [Fact]
    public async Task Leases_are_renewed_as_long_as_messages_are_not_settled()
    {
        await using ClientFixture fixture = await StartAsync(3);
        GoQueueGroupConsumer consumer = fixture.GroupConsumer(
            new GroupConsumerOptions
            {
                Group = "g",
                Topics = ["t"],
                Visibility = TimeSpan.FromSeconds(1),
            }
        );
        GroupMessage message = await FirstAsync(consumer);

        await Eventually.TrueAsync(
            () => fixture.Server.Group.Settled.Count(part => part is { Call: "Extend", First: 0, Millis: 1000 }) >= 2,
            "the lease is renewed twice"
        );
        Assert.Contains(fixture.Server.Group.Requests.OfType<GroupsPollRequest>(), poll =>
            poll.VisibilityMs == 1000 && poll.Consumer.Length > 0
        );
        await message.AckAsync();
        int renewals = fixture.Server.Group.Settled.Count;
        await fixture.SendAsync("t", ["more"]);
        Assert.Equal(renewals, fixture.Server.Group.Settled.Count);
    }

    [Fact]
    public async Task A_missing_topic_ends_the_enumeration_and_says_so()
    {
        await using ClientFixture fixture = await ClientFixture.StartAsync(systemTime: true);

        GoQueueException failure = await Assert.ThrowsAsync<GoQueueException>(() => FirstAsync(fixture.GroupConsumer()));

        Assert.Equal(ErrorCode.UnknownTopic, failure.Code);
    }

    [Fact]
    public async Task A_node_that_breaks_a_poll_is_asked_again()
    {
        await using ClientFixture fixture = await StartAsync(1);
        int polls = 0;
        fixture.Server.OnCall = method => method == "Poll" && Interlocked.Increment(ref polls) < 3 ? ErrorCode.Overloaded : ErrorCode.None;

        Assert.Equal("0", (await FirstAsync(fixture.GroupConsumer())).ValueText);
        Assert.True(polls >= 3);
    }

    [Fact]
    public void Options_outside_their_bounds_are_named_together()
    {
        GroupConsumerOptions wrong = new()
        {
            Group = "",
            Topics = [],
            Concurrency = 0,
            AutoCommit = true,
            Start = StartPosition.AtOffset(3),
        };

        string message = Assert.Throws<ArgumentException>(wrong.Validate).Message;

        Assert.All(
            ["Group is empty", "Topics is empty or contains an empty name", "Concurrency is 0", "AutoCommit", "Start must be"],
            part => Assert.Contains(part, message, StringComparison.Ordinal)
        );
    }

    [Fact]
    public async Task A_corrupt_batch_fails_the_group_consumer()
    {
        await using ClientFixture fixture = await ClientFixture.StartAsync(systemTime: true);
        byte[] batch = Consuming.ConsumerTests.Batch(1, "bad");
        batch[^1] ^= 1;
        fixture.Server.AddTopic("t")[0].AppendRaw(batch);
        GoQueueException error = await Assert.ThrowsAsync<GoQueueException>(() => FirstAsync(fixture.GroupConsumer()));
        Assert.Equal(ErrorCode.CorruptBatch, error.Code);
    }

    [Fact]
    public async Task Acknowledging_allocates_nothing_per_message()
    {
        await using ClientFixture fixture = await StartAsync(1000);
        List<GroupMessage> all = [];
        await foreach (GroupMessage message in fixture.GroupConsumer().ReadAsync())
        {
            all.Add(message);
            if (all.Count == 1000)
            {
                break;
            }
        }

        long least = long.MaxValue;
        foreach (GroupMessage[] some in all.Chunk(100))
        {
            long before = GC.GetAllocatedBytesForCurrentThread();
            foreach (GroupMessage message in some)
            {
                message.Ack();
            }

            least = Math.Min(least, GC.GetAllocatedBytesForCurrentThread() - before);
        }

        Assert.Equal(0, least); // a new batch now and then allocates, and when one begins depends on the sender
    }

    /// <param name="systemTime">
    /// False: no clock cuts off a poll that is under way when a consumer stops, however slow the machine is.
    /// </param>
    internal static async Task<ClientFixture> StartAsync(int messages, bool systemTime = true)
    {
        ClientFixture fixture = await ClientFixture.StartAsync(systemTime);
        fixture.Server.AddTopic("t");
        await fixture.WhileTimePassesAsync(() => fixture.SendAsync("t", Numbers(messages)));
        return fixture;
    }

    private static IEnumerable<string> Numbers(int count) => Enumerable.Range(0, count).Select(i => $"{i}");

    private static async Task<GroupMessage> FirstAsync(GoQueueGroupConsumer consumer)
    {
        await foreach (GroupMessage message in consumer.ReadAsync())
        {
            return message;
        }

        throw new InvalidOperationException("the enumeration ended");
    }
}
