using GoQueue.Client.Producing;
using GoQueue.Client.Tests.Fixtures;
using GoQueue.Core.Records;
using GoQueue.Testing;

namespace GoQueue.Client.Tests.Producing;

/// <summary>
/// Batches that are ready while earlier ones of their partition have to go first. The clock stands still, so nothing leaves because it
/// lingered.
/// </summary>
public sealed class GrowingBatchTests
{
    private static readonly ProducerOptions OneInFlight = new() { BatchMessages = 10, MaxInFlightPerPartition = 1 };

    [Fact]
    public async Task A_batch_that_has_to_wait_takes_further_messages_and_leaves_when_its_turn_comes()
    {
        await using ClientFixture fixture = await ClientFixture.StartAsync();
        ScriptedPartition[] stored = fixture.Server.AddTopic("t");
        GoQueueProducer producer = fixture.Producer(OneInFlight);
        (Task first, TaskCompletionSource answers) = await SendAndHoldAsync(fixture.Server, producer, BatchingTests.Messages(0, 10));

        Task behind = producer.SendBatchAsync("t", BatchingTests.Messages(10, 500));
        answers.SetResult();
        await Task.WhenAll(first, behind);

        Assert.Equal([10, 10, 490], stored[0].Headers().Select(header => header.Records));
        Assert.Equal(Enumerable.Range(0, 510).Select(i => $"v{i}"), stored[0].Values());
    }

    [Fact]
    public async Task A_batch_whose_linger_ends_while_it_has_to_wait_leaves_when_its_turn_comes()
    {
        await using ClientFixture fixture = await ClientFixture.StartAsync();
        ScriptedPartition[] stored = fixture.Server.AddTopic("t");
        GoQueueProducer producer = fixture.Producer(OneInFlight);
        (Task first, TaskCompletionSource answers) = await SendAndHoldAsync(fixture.Server, producer, BatchingTests.Messages(0, 10));

        Task behind = producer.SendBatchAsync("t", BatchingTests.Messages(10, 13)); // ten that wait, and three
        fixture.Time.Advance(TimeSpan.FromMilliseconds(10));
        Task later = producer.SendBatchAsync("t", BatchingTests.Messages(23, 4));
        answers.SetResult();
        await Task.WhenAll(first, behind, later);

        Assert.Equal([10, 10, 7], stored[0].Headers().Select(header => header.Records));
    }

    /// <summary>What compression gains is not known before the end, so a batch grows only to what the topic takes uncompressed.</summary>
    [Theory]
    [InlineData(CompressionCodec.None, 8192, 1 << 20)]
    [InlineData(CompressionCodec.Gzip, 1 << 20, 8192)]
    public async Task A_batch_grows_up_to_its_bound_and_that_of_the_topic(CompressionCodec codec, int maxBatchBytes, int maxMessageBytes)
    {
        await using ClientFixture fixture = await ClientFixture.StartAsync();
        ScriptedPartition[] stored = fixture.Server.AddTopic("t", maxMessageBytes: maxMessageBytes);
        GoQueueProducer producer = fixture.Producer(
            OneInFlight with
            {
                BatchBytes = 1024,
                MaxBatchBytes = maxBatchBytes,
                Compression = codec,
            }
        );
        byte[] noise = new byte[500];
        new Random(1).NextBytes(noise);
        ProducerMessage[] messages = [.. Enumerable.Range(0, 100).Select(_ => new ProducerMessage(null, noise))];
        (Task first, TaskCompletionSource answers) = await SendAndHoldAsync(fixture.Server, producer, messages[..2]);

        Task behind = producer.SendBatchAsync("t", messages[2..]);
        answers.SetResult();
        await producer.FlushAsync();
        await Task.WhenAll(first, behind);

        Assert.Equal(15, stored[0].Headers().Max(header => header.Records)); // of 511 bytes, beside a header of 61
    }

    /// <summary>
    /// Goal: a leader that is gone does not collect the messages that others could take. Method: partition 0 is never answered.
    /// </summary>
    [Fact]
    public async Task Messages_without_a_key_go_past_a_partition_whose_batches_have_to_wait()
    {
        // disposing waits for partition 0, for its time
        await using ClientFixture fixture = await ClientFixture.StartAsync(systemTime: true);
        ScriptedPartition[] stored = fixture.Server.AddTopic("t", partitions: 3);
        fixture.Server.OnPublish = (_, request) => request.Partition == 0 ? new PublishPlan(PublishStep.Ignore) : PublishPlan.Store;
        GoQueueProducer producer = fixture.Producer(
            OneInFlight with
            {
                Linger = TimeSpan.FromMinutes(1),
                CloseTimeout = TimeSpan.FromMilliseconds(1),
            }
        );
        await producer.SendBatchAsync("t", [.. Enumerable.Repeat(ProducerMessage.OfText(null, "layout") with { Partition = 1 }, 10)]);
        Enqueue(10, partition: 0);
        await Eventually.TrueAsync(() => fixture.Server.Publishes == 2, "the first batch to partition 0 is in flight");
        Enqueue(20, partition: 0); // one that is closed and waits, one that is ready and grows

        for (int round = 1; round <= 4; round++)
        {
            Enqueue(21, partition: null);

            await Eventually.TrueAsync(
                () => stored[1].End.Value + stored[2].End.Value == 10 + (20 * round),
                "one of 21 went to partition 0"
            );
        }

        void Enqueue(int count, int? partition)
        {
            for (int i = 0; i < count; i++)
            {
                Assert.True(producer.TryEnqueue("t", ProducerMessage.OfText(null, "v") with { Partition = partition }));
            }
        }
    }

    [Fact]
    public void Idle_encoders_are_kept_up_to_a_number_of_bytes()
    {
        using BuilderPool pool = new();
        RecordBatchBuilder[] grown = [.. Enumerable.Range(0, 100).Select(_ => pool.Rent(PriorityLane.Normal, CompressionCodec.None))];
        foreach (RecordBatchBuilder builder in grown)
        {
            Assert.True(builder.TryAppend(default, default, new byte[500 << 10], maxBatchBytes: 512 << 10));
            pool.Return(builder);
        }

        long idle = pool.IdleBytes;
        // an array that another test has left may be up to twice as long
        Assert.InRange(idle, BuilderPool.MaxIdleBytes - (1 << 20), BuilderPool.MaxIdleBytes);
        Assert.Same(grown[0], pool.Rent(PriorityLane.Normal, CompressionCodec.None));
        Assert.Equal(idle - grown[0].Capacity, pool.IdleBytes);
    }

    /// <summary>Sends a first batch that arrives and is looked at once the source is set.</summary>
    private static async Task<(Task Sent, TaskCompletionSource Answers)> SendAndHoldAsync(
        ScriptedServer server,
        GoQueueProducer producer,
        ProducerMessage[] messages
    )
    {
        TaskCompletionSource arrived = new(TaskCreationOptions.RunContinuationsAsynchronously);
        TaskCompletionSource answers = new(TaskCreationOptions.RunContinuationsAsynchronously);
        server.BeforePublish = () =>
        {
            arrived.TrySetResult();
            return answers.Task;
        };
        Task sent = producer.SendBatchAsync("t", messages);
        await arrived.Task;
        return (sent, answers);
    }
}
