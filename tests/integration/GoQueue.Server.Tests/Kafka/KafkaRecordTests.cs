using System.Buffers.Binary;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Kafka.Protocol;
using GoQueue.Kafka.Records;
using GoQueue.Kafka.Topics;
using GoQueue.Kafka.Transactions;
using GoQueue.Server.Tests.Fixtures;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Tests.Kafka;

public sealed class KafkaRecordTests : IAsyncLifetime
{
    private const string Id = "sink";
    private TestNode node = null!;
    private KafkaWire client = null!;

    public async Task InitializeAsync()
    {
        node = await TestNode.StartAsync(["kafka-port=0", "sqs-port=0"]);
        client = await KafkaWire.ConnectAsync(node.Host.Addresses.Kafka!);
        await node.CreateTopicAsync("orders", partitions: 1);
        await node.ReadAsync("orders"); // waits until the partition has a leader
    }

    public async Task DisposeAsync()
    {
        client.Dispose();
        await node.DisposeAsync();
    }

    [Fact]
    public async Task GetOffsets_has_the_epoch_of_the_high_watermark_during_a_transaction()
    {
        long producer = (await InitAsync()).Producer;
        await AddPartitionAsync(producer);
        await ProduceAsync(Batch([1, 2], producer));
        using Grpc.GrpcWireClient grpc = new(new Uri($"http://{node.Host.Addresses.Grpc}"));

        V1.GetOffsetsRequest request = new() { Topic = "orders" };
        V1.GetOffsetsResponse open = await grpc.UnaryAsync<V1.GetOffsetsResponse>("GetOffsets", request);
        await EndAsync(producer, isCommit: true);
        V1.GetOffsetsResponse ended = await grpc.UnaryAsync<V1.GetOffsetsResponse>("GetOffsets", request);

        Assert.Equal((2, 0, true), (open.HighWatermark, open.LastStableOffset, open.HasHighWatermarkEpoch));
        Assert.Equal(ended.LastEpoch, open.HighWatermarkEpoch);
    }

    [Fact]
    public async Task Markers_and_aborted_transactions_are_reported_as_in_Kafka()
    {
        long producer = (await InitAsync()).Producer;
        await AddPartitionAsync(producer);
        await ProduceAsync(Batch([1, 2], producer));
        Assert.Equal(KafkaError.None, await EndAsync(producer, isCommit: true));
        Assert.Equal((3, 3), await EndsAsync());

        await AddPartitionAsync(producer);
        await ProduceAsync(Batch([3, 4], producer, sequence: 2));
        Assert.Equal((5, 3), await EndsAsync());
        Assert.Equal(-1, (await ListAsync(4, isolation: 1)).Offset);
        Assert.True(await FetchAsync(3) is { HighWatermark: 5, LastStable: 3, Aborted: [] });
        DescribeProducersResponse described = await client.AskAsync<DescribeProducersRequest, DescribeProducersResponse>(
            ApiKey.DescribeProducers,
            0,
            new() { Topics = [new() { Name = "orders", Partitions = [0] }] }
        );
        Assert.True(described.Topics[0].Partitions[0].Producers is [{ Epoch: 0, LastSequence: 3, LastTimestamp: 4, TransactionStart: 3 }]);

        Assert.Equal(KafkaError.None, await EndAsync(producer, isCommit: false));
        await node.SendAsync("POST", "/v1/groups/billing/commit", """{"offsets":[{"topic":"orders","partition":0,"offset":1}]}""");
        Assert.Equal((6, 6), await EndsAsync());
        FetchResponse.Partition fetched = await FetchAsync(0);
        Assert.True(fetched is { HighWatermark: 6, LastStable: 6, Aborted: [{ FirstOffset: 3 }] });
        List<long> offsets = [];
        foreach (ReadOnlySpan<byte> batch in new RecordBatchSequence(fetched.Records[0].Span))
        {
            offsets.Add(new RecordBatchHeader(batch).BaseOffset.Value);
        }

        Assert.Equal([0, 2, 3, 5], offsets);
        Assert.True(await FetchAsync(5) is { Aborted: [{ FirstOffset: 3 }] });
    }

    [Fact]
    public async Task Invalid_states_and_fenced_producers_get_the_errors_of_Kafka()
    {
        long producer = (await InitAsync()).Producer;
        Assert.Equal(KafkaError.InvalidTxnState, await EndAsync(producer, isCommit: true));
        Assert.Equal(KafkaError.InvalidTxnState, (await ProduceAsync(Batch([1], producer))).Error);
        Assert.Equal(KafkaError.InvalidProducerIdMapping, await AddPartitionAsync(producer + 1));
        Assert.Equal(KafkaError.None, await AddPartitionAsync(producer));

        await InitAsync();
        Assert.Equal(KafkaError.ProducerFenced, await AddPartitionAsync(producer));
        Assert.Equal(KafkaError.ProducerFenced, await EndAsync(producer, isCommit: true));
        Assert.Equal(KafkaError.InvalidProducerEpoch, (await ProduceAsync(Batch([1], producer))).Error);
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task Every_special_timestamp_has_an_offset()
    {
        Assert.True(await ListAsync(-3) is { Error: KafkaError.None, Offset: -1 });
        await ProduceAsync(Batch([100, 400, 250, 400]));
        Assert.True(await ListAsync(-3) is { Offset: 1, Time: 400, LeaderEpoch: >= 0 });
        Assert.True(await ListAsync(-5) is { Error: KafkaError.None, Offset: -1 });
        Assert.True(await ListAsync(-6) is { Error: KafkaError.None, Offset: -1 });
        Assert.Equal(KafkaError.UnsupportedVersion, (await ListAsync(-7)).Error);

        await client.AskAsync<DeleteRecordsRequest, DeleteRecordsResponse>(
            ApiKey.DeleteRecords,
            2,
            new() { Topics = [new() { Name = "orders", Partitions = [new() { Before = 2 }] }] }
        );
        Assert.Equal((2, 2, 3), ((await ListAsync(-4)).Offset, (await ListAsync(0)).Offset, (await ListAsync(-3)).Offset));
    }

    [Fact]
    public async Task A_wrong_maximum_or_a_missing_timestamp_is_corrected()
    {
        Assert.Equal(0, (await ProduceAsync(With(Batch([1, 9, 5]), RecordBatchLayout.MaxTimestamp, 5))).Offset);
        Assert.True(await ListAsync(7) is { Offset: 1, Time: 9 });
        Assert.Equal(3, (await ProduceAsync(With(Batch([20]), RecordBatchLayout.MaxTimestamp, -1))).Offset);
        Assert.Equal(4, (await ProduceAsync(With(Batch([0]), RecordBatchLayout.BaseTimestamp, -1))).Offset);
        Assert.Equal(4, (await ListAsync(21)).Offset);
    }

    [Fact]
    public async Task An_SQS_message_is_readable_over_Kafka_and_gRPC()
    {
        Sqs.SqsClient sqs = new(node);
        await sqs.SendAsync(await sqs.CreateAsync("orders"), "from SQS"); // adopts the topic
        Assert.True((await FetchAsync(0)).Records[0].Span.IndexOf("from SQS"u8) >= 0);
        await using Client.GoQueueClient grpc = Client.GoQueueClient.Connect(node.Host.Addresses.Grpc.ToString());
        await using Client.GoQueueConsumer consumer = grpc.CreateConsumer(new Client.ConsumerOptions { Topic = "orders" });
        Assert.Equal("from SQS", (await consumer.ReadAsync().FirstAsync()).ValueText);
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_rejection_identifies_the_invalid_records()
    {
        Assert.Equal(KafkaError.InvalidRecord, (await ProduceAsync([])).Error);
        Assert.Equal(KafkaError.InvalidRecord, (await ProduceAsync([.. Batch([1]), .. Batch([1])])).Error);
        Assert.Equal(KafkaError.CorruptMessage, (await ProduceAsync([.. Batch([1])[..^1], 7])).Error);
        await SetAsync("message.timestamp.after.max.ms", "1000");
        Assert.True(await ProduceAsync(Batch([1, 1L << 50])) is { Error: KafkaError.InvalidTimestamp, Refused: [{ Index: 1 }] });
        await SetAsync("cleanup.policy", "compact");
        Assert.True(await ProduceAsync(Batch([1, 2])) is { Error: KafkaError.InvalidRecord, Refused: [{ Index: 1 }] });
        Assert.Equal(0, (await ProduceAsync(Batch([1]))).Offset);

        Task SetAsync(string name, string value) =>
            client.AskAsync<AlterConfigsRequest, AlterConfigsResponse>(
                ApiKey.AlterConfigs,
                2,
                new()
                {
                    Resources =
                    [
                        new()
                        {
                            Kind = 2,
                            Name = "orders",
                            Configs = [new() { Name = name, Value = value }],
                        },
                    ],
                }
            );
    }

    /// <summary>Builds a batch in which only the first record has a key.</summary>
    private static byte[] Batch(long[] timestamps, long producer = -1, int sequence = 0)
    {
        using RecordBatchBuilder builder = new();
        builder.Reset(isTransactional: producer >= 0);
        foreach (long timestamp in timestamps)
        {
            Assert.True(builder.TryAppend(new UnixMillis(timestamp), [], builder.Count > 0, "a"u8, false, [], 1000));
        }

        using SharedBuffer batch = producer >= 0 ? builder.Build(new ProducerId(producer), 0, sequence) : builder.Build();
        return batch.Span.ToArray();
    }

    private static byte[] With(byte[] batch, int field, long value)
    {
        BinaryPrimitives.WriteInt64BigEndian(batch.AsSpan(field), value);
        BinaryPrimitives.WriteUInt32BigEndian(batch.AsSpan(RecordBatchLayout.Crc), Crc32C.Compute(RecordBatchHeader.CrcCovered(batch)));
        return batch;
    }

    private Task<InitProducerIdResponse> InitAsync() =>
        client.AskAsync<InitProducerIdRequest, InitProducerIdResponse>(
            ApiKey.InitProducerId,
            4,
            new() { TransactionalId = Id, TimeoutMillis = 600_000 }
        );

    private async Task<KafkaError> AddPartitionAsync(long producer)
    {
        AddPartitionsToTxnRequest request = new()
        {
            TransactionalId = Id,
            Producer = producer,
            Topics = [new() { Name = "orders", Partitions = [0] }],
        };
        AddPartitionsToTxnResponse response = await client.AskAsync<AddPartitionsToTxnRequest, AddPartitionsToTxnResponse>(
            ApiKey.AddPartitionsToTxn,
            3,
            request
        );
        return response.Topics[0].Partitions[0].Error;
    }

    private async Task<KafkaError> EndAsync(long producer, bool isCommit)
    {
        using KafkaWire other = await KafkaWire.ConnectAsync(node.Host.Addresses.Kafka!);
        EndTxnRequest request = new()
        {
            TransactionalId = Id,
            Producer = producer,
            IsCommit = isCommit,
        };
        return (await other.AskAsync<EndTxnRequest, EndTxnResponse>(ApiKey.EndTxn, 3, request)).Error;
    }

    private async Task<ProduceResponse.Partition> ProduceAsync(byte[] batch)
    {
        ProduceRequest request = new()
        {
            TransactionalId = Id,
            Acks = -1,
            Topics = [new() { Name = "orders", Partitions = [new() { Records = new(batch) }] }],
        };
        return (await client.AskAsync<ProduceRequest, ProduceResponse>(ApiKey.Produce, 9, request)).Topics[0].Partitions[0];
    }

    private async Task<FetchResponse.Partition> FetchAsync(long offset)
    {
        FetchRequest request = new()
        {
            Isolation = 1,
            MaxBytes = 10_000,
            Topics = [new() { Name = "orders", Partitions = [new() { Offset = offset, MaxBytes = 10_000 }] }],
        };
        return (await client.AskAsync<FetchRequest, FetchResponse>(ApiKey.Fetch, 12, request)).Topics[0].Partitions[0];
    }

    private async Task<(long, long)> EndsAsync() => ((await ListAsync(-1)).Offset, (await ListAsync(-1, isolation: 1)).Offset);

    private async Task<ListOffsetsResponse.Partition> ListAsync(long time, byte isolation = 0)
    {
        ListOffsetsRequest request = new()
        {
            Isolation = isolation,
            Topics = [new() { Name = "orders", Partitions = [new() { Time = time }] }],
        };
        return (await client.AskAsync<ListOffsetsRequest, ListOffsetsResponse>(ApiKey.ListOffsets, 11, request)).Topics[0].Partitions[0];
    }
}
