using GoQueue.Broker.Delayed;
using GoQueue.Broker.Groups;
using GoQueue.Broker.Operations;
using GoQueue.Broker.Tests.Fixtures;
using GoQueue.Broker.Topics;
using GoQueue.Broker.Transactions;
using GoQueue.Core;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Topics;
using GoQueue.Metadata.Transactions;

namespace GoQueue.Broker.Tests.Health;

/// <summary>
/// Partition 0 is on n1, and partition 1 is on n2, which is lost. The waits for a leader and for markers last an hour, so a request that
/// waits for partition 1 does not end.
/// </summary>
public sealed class OutageTests : IAsyncLifetime
{
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);
    private static readonly ScheduleRule Daily = new() { EveryMillis = 86_400_000 };

    private TestCluster cluster = null!;
    private TopicImage topic = null!;

    private BrokerApi Api => cluster["n1"].Broker.Api;

    private TopicPartition Healthy => new(topic.Id, new PartitionIndex(0));

    private TopicPartition Lost => new(topic.Id, new PartitionIndex(1));

    public async Task InitializeAsync()
    {
        cluster = await TestCluster.StartAsync(2, configure: static options => options with { Forwarding = new()
                {
                    LeaderWait = Hour,
                }, Transactions = new() { EndWait = Hour } });
        CreateTopic create = new("orders", 2, new() { ReplicationFactor = 1, JobHistoryMillis = 3_600_000 })
        {
            Assignment = [NodeList.Of(new NodeId("n1")), NodeList.Of(new NodeId("n2"))],
        };
        topic = (await Api.Topics.CreateAsync(create, default)).Require();
        await PublishAsync(Healthy, Batches.WithIds("a=1"));
        await PublishAsync(Lost, Batches.WithIds("b=2"));
    }

    public async Task DisposeAsync() => await cluster.DisposeAsync();

    [Fact]
    public async Task Schedules_and_delayed_messages_of_the_healthy_partition_are_served()
    {
        (await CreateScheduleAsync("here", Healthy)).Require();
        (await CreateScheduleAsync("there", Lost)).Require();
        await LoseAsync();

        ScheduleList schedules = (await Api.Schedules.ListAsync(topic, default)).Require();
        WaitingMessages waiting = (await Api.Delayed.ListAsync(topic, 10, default)).Require();
        DelayStats statistics = (await Api.Delayed.DescribeAsync(topic, default)).Require();

        Assert.Equal(("here", Lost), (Assert.Single(schedules.Schedules).Name, Assert.Single(schedules.Unavailable)));
        Assert.Equal((1, Lost), (waiting.Count, Assert.Single(waiting.Unavailable)));
        Assert.Equal((1, Lost), (statistics.Pending, Assert.Single(statistics.Unavailable)));
        (await CreateScheduleAsync("here", Healthy)).Require();
        Assert.Equal(ErrorCode.NotLeader, (await CreateScheduleAsync("there", Healthy)).Error.Code);
    }

    [Fact]
    public async Task Jobs_of_the_healthy_partition_are_counted_listed_cancelled_and_found()
    {
        await Api.GroupAdmin.DeclareAsync(DeclaredGroups.OfOrders);
        await LoseAsync();
        JobSelection waiting = new(JobState.Waiting, 10);

        JobCounts counts = await Api.CountJobsAsync();
        JobPage page = (await Api.Jobs.ListAsync("billing", [topic], waiting, default)).Require();
        JobResults cancelled = (
            await Api.Jobs.ApplyAsync(new("billing", "orders", JobAction.Cancel) { Selection = waiting }, default)
        ).Require();

        Assert.Equal((1, true, Lost), (counts.Waiting, counts.IsEstimate, Assert.Single(counts.Unavailable)));
        Assert.Equal((Healthy, Lost), (Assert.Single(page.Jobs).Partition, Assert.Single(page.Unavailable)));
        Assert.Equal((true, Lost), (Assert.Single(cancelled.Results).IsChanged, Assert.Single(cancelled.Unavailable)));
        Assert.Equal(JobState.Cancelled, (await LookUpAsync("a")).Job.State);
        Assert.Equal(ErrorCode.NotLeader, (await LookUpAsync("b")).Error.Code);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_group_with_a_concurrency_limit_receives_the_healthy_partition(bool keepsLeading)
    {
        await Api.GroupAdmin.DeclareAsync(DeclaredGroups.OfOrders with { Concurrency = 5, DurableLeases = true });
        await LoseAsync(keepsLeading);

        using PollResult polled = (await Api.Groups.PollAsync(new("billing", ["orders"], 10, 1 << 20, Hour, null), default)).Require();

        Assert.Equal(Healthy, Assert.Single(polled.Partitions).Partition);
    }

    [Fact]
    public async Task Both_ends_of_a_missing_link_reject_a_publish_immediately_and_blame_the_fenced_node()
    {
        await LoseAsync(keepsLeading: true);
        cluster["n2"].Environment.Outages.Unreachable = NodeList.Of(new NodeId("n1"));

        PublishReceipt toFenced = await Api.Routes.PublishAsync(new(Lost, Batches.Of("x"), Acks.All));
        PublishReceipt fromFenced = await cluster["n2"].Broker.Api.Routes.PublishAsync(new(Healthy, Batches.Of("x"), Acks.All));

        Assert.Equal((ErrorCode.NotLeader, ErrorCode.Unreachable), (toFenced.Error.Code, fromFenced.Error.Code));
    }

    [Fact]
    public async Task A_member_resumes_its_poll()
    {
        Membership joined = (
            await Api.Groups.JoinAsync(new("billing", ["orders"], GroupType.Exclusive, null, null, ""), default)
        ).Require();
        await LoseAsync();
        PollRequest resumed = new("billing", null, 10, 1 << 20, Hour, null) { Member = new(joined.Member, joined.Epoch), IsResumed = true };

        using PollResult polled = (await Api.Groups.PollAsync(resumed, default)).Require();

        Assert.Equal(Healthy, Assert.Single(polled.Partitions).Partition);
    }

    [Fact]
    public async Task A_commit_becomes_visible_in_the_healthy_partition()
    {
        TransactionImage begun = (await Api.Transactions.BeginAsync(new BeginRequest("both", null, ""), default)).Require();
        ProducerIdentity producer = new(begun.Current.Producer, begun.Current.Epoch);
        Offset written = await PublishAsync(Healthy, Batches.Within(producer, 0, "x"));
        await PublishAsync(Lost, Batches.Within(producer, 0, "y"));
        await LoseAsync();

        (await Api.Transactions.EndAsync(new("both", producer), isCommit: true, default)).Require();

        Assert.True((await Api.Routes.OffsetsAsync(Healthy, default)).Require().LastStable > written);
    }

    [Fact]
    public async Task A_description_has_an_offline_topic_only_if_the_group_had_read_it()
    {
        CreateTopic create = new("audit", 1, new() { ReplicationFactor = 1 }) { Assignment = [NodeList.Of(new NodeId("n2"))] };
        TopicImage audit = (await Api.Topics.CreateAsync(create, default)).Require();
        await PublishAsync(new(audit.Id, default), Batches.Of("z"));
        (await Api.Groups.PollAsync(new("billing", ["orders"], 10, 1 << 20, Hour, null), default)).Require().Dispose();
        (await Api.Groups.PollAsync(new("auditors", ["audit"], 10, 1 << 20, Hour, null), default)).Require().Dispose();
        await cluster["n1"].Broker.Services.Monitor.SampleAsync(default);
        await LoseAsync();

        Assert.Equal(["orders"], await TopicsOfAsync("billing"));
        Assert.Equal(["audit"], await TopicsOfAsync("auditors"));

        async Task<IEnumerable<string>> TopicsOfAsync(string group) =>
            (await Api.Groups.DescribeAsync(group, default)).Require().Partitions.Select(static one => one.Topic).Distinct();
    }

    private async Task<Offset> PublishAsync(TopicPartition partition, SharedBuffer batch)
    {
        PublishReceipt receipt = await Api.Routes.PublishAsync(new(partition, batch, Acks.All));
        Assert.True(receipt.IsOk, receipt.Error.ToString());
        return receipt.BaseOffset;
    }

    private async Task<Result<ScheduleDescription>> CreateScheduleAsync(string name, TopicPartition partition)
    {
        using SharedBuffer batch = Batches.Of("tick");
        return await Api.Schedules.CreateAsync(topic, name, Daily, partition.Partition, batch.Span.ToArray(), default);
    }

    private async Task<JobResult> LookUpAsync(string id) =>
        Assert.Single((await Api.Jobs.ApplyAsync(JobCalls.WithId(JobAction.None, id), default)).Require().Results);

    /// <summary>Does what the controller and the watchdog do in the hour after n2 is lost.</summary>
    /// <param name="keepsLeading">The node still reaches the controller.</param>
    private async Task LoseAsync(bool keepsLeading = false)
    {
        NodeId node = new("n2");
        cluster.Network.Cut(node);
        await cluster.DecideAsync(new AlterBrokerCommand(node, cluster.BrokerOf(node).Epoch, BrokerChange.Fence));
        PartitionChange[] changes =
        [
            .. from one in cluster.Metadata.Image.Topics.OrderBy(static one => one.Id)
            from partition in one.Partitions
            where partition.Leader == node
            select new PartitionChange
            {
                Partition = new(one.Id, partition.Index),
                Expected = partition.PartitionEpoch,
                Leader = null,
                InSync = partition.InSync,
            },
        ];
        if (!keepsLeading)
        {
            await cluster.DecideAsync(new AlterPartitionsCommand(changes));
        }

        cluster["n1"].Environment.Outages.Update(cluster.Metadata.Image, TimeSpan.Zero);
        cluster["n1"].Environment.Outages.Update(cluster.Metadata.Image, Hour);
    }
}
