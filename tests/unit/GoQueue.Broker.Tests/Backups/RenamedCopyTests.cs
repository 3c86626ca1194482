using GoQueue.Broker.Backups.Cuts;
using GoQueue.Broker.Groups;
using GoQueue.Broker.Redriving;
using GoQueue.Broker.Tests.Fixtures;
using GoQueue.Broker.Topics;
using GoQueue.Core;
using GoQueue.Metadata.Topics;
using static GoQueue.Broker.Tests.Backups.BackupSite;

namespace GoQueue.Broker.Tests.Backups;

/// <summary>A copy under a new name has the pending and the ended messages of its original.</summary>
public sealed class RenamedCopyTests
{
    private readonly BackupSite site = new();

    [Theory]
    [InlineData("backup")]
    [InlineData("snapshot")]
    [InlineData("deleted topic")]
    public async Task The_copy_of_a_queue_delivers_its_redriven_messages(string source)
    {
        await using TestBroker broker = site.Open();
        await broker.CreateAsync("orders");
        await RedriveAsync(broker, await broker.DeclareQueueAsync("orders"));

        await CopyAsync(broker, source, "orders");

        Assert.Equal(["redriven"], await new Worker(broker.Groups, "old-orders.sqs", "old-orders").ValuesAsync());
    }

    [Fact]
    public async Task A_prefixed_group_finds_and_receives_only_its_own_redriven_messages()
    {
        await using TestBroker broker = site.Open();
        TopicPartition orders = await broker.CreateAsync("orders", new TopicSettingsPatch { JobHistoryMillis = 3_600_000 });
        await RedriveAsync(broker, new Worker(broker.Groups, "billing", "orders"));
        await broker.LoopOf(orders).MaintainAsync();
        await broker.LoopOf(orders).MaintainAsync(); // saves the job history

        await CopyAsync(broker, "snapshot", "orders");

        JobActionRequest lookup = JobCalls.WithId(JobAction.None, "2", "old-billing") with { Topic = "old-orders" };
        Assert.Equal(JobState.Waiting, Assert.Single(await broker.Api.ActAsync(lookup)).Job.State);
        Assert.Equal(["redriven"], await new Worker(broker.Groups, "old-billing", "old-orders").ValuesAsync());
        Assert.Equal(["done", "redriven"], await new Worker(broker.Groups, "billing", "old-orders").ValuesAsync());
    }

    [Fact]
    public async Task A_redriven_message_is_not_pending_in_the_copy_of_its_dead_letter_topic()
    {
        await using TestBroker broker = site.Open();
        await broker.CreateAsync("orders");
        await RedriveAsync(broker, new Worker(broker.Groups, "billing", "orders"));

        await CopyAsync(broker, "backup", "orders.dlq");

        Assert.Equal(0, (await broker.RunRedriveAsync("old-orders.dlq", new RedriveChoice { To = "orders" })).Sent);
    }

    [Fact]
    public async Task A_cancelled_delayed_message_stays_cancelled_in_a_renamed_queue()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition orders = await broker.CreateAsync("orders");
        await broker.DeclareQueueAsync("orders");
        await broker.DelayAsync(orders, "cancelled", TimeSpan.FromSeconds(1), "1");
        await broker.DelayAsync(orders, "due", TimeSpan.FromSeconds(2));
        await broker.Api.ActAsync(JobCalls.WithId(JobAction.Cancel, "1", "orders.sqs"));

        await CopyAsync(broker, "deleted topic", "orders");

        broker.Time.Advance(TimeSpan.FromSeconds(2));
        Assert.Equal("due", Assert.Single(await broker.PollSoonAsync(new Worker(broker.Groups, "old-orders.sqs", "old-orders"))).Value);
    }

    private static async Task RedriveAsync(TestBroker broker, Worker worker)
    {
        await broker.PublishAsync(broker.PartitionsOf("orders")[0], Batches.WithIds("1=done", "2=redriven"));
        IReadOnlyList<Delivered> leased = await worker.PollAsync();
        await worker.AckAsync(leased[0]);
        await worker.SettleAsync(Settlement.Reject, [leased[1]]);
        Assert.Equal(1, (await broker.RunRedriveAsync("orders.dlq")).Sent);
    }

    private static async Task CopyAsync(TestBroker broker, string source, string topic)
    {
        if (source == "backup")
        {
            await BackUpAsync(broker);
            BackupJobRequest restore = new(BackupJobKind.Restore, string.Empty) { Topic = topic, NewName = "old-" + topic };
            (await RunAsync(broker, restore)).Require();
        }
        else if (source == "snapshot")
        {
            TestBackup snapshot = await TestBackup.CreateAsync(broker.Api);
            (await snapshot.RestoreAsync(broker.Api, prefix: "old-")).Require();
        }
        else
        {
            (await broker.Topics.DeleteAsync(topic, default)).Require();
            (await broker.DeletedTopics.RestoreAsync(new RestoreTopic(topic) { NewName = "old-" + topic }, default)).Require();
        }
    }
}
