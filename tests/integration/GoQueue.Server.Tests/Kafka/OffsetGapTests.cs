using System.Text.Json;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Kafka.Protocol;
using GoQueue.Kafka.Records;
using GoQueue.Server.Tests.Fixtures;
using GoQueue.Testing;

namespace GoQueue.Server.Tests.Kafka;

/// <summary>A Kafka consumer on a topic in which a queue's acknowledgements take offsets.</summary>
public sealed class OffsetGapTests : IAsyncLifetime
{
    private TestNode node = null!;
    private KafkaWire client = null!;

    public async Task InitializeAsync()
    {
        node = await TestNode.StartAsync(["kafka-port=0"]);
        client = await KafkaWire.ConnectAsync(node.Host.Addresses.Kafka!);
        await node.CreateTopicAsync("orders");
    }

    public async Task DisposeAsync()
    {
        client.Dispose();
        await node.DisposeAsync();
    }

    [Theory]
    [InlineData(4)]
    [InlineData(11)]
    [InlineData(12)]
    public async Task A_consumer_that_has_missed_no_message_moves_to_the_log_start(short version)
    {
        long position = await RunJobAsync() + 1;
        await node.SendAsync("POST", "/v1/topics/orders/purge", "{}");
        long start = await ListOffsetAsync(-2);
        Assert.True(start > position);
        Assert.Equal(KafkaError.OffsetOutOfRange, (await FetchAsync(position - 1, version)).Error);

        FetchResponse.Partition gap = await FetchAsync(position, version);
        Assert.Equal((KafkaError.None, start), (gap.Error, gap.HighWatermark));
        byte[] batch = Assert.Single(gap.Records).Span.ToArray();
        Assert.Equal(
            (true, (version < 11 ? position : start) - 1, start),
            (
                new RecordBatchHeader(batch).IsControl,
                new RecordBatchHeader(batch).BaseOffset.Value,
                new RecordBatchHeader(batch).NextOffset.Value
            )
        );

        long next = await node.PublishAsync("orders", """{"value":"new"}""");
        Assert.Equal(next, new RecordBatchHeader((await FetchAsync(position, version)).Records[0].Span).BaseOffset.Value);
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_stopped_consumer_resumes_although_many_state_records_follow_a_purge()
    {
        Assert.Equal(KafkaError.None, await client.CommitAsync(await RunJobAsync() + 1, metadata: "relative"));
        await node.SendAsync("POST", "/v1/topics/orders/purge", "{}");
        long first = await RunJobAsync();
        for (int i = 0; i < 300; i++)
        {
            await RunJobAsync();
        }

        GoQueue.Kafka.Groups.OffsetFetchResponse.Partition committed = await client.CommittedAsync();
        FetchResponse.Partition read = await FetchAsync(committed.Offset);
        Assert.Equal((KafkaError.None, string.Empty), (read.Error, committed.Note));
        Assert.Equal(first, new RecordBatchHeader(read.Records[0].Span).BaseOffset.Value);
    }

    [Fact]
    public async Task A_commit_with_metadata_is_returned_unchanged()
    {
        long position = await RunJobAsync() + 1;
        await client.CommitAsync(position, metadata: "+0 +2");
        Assert.True(await node.PublishAsync("orders", """{"value":"unread"}""") > position);

        GoQueue.Kafka.Groups.OffsetFetchResponse.Partition committed = await client.CommittedAsync();

        Assert.Equal((position, 7, "+0 +2"), (committed.Offset, committed.LeaderEpoch, committed.Note));
    }

    [Fact]
    public async Task The_lag_does_not_count_the_state_records_after_the_committed_offset()
    {
        long position = await RunJobAsync() + 1;
        await client.CommitAsync(position);
        Assert.Equal(
            (position, position, 7),
            (await ListOffsetAsync(-1), (await client.CommittedAsync()).Offset, (await client.CommittedAsync()).LeaderEpoch)
        );

        long unread = await node.PublishAsync("orders", """{"value":"unread"}""");
        Assert.True(unread > position);
        Assert.Equal(
            (unread + 1, unread, -1),
            (await ListOffsetAsync(-1), (await client.CommittedAsync()).Offset, (await client.CommittedAsync()).LeaderEpoch)
        );
    }

    [Fact]
    public async Task The_lag_does_not_count_an_aborted_transaction_after_the_committed_offset()
    {
        await client.CommitAsync(await node.PublishAsync("orders", """{"value":"read"}""") + 1);
        JsonElement begun = (await node.SendAsync("POST", "/v1/transactions/begin", """{"transactionalId":"t"}""")).Json;
        string identity = begun.GetRawText().Trim('{', '}');
        await node.SendAsync("POST", "/v1/transactions/publish", $$"""{{{identity}},"topic":"orders","value":"aborted"}""");
        await node.SendAsync("POST", "/v1/transactions/t/abort");
        await Eventually.TrueAsync(async () => await ListOffsetAsync(-1) == 3, "the marker is written");

        Assert.Equal(3, (await client.CommittedAsync()).Offset);
    }

    [Fact]
    public async Task The_lag_does_not_count_a_redrive_for_another_group()
    {
        long position = await node.PublishAsync("orders", """{"value":"job"}""") + 1;
        await client.CommitAsync(position);
        await RejectAndRedriveAsync(position);

        await Eventually.TrueAsync(async () => (await client.CommittedAsync()).Offset == await ListOffsetAsync(-1), "the lag is 0");
    }

    [Fact]
    public async Task A_purged_redrive_for_another_group_is_not_a_missed_message()
    {
        long position = await node.PublishAsync("orders", """{"value":"job"}""") + 1;
        await client.CommitAsync(position);
        await RejectAndRedriveAsync(position);
        await Eventually.TrueAsync(
            async () =>
                (await node.SendAsync("GET", "/v1/topics/orders/partitions/0/messages?offset=0"))
                    .Json.GetProperty("messages")
                    .GetArrayLength() == 2,
            "the redrive is committed"
        );
        await node.SendAsync("POST", "/v1/topics/orders/purge", "{}");
        long start = await ListOffsetAsync(-2);

        Assert.True(start > position);
        Assert.Equal(KafkaError.None, (await FetchAsync(position)).Error);
        Assert.Equal(KafkaError.OffsetOutOfRange, (await FetchAsync(position - 1)).Error);
        await Eventually.TrueAsync(async () => (await client.CommittedAsync()).Offset >= start, "the stored offset has moved");
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_consumer_without_a_stored_offset_resumes_after_the_fold_has_merged_the_deleted_range()
    {
        long position = await RunJobAsync() + 1;
        Assert.Equal(position, await ListOffsetAsync(-1));
        await node.SendAsync("POST", "/v1/topics/orders/purge", "{}");
        long first = await RunJobAsync();
        for (int i = 0; i < 300; i++)
        {
            await RunJobAsync();
        }

        FetchResponse.Partition read = await FetchAsync(position);
        Assert.Equal(KafkaError.None, read.Error);
        Assert.Equal(first, new RecordBatchHeader(read.Records[0].Span).BaseOffset.Value);

        await node.SendAsync("POST", "/v1/topics/orders/purge", "{}");
        Assert.Equal(KafkaError.OffsetOutOfRange, (await FetchAsync(position)).Error);
    }

    [Fact]
    public async Task An_idle_consumer_does_not_make_the_broker_read_again()
    {
        long position = await RunJobAsync() + 1;
        await FetchAsync(position);
        string before = await FetchedBytesAsync();
        for (int i = 0; i < 5; i++)
        {
            FetchResponse.Partition idle = await FetchAsync(position);
            Assert.Equal((0, position), (idle.Records.Sum(static slice => slice.Length), idle.HighWatermark));
        }

        Assert.Equal(before, await FetchedBytesAsync());

        async Task<string> FetchedBytesAsync() =>
            (await node.Http.GetStringAsync(new Uri($"http://{node.Host.Addresses.Metrics}/metrics")))
                .Split('\n')
                .Single(static line => line.StartsWith("goqueue_storage_fetched_bytes_total", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_repeated_partition_is_read_once_at_its_last_offset()
    {
        long end = await node.PublishAsync("orders", """{"value":"a"}""") + 1;
        FetchRequest.Topic[] topics = [At(0), At(0), At(end)];

        FetchResponse response = await client.AskAsync<FetchRequest, FetchResponse>(
            ApiKey.Fetch,
            12,
            new() { MaxBytes = 100_000, Topics = topics }
        );

        FetchResponse.Partition only = Assert.Single(Assert.Single(response.Topics).Partitions);
        Assert.Equal((0, end), (only.Records.Sum(static slice => slice.Length), only.HighWatermark));

        static FetchRequest.Topic At(long offset) =>
            new() { Name = "orders", Partitions = [new() { Offset = offset, MaxBytes = 100_000 }] };
    }

    [Fact]
    public async Task Leader_epoch_0_ends_at_the_end_of_a_partition_that_began_in_a_later_epoch()
    {
        long end = await node.PublishAsync("orders", """{"value":"a"}""") + 1;
        OffsetForLeaderEpochResponse response = await client.AskAsync<OffsetForLeaderEpochRequest, OffsetForLeaderEpochResponse>(
            ApiKey.OffsetForLeaderEpoch,
            4,
            new() { Topics = [new() { Name = "orders", Partitions = [new() { Epoch = 0 }] }] }
        );
        Assert.Equal((0, end), (response.Topics[0].Partitions[0].Epoch, response.Topics[0].Partitions[0].End));
    }

    private async Task RejectAndRedriveAsync(long position)
    {
        JsonElement polled = (await node.SendAsync("POST", "/v1/groups/workers/poll", """{"topic":"orders","waitMs":20000}""")).Json;
        string receipt = polled.GetProperty("messages")[0].GetProperty("receipt").GetRawText();
        await node.SendAsync("POST", "/v1/groups/workers/reject", $$"""{"receipts":[{{receipt}}]}""");
        await Eventually.TrueAsync(
            async () =>
                (await node.SendAsync("GET", "/v1/dead-letters")).Json.GetRawText().Contains("orders.dlq", StringComparison.Ordinal),
            "the message is dead-lettered"
        );
        JsonElement plan = (await node.SendAsync("POST", "/v1/redrives", """{"topic":"orders.dlq"}""")).Json;
        await node.SendAsync("POST", $"/v1/redrives/{plan.GetProperty("id")}/start");
        await Eventually.TrueAsync(async () => await ListOffsetAsync(-1) > position, "the dead letter is redriven");
    }

    /// <summary>Publishes a message, lets a queue acknowledge it, and returns its offset.</summary>
    private async Task<long> RunJobAsync()
    {
        long offset = await node.PublishAsync("orders", """{"value":"job"}""");
        JsonElement polled = (await node.SendAsync("POST", "/v1/groups/workers/poll", """{"topic":"orders","waitMs":20000}""")).Json;
        string receipt = polled.GetProperty("messages")[0].GetProperty("receipt").GetRawText();
        await node.SendAsync("POST", "/v1/groups/workers/ack", $$"""{"receipts":[{{receipt}}]}""");
        return offset;
    }

    private async Task<long> ListOffsetAsync(long time) =>
        (
            await client.AskAsync<ListOffsetsRequest, ListOffsetsResponse>(
                ApiKey.ListOffsets,
                7,
                new() { Topics = [new() { Name = "orders", Partitions = [new() { Time = time }] }] }
            )
        )
            .Topics[0]
            .Partitions[0]
            .Offset;

    private async Task<FetchResponse.Partition> FetchAsync(long offset, short version = 12) =>
        (
            await client.AskAsync<FetchRequest, FetchResponse>(
                ApiKey.Fetch,
                version,
                new()
                {
                    MaxBytes = 100_000,
                    Topics = [new() { Name = "orders", Partitions = [new() { Offset = offset, MaxBytes = 100_000 }] }],
                }
            )
        )
            .Topics[0]
            .Partitions[0];
}
