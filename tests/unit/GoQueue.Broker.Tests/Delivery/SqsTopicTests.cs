using GoQueue.Broker.Groups;
using GoQueue.Broker.Tests.Fixtures;
using GoQueue.Broker.Topics;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Metadata.Topics;

namespace GoQueue.Broker.Tests.Delivery;

/// <summary>The topic of an SQS queue, as the other interfaces use it.</summary>
public sealed class SqsTopicTests
{
    [Fact]
    public async Task Changes_that_would_break_a_FIFO_queue_are_rejected()
    {
        await using TestBroker broker = TestBroker.Open();
        await broker.CreateAsync("a.fifo");
        await broker.DeclareQueueAsync("a.fifo");

        AssertRejected(await broker.Topics.AddPartitionsAsync("a.fifo", 2, null, default));
        AssertRejected(await broker.Topics.AlterAsync("a.fifo", new() { CleanupPolicy = CleanupPolicy.Compact }, null, default));
        AssertRejected(await broker.Topics.AlterAsync("a.fifo", new() { DeduplicationWindowMillis = 1000 }, null, default));
        (await broker.Topics.DeleteAsync("a.fifo", default)).Require();
        AssertRejected(await broker.Topics.CreateAsync(new CreateTopic("a.fifo", 2, TopicSettingsPatch.Nothing), default));

        static void AssertRejected(Result<TopicImage> result) => Assert.Equal(ErrorCode.InvalidConfiguration, result.Error.Code);
    }

    [Fact]
    public async Task A_FIFO_queue_that_already_has_several_partitions_gets_its_redrives_in_the_first()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition first = await broker.CreateAsync("a.fifo", partitions: 8);
        Worker worker = await broker.DeclareQueueAsync("a.fifo");
        (await broker.Topics.AlterAsync("a.fifo", new() { RetentionMillis = -1 }, null, default)).Require();
        await broker.PublishAsync(first, Sent());
        await worker.SettleAsync(Settlement.Reject, await worker.PollAsync());

        await broker.RunRedriveAsync("a.fifo.dlq");

        Assert.Equal(first, Assert.Single(await broker.PollSoonAsync(worker)).Partition);
    }

    [Theory]
    [InlineData("a", PriorityLane.Normal)]
    [InlineData("a", PriorityLane.High)]
    [InlineData("a.fifo", PriorityLane.Normal)]
    public async Task The_delay_of_a_queue_applies_to_a_native_publish(string name, PriorityLane lane)
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await broker.CreateAsync(name, new TopicSettingsPatch { TimestampType = TimestampType.Append });
        Worker worker = await broker.DeclareQueueAsync(name, delayMillis: 5000);
        await broker.PublishAsync(partition, Batches.Of(lane, "native"));
        await broker.PublishAsync(partition, Sent());

        Assert.Equal(name == "a" ? "sent" : string.Empty, await worker.PollValuesAsync());
        broker.Time.Advance(TimeSpan.FromSeconds(5));
        Assert.Contains("native", await worker.ValuesAsync());
    }

    private static SharedBuffer Sent()
    {
        using RecordBatchBuilder batch = new();
        batch.TryAppend(Batches.Time, "k"u8, false, "sent"u8, false, [RecordHeader.OfText("goqueue-sqs-id", "1")], int.MaxValue);
        return batch.Build();
    }
}
