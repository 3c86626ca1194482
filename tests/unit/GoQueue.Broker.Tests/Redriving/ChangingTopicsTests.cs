using GoQueue.Broker.Groups;
using GoQueue.Broker.Operations;
using GoQueue.Broker.Redriving;
using GoQueue.Broker.Tests.Fixtures;
using GoQueue.Broker.Topics;
using GoQueue.Broker.Transactions;
using GoQueue.Core;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Topics;
using GoQueue.Metadata.Transactions;

namespace GoQueue.Broker.Tests.Redriving;

/// <summary>Dead letters and redrives while their topics and groups are changed, deleted or restored.</summary>
[Trait("Speed", "Slow")]
public sealed class ChangingTopicsTests
{
    [Fact]
    public async Task A_redrive_reports_nothing_as_sent_to_a_deleted_topic_and_resumes_after_the_restore()
    {
        await using TestBroker broker = TestBroker.Open();
        Worker worker = await RejectAsync(broker, "a", "b");
        Redrive job = await StartAsync(broker);
        await broker.Topics.DeleteAsync("orders", default);

        job = await broker.FinishRedriveAsync(job);
        Assert.Equal((RedriveState.Failed, 0, 2), (job.State, job.Sent, job.Failed));

        (await broker.DeletedTopics.RestoreAsync(new RestoreTopic("orders"), default)).Require();
        job = await broker.FinishRedriveAsync((await broker.Redrives.StartAsync(job.Id, default)).Require());
        Assert.Equal((RedriveState.Done, 2), (job.State, job.Sent));
        Assert.Equal(["a", "b"], await worker.ValuesAsync());
    }

    [Fact]
    public async Task A_redrive_that_waits_for_its_target_reports_the_cause()
    {
        await using TestBroker broker = TestBroker.Open();
        await RejectAsync(broker, "a");
        Redrive job = await StartAsync(broker);
        TopicImage orders = broker.Topics.Describe("orders").Require();
        PartitionImage partition = orders.Partitions[0];
        PartitionChange offline = new()
        {
            Partition = new TopicPartition(orders.Id, partition.Index),
            Expected = partition.PartitionEpoch,
            Leader = null,
            InSync = partition.InSync,
        };
        (await broker.Metadata.ProposeAsync(new AlterPartitionsCommand([offline]), default)).Require();

        job = await broker.RedriveUntilAsync(job, static seen => seen.Error is not null, TimeSpan.FromMilliseconds(100));

        Assert.Equal((RedriveState.Running, 0), (job.State, job.Sent));
        Assert.Contains("partition", job.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_transaction_that_ended_while_its_topic_was_deleted_keeps_its_outcome_when_the_next_one_ends(bool isCommitted)
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition orders = await broker.CreateAsync("orders");
        TransactionReference first = await BeginAsync();
        Assert.True((await broker.PublishAsync(orders, Batches.Within(first.Producer, 0, "a"))).IsOk);
        await broker.Topics.DeleteAsync("orders", default);
        (await broker.Transactions.EndAsync(first, isCommitted, default)).Require();
        TransactionReference second = await BeginAsync();
        (await broker.DeletedTopics.RestoreAsync(new RestoreTopic("orders"), default)).Require();

        Assert.Equal(default, await broker.Transactions.RegisterAsync(second, [orders], default));
        (await broker.Transactions.EndAsync(second, !isCommitted, default)).Require();

        Assert.Equal(isCommitted ? 1 : 0, (await new Worker(broker.Groups, "billing", "orders").PollAsync()).Count);

        async Task<TransactionReference> BeginAsync()
        {
            TransactionImage begun = (await broker.Transactions.BeginAsync(new BeginRequest("t", null, string.Empty), default)).Require();
            return new TransactionReference("t", new ProducerIdentity(begun.ProducerId, begun.Epoch));
        }
    }

    [Fact]
    public async Task A_redrive_does_not_count_purged_dead_letters_as_sent()
    {
        await using TestBroker broker = TestBroker.Open();
        await RejectAsync(broker, "a", "b");
        Redrive job = await StartAsync(broker);
        (await broker.Purges.PurgeAsync(new PurgeRequest("orders.dlq", null, false), default)).Require();

        job = await broker.FinishRedriveAsync(job);

        Assert.Equal((RedriveState.Failed, 0), (job.State, job.Sent));
        Assert.StartsWith("2 of the planned messages left", job.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_redrive_finishes_after_partitions_were_added_to_the_dead_letter_topic()
    {
        await using TestBroker broker = TestBroker.Open();
        await RejectAsync(broker, "a");
        Redrive job = await StartAsync(broker);
        (await broker.Topics.AddPartitionsAsync("orders.dlq", 3, null, default)).Require();

        job = await broker.FinishRedriveAsync(job);

        Assert.Equal((RedriveState.Done, 1), (job.State, job.Sent));
    }

    [Fact]
    public async Task A_message_stays_dead_lettered_while_its_group_is_declared_with_other_topics()
    {
        await using TestBroker broker = TestBroker.Open();
        Worker worker = await RejectAsync(broker, "a");
        await broker.CreateAsync("other");
        await broker.GroupAdmin.DeclareAsync(new GroupSettings { Topics = ["other"] });

        Redrive job = await broker.RunRedriveAsync("orders.dlq");
        Assert.Equal((RedriveState.Failed, 0, ErrorCode.PreconditionFailed), (job.State, job.Sent, Assert.Single(job.Failures!).Code));

        await broker.GroupAdmin.DeclareAsync(DeclaredGroups.OfOrders);
        Assert.Equal(1, (await broker.RunRedriveAsync("orders.dlq")).Sent);
        Assert.Equal(["a"], await worker.ValuesAsync());
    }

    [Theory]
    [InlineData("orders.dlq", "orders.dlq")]
    [InlineData("orders.dlq", "old.dlq")]
    [InlineData("billing.dlq", "billing.dlq")]
    public async Task A_restored_dead_letter_topic_has_the_protection_that_its_source_gained(string name, string restoredName)
    {
        await using TestBroker broker = TestBroker.Open();
        await broker.GroupAdmin.DeclareAsync(new GroupSettings { DeadLetterTopic = name == "orders.dlq" ? null : name });
        await RejectAsync(broker, "a");
        await broker.Topics.DeleteAsync(name, default);
        (
            await broker.Topics.AlterAsync("orders", new TopicSettingsPatch { RetentionMillis = -1, KeepUnsettled = true }, null, default)
        ).Require();
        RestoreTopic restore = new(name, NewName: restoredName);

        // A dry run applies the restore command alone.
        foreach (RestoreTopic request in (RestoreTopic[])[restore with { IsDryRun = true }, restore])
        {
            TopicSettings restored = (await broker.DeletedTopics.RestoreAsync(request, default)).Require().Settings;
            Assert.Equal((-1, true), (restored.RetentionMillis, restored.KeepUnsettled));
        }
    }

    [Fact]
    public async Task A_named_dead_letter_topic_follows_a_source_after_its_group_is_deleted()
    {
        await using TestBroker broker = TestBroker.Open();
        await broker.GroupAdmin.DeclareAsync(new GroupSettings { DeadLetterTopic = "billing.dlq" });
        await RejectAsync(broker, "a");
        Assert.Equal(default, await broker.Groups.DeleteAsync("billing", default));

        foreach (long retention in (long[])[-1, 1000])
        {
            (await broker.Topics.AlterAsync("orders", new TopicSettingsPatch { RetentionMillis = retention }, null, default)).Require();
            Assert.Equal(-1, broker.Topics.Describe("billing.dlq").Require().Settings.RetentionMillis);
        }
    }

    [Fact]
    public async Task A_dead_letter_topic_that_is_restored_under_another_name_remembers_what_was_redriven()
    {
        await using TestBroker broker = TestBroker.Open();
        Worker worker = await RejectAsync(broker, "a", "b", "c", "d");
        RedriveChoice some = new() { Letters = [new DeadLetterPosition(0, 0), new DeadLetterPosition(0, 2)] };
        Assert.Equal(2, (await broker.RunRedriveAsync("orders.dlq", some)).Sent);
        await worker.AckAsync(await worker.PollAsync());
        await broker.Topics.DeleteAsync("orders.dlq", default);
        Assert.True(RedriveGroups.IsHidden(broker.Metadata.Image, "orders.dlq"));

        (await broker.DeletedTopics.RestoreAsync(new RestoreTopic("orders.dlq", NewName: "old.dlq"), default)).Require();

        Assert.Equal(2, (await broker.RunRedriveAsync("old.dlq", new RedriveChoice { Source = "orders" })).Sent);
        Assert.Equal(["b", "d"], await worker.ValuesAsync());
    }

    [Fact]
    public async Task Requests_to_the_redrive_group_cannot_hide_dead_letters_from_a_redrive()
    {
        await using TestBroker broker = TestBroker.Open();
        await RejectAsync(broker, "a", "b");
        broker.Time.Advance(TimeSpan.FromSeconds(1));
        PollRequest poll = new("orders.dlq", ["orders.dlq"], 1, 1 << 20, TimeSpan.Zero, null) { Start = GroupStart.Latest };
        Assert.Equal(ErrorCode.InvalidArgument, (await broker.Groups.PollAsync(poll, default)).Error.Code);
        JoinRequest join = new("orders.dlq", ["*.dlq"], GroupType.Exclusive, null, null, "host");
        Assert.Equal(ErrorCode.InvalidArgument, (await broker.Groups.JoinAsync(join, default)).Error.Code);
        CommitRequest commit = new("orders.dlq", null, [new CommittedPosition(broker.PartitionsOf("orders.dlq")[0], new Offset(1))]);
        Assert.Equal(ErrorCode.InvalidArgument, (await broker.Groups.CommitAsync(commit, default)).Code);
        using (PollResult polled = (await broker.Groups.PollAsync(poll with { MayRedrive = true }, default)).Require())
        {
            foreach (Settlement settlement in (Settlement[])[Settlement.Acknowledge, Settlement.Reject])
            {
                SettleRequest settle = new("orders.dlq", settlement, polled.ToReceipts());
                Assert.Equal(ErrorCode.InvalidArgument, (await broker.Groups.SettleAsync(settle, default)).Error.Code);
            }

            await new Worker(broker.Groups, "orders.dlq", "orders.dlq").SettleAsync(Settlement.Extend, Worker.Read(polled), TimeSpan.Zero);
        }

        Assert.Equal(ErrorCode.InvalidArgument, (await broker.Groups.PauseAsync("orders.dlq", isPaused: true, default)).Code);
        foreach (
            GroupSettings settings in (GroupSettings[])
                [new() { Filter = "key == 'z'" }, new() { Rate = new(1, 3_600_000) }, new() { KeyRate = new(1, 3_600_000) }]
        )
        {
            DeclareGroupRequest request = new("orders.dlq", DeclareMode.CreateOrUpdate, _ => settings);
            Assert.Equal(ErrorCode.InvalidArgument, (await broker.GroupAdmin.DeclareAsync(request, default)).Error.Code);
        }

        Assert.Equal(2, (await broker.RunRedriveAsync("orders.dlq", new RedriveChoice())).Sent);
    }

    [Fact]
    public async Task A_shared_dead_letter_topic_takes_the_minimum_of_a_source_together_with_its_replicas()
    {
        await using TestBroker broker = TestBroker.Open();
        await broker.GroupAdmin.DeclareAsync(new GroupSettings { DeadLetterTopic = "billing.dlq" });
        await RejectAsync(broker, "a");
        TopicSettings source = TopicSettings.Default with { ReplicationFactor = 3, MinInSyncReplicas = 3 };

        TopicSettingsPatch? patch = DeadLetterSettings.ReplicationFor(source, broker.Topics.Describe("billing.dlq").Require());

        Assert.Equal((3, 3), (patch?.ReplicationFactor, patch?.MinInSyncReplicas));
    }

    private static async Task<Worker> RejectAsync(TestBroker broker, params string[] values)
    {
        await broker.PublishAsync(await broker.CreateAsync("orders"), Batches.Of(values));
        Worker worker = new(broker.Groups, "billing", "orders");
        Assert.All(await worker.SettleAsync(Settlement.Reject, await worker.PollAsync()), static code =>
            Assert.Equal(ErrorCode.None, code)
        );
        return worker;
    }

    private static async Task<Redrive> StartAsync(TestBroker broker)
    {
        Redrive plan = (await broker.Redrives.PlanAsync("orders.dlq", new RedriveChoice(), "test", static _ => true, default)).Require();
        return (await broker.Redrives.StartAsync(plan.Id, default)).Require();
    }
}
