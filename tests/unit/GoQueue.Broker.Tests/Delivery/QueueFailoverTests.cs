using GoQueue.Broker.Groups;
using GoQueue.Broker.PartitionLoops;
using GoQueue.Broker.Tests.Fixtures;
using GoQueue.Core;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Topics;
using GoQueue.Testing;

namespace GoQueue.Broker.Tests.Delivery;

/// <summary>Leases and acknowledgements over the death of a leader.</summary>
public sealed class QueueFailoverTests
{
    [Fact]
    public async Task Q2_an_acknowledged_message_is_not_delivered_by_the_next_leader_and_nothing_else_is_lost()
    {
        await using TestCluster cluster = await TestCluster.StartAsync();
        await cluster.CreateAsync();
        await cluster["n1"].PublishAsync(Batches.Of("a", "b", "c", "d"));
        Worker anywhere = new(cluster["n2"].Broker.Api.Groups, "billing", "orders");
        IReadOnlyList<Delivered> got = await anywhere.PollAsync();
        Assert.Equal(["a", "b", "c", "d"], got.Select(message => message.Value));
        Assert.Equal([ErrorCode.None, ErrorCode.None], await anywhere.AckAsync(got[0], got[2]));

        await cluster["n1"].CrashAsync();
        await cluster.FenceAsync("n1");
        IReadOnlyList<Delivered> again = await anywhere.PollAsync(wait: TimeSpan.FromSeconds(30));
        Assert.Equal(["b", "d"], again.Select(message => message.Value));
        Assert.Equal([ErrorCode.UnknownReceipt], await anywhere.AckAsync(got[1])); // its lease was lost with the leader
        Assert.Equal([ErrorCode.None, ErrorCode.None], await anywhere.AckAsync(again));
        Assert.Empty(await anywhere.PollAsync());
    }

    [Theory]
    [Trait("Speed", "Slow")]
    [InlineData(null)]
    [InlineData(GroupOrder.Key)]
    public async Task An_acknowledgement_that_commits_after_its_error_prevents_a_redelivery(GroupOrder? order)
    {
        await using TestCluster cluster = await TestCluster.StartAsync();
        await cluster.CreateAsync(TopicSettings.Default with { MinInSyncReplicas = 3 });
        await cluster["n1"].PublishAsync(Batches.Of("a", "b"));
        Worker worker = new(cluster["n1"].Broker.Api.Groups, "billing", "orders", order: order);
        Delivered leased = await worker.NextAsync(TimeSpan.FromHours(1));
        PartitionLoop loop = cluster["n1"].Broker.Replicas.Single();
        Offset end = loop.LogEnd;
        await cluster["n3"].CrashAsync();
        Task<ErrorCode[]> acknowledging = worker.AckAsync(leased);
        await Eventually.TrueAsync(() => loop.LogEnd > end, "the acknowledgement is appended");
        await cluster.FenceAsync("n3");
        Assert.Equal([ErrorCode.NotEnoughReplicasAfterAppend], await acknowledging);

        await cluster["n3"].StartAsync();
        await cluster.InSyncAsync("n1", "n2", "n3");

        Assert.Equal("b", (await worker.NextAsync(TimeSpan.FromHours(1))).Value);
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_message_whose_acknowledgement_may_still_commit_is_not_leased_before_the_isr_has_shrunk()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(configure: options =>
            options with
            {
                Replication = options.Replication with { Replica = options.Replication.Replica with { MaxLag = TimeSpan.FromSeconds(10) } },
            }
        );
        await cluster.CreateAsync(TopicSettings.Default with { MinInSyncReplicas = 3 });
        await cluster["n1"].PublishAsync(Batches.Of("a"));
        Worker worker = new(cluster["n1"].Broker.Api.Groups, "billing", "orders");
        Delivered leased = await worker.NextAsync(TimeSpan.FromHours(1));
        cluster["n1"].Metadata.Cut();
        await cluster["n3"].CrashAsync();
        Assert.Equal([ErrorCode.NotEnoughReplicasAfterAppend], await worker.AckAsync(leased));

        PollRequest poll = new("billing", ["orders"], 1, 1 << 20, TimeSpan.Zero, TimeSpan.FromHours(1));
        Result<PollResult> polled = await cluster["n1"].Broker.Api.Groups.PollAsync(poll, default);

        Assert.Equal((ErrorCode.NotEnoughReplicas, 3), (polled.Error.Code, cluster.Image.InSync.Count));
    }

    /// <summary>
    /// Method: the leader is cut off from the others, not from its workers; the next one leads and a worker acknowledges everything there.
    /// </summary>
    [Fact]
    [Trait("Speed", "Slow")]
    public async Task Q2_a_leader_that_has_not_heard_of_the_next_one_hands_out_nothing()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(configure: options =>
            options with
            {
                Forwarding = options.Forwarding with { LeaderWait = TimeSpan.Zero },
            }
        );
        await cluster.CreateAsync();
        await cluster["n1"].PublishAsync(Batches.Of("a", "b"));
        IGroupRequests old = cluster["n1"].Broker.Api.Groups;
        await new Worker(old, "billing", "orders").PollAsync(max: 1, visibility: TimeSpan.FromMilliseconds(1));
        cluster["n1"].Metadata.Cut();
        cluster.Network.Cut(new NodeId("n1"));
        await cluster.FenceAsync("n1");
        await Eventually.TrueAsync(() => cluster["n2"].Offsets(cluster.Partition).IsOk, "n2 leads");
        Worker worker = new(cluster["n2"].Broker.Api.Groups, "billing", "orders");
        Assert.Equal([ErrorCode.None, ErrorCode.None], await worker.AckAsync(await worker.PollAsync(wait: TimeSpan.FromSeconds(30))));

        Result<PollResult> late = await old.PollAsync(
            new PollRequest("billing", ["orders"], 10, 1 << 20, TimeSpan.Zero, null),
            CancellationToken.None
        );

        Assert.Equal(ErrorCode.NotLeader, late.Error.Code);
    }
}
