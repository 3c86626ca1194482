using System.Buffers.Binary;
using System.Text;
using GoQueue.Broker.Delayed;
using GoQueue.Broker.Operations;
using GoQueue.Broker.Schemas;
using GoQueue.Broker.Tests.Fixtures;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Metadata.Topics;
using Record = GoQueue.Core.Records.Record;

namespace GoQueue.Broker.Tests.Schemas;

/// <summary>Topics whose messages have to fit a schema, for every kind of batch.</summary>
public sealed class ValidationTests
{
    private const string Order = """{"type":"object","required":["id"],"properties":{"id":{"type":"integer"}}}""";
    private const string AvroOrder = """{"type":"record","name":"Order","namespace":"shop","fields":[{"name":"id","type":"int"}]}""";
    private const string ProtobufOrder = """syntax = "proto3"; package shop; message Order { message Line {} } message Refund {}""";

    [Theory]
    [InlineData(CompressionCodec.None)]
    [InlineData(CompressionCodec.Gzip)]
    [InlineData(CompressionCodec.Zstd)]
    public async Task What_does_not_fit_is_refused_with_path_and_reason(CompressionCodec codec)
    {
        await using TestBroker broker = TestBroker.Open();
        (TopicPartition partition, int id) = await PrepareAsync(broker, SchemaValidation.Enforce);

        PublishReceipt named = await broker.PublishAsync(partition, Batch(codec, (id, """{"id":1}""")));
        PublishReceipt framed = await broker.PublishAsync(partition, Framed(id, """{"id":2}"""));
        PublishReceipt wrong = await broker.PublishAsync(partition, Batch(codec, (id, """{"id":3}"""), (id, """{"id":"four"}""")));

        Assert.True(named.IsOk && framed.IsOk, named.Error.Detail + framed.Error.Detail);
        Assert.Equal(ErrorCode.SchemaMismatch, wrong.Error.Code);
        Assert.Equal(
            $"message 2 of 2 is invalid, so the whole batch was rejected: /id: string found, integer expected (schema {id})",
            wrong.Error.Detail
        );
        Assert.Equal(new Offset(2), (await broker.OffsetsAsync(partition)).HighWatermark);
    }

    [Theory]
    [InlineData(null, "names no schema")]
    [InlineData("x", "not a number")]
    [InlineData("999", "no schema has the id 999")]
    [Trait("Speed", "Slow")]
    public async Task A_message_has_to_name_a_schema_that_there_is(string? header, string reason)
    {
        await using TestBroker broker = TestBroker.Open();
        (TopicPartition partition, _) = await PrepareAsync(broker, SchemaValidation.Enforce);

        PublishReceipt answer = await broker.PublishAsync(
            partition,
            Build(CompressionCodec.None, [(header, Encoding.UTF8.GetBytes("""{"id":1}"""))])
        );

        Assert.Equal(ErrorCode.SchemaMismatch, answer.Error.Code);
        Assert.Contains(reason, answer.Error.Detail, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_topic_that_warns_stores_and_marks_what_does_not_fit()
    {
        await using TestBroker broker = TestBroker.Open();
        (TopicPartition partition, int id) = await PrepareAsync(broker, SchemaValidation.Warn);

        Assert.True((await broker.PublishAsync(partition, Batch(CompressionCodec.Gzip, (id, """{"id":1}"""), (id, "{}")))).IsOk);

        using FetchResult read = await broker.Partitions.FetchAsync(
            new FetchRequest(partition, Offset.Zero, 1 << 20, TimeSpan.Zero),
            CancellationToken.None
        );
        Assert.Equal(
            [null, $"/: the property 'id' is missing (schema {id})"],
            read.Slices.SelectMany(static slice => MarksIn(slice.Span.ToArray()))
        );
    }

    [Fact]
    public async Task A_delayed_message_is_compared_when_it_comes_in()
    {
        await using TestBroker broker = TestBroker.Open();
        (TopicPartition partition, int id) = await PrepareAsync(broker, SchemaValidation.Enforce);
        UnixMillis later = new(UnixMillis.From(broker.Time).Value + 60_000);

        PublishReceipt refused = await ScheduleAsync("{}");

        Assert.Equal(ErrorCode.SchemaMismatch, refused.Error.Code);
        Assert.True((await ScheduleAsync("""{"id":1}""")).IsOk);

        async Task<PublishReceipt> ScheduleAsync(string value)
        {
            using SharedBuffer batch = Batch(CompressionCodec.None, (id, value));
            return await broker.Delayed.ScheduleAsync(partition, [new DelayedMessage(later, batch.Span.ToArray())]);
        }
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task Tombstones_and_topics_that_do_not_validate_need_no_schema()
    {
        await using TestBroker broker = TestBroker.Open();
        (TopicPartition partition, _) = await PrepareAsync(broker, SchemaValidation.Enforce);
        TopicPartition other = await broker.CreateAsync("free");

        Assert.True((await broker.PublishAsync(partition, Build(CompressionCodec.None, [(null, null)]))).IsOk);
        Assert.True((await broker.PublishAsync(other, Batches.Of("anything"))).IsOk);
    }

    [Theory]
    [InlineData("topic-name", "orders-value", SchemaType.Json, Order, """{"id":1}""")]
    [InlineData("subject:Shared", "Shared", SchemaType.Json, Order, """{"id":1}""")]
    [InlineData("record-name", "Order", SchemaType.Json, """{"title":"Order"}""", "{}")]
    [InlineData("record-name", "shop.Order", SchemaType.Avro, AvroOrder, "\u0002")]
    [InlineData("topic-record-name", "orders-shop.Order", SchemaType.Avro, AvroOrder, "\u0002")]
    [InlineData("record-name", "shop.Order", SchemaType.Protobuf, ProtobufOrder, "\0")]
    [InlineData("record-name", "shop.Refund", SchemaType.Protobuf, ProtobufOrder, "\u0002\u0002")]
    [InlineData("topic-record-name", "orders-shop.Order.Line", SchemaType.Protobuf, ProtobufOrder, "\u0004\0\0")]
    [Trait("Speed", "Slow")]
    public async Task A_schema_is_accepted_only_while_the_required_subject_has_it(
        string setting,
        string subject,
        SchemaType type,
        string schema,
        string payload
    )
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await RestrictAsync(broker, setting);
        int id = await RegisterAsync(broker.Schemas, "other", type, schema);

        Error rejected = await PublishAsync();
        Assert.Equal(ErrorCode.SchemaMismatch, rejected.Code);
        Assert.Contains($"schema {id} is not registered under the subject '{subject}'", rejected.Detail, StringComparison.Ordinal);

        await RegisterAsync(broker.Schemas, subject, type, schema);
        Assert.Equal(default, await PublishAsync());
        Assert.True((await broker.Schemas.DeleteAsync(subject, null, false, CancellationToken.None)).IsOk);
        Assert.Equal(default, await PublishAsync());
        Assert.True((await broker.Schemas.DeleteAsync(subject, null, true, CancellationToken.None)).IsOk);
        Assert.Equal(rejected, await PublishAsync());

        async Task<Error> PublishAsync() => (await broker.PublishAsync(partition, Framed(id, payload))).Error;
    }

    [Fact]
    public async Task Each_message_of_a_batch_is_checked_against_its_own_record_name()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await RestrictAsync(broker, "record-name", SchemaValidation.Warn);
        byte id = (byte)await RegisterAsync(broker.Schemas, "shop.Order", SchemaType.Protobuf, ProtobufOrder);
        int untitled = await RegisterAsync(broker.Schemas, "untitled", SchemaType.Json, "{}");
        byte[] order = [0, 0, 0, 0, id, 0];
        byte[] refund = [0, 0, 0, 0, id, 2, 2];

        await broker.PublishAsync(
            partition,
            Build(CompressionCodec.None, [(null, order), (null, refund), ($"{untitled}", "{}"u8.ToArray()), (null, order)])
        );

        FetchRequest fetch = new(partition, Offset.Zero, 1 << 20, TimeSpan.Zero);
        using FetchResult read = await broker.Partitions.FetchAsync(fetch, CancellationToken.None);
        Assert.Collection(
            read.Slices.SelectMany(static slice => MarksIn(slice.Span.ToArray())),
            Assert.Null,
            static mark => Assert.Contains("'shop.Refund'", mark, StringComparison.Ordinal),
            static mark => Assert.Contains("has no record name", mark, StringComparison.Ordinal),
            Assert.Null
        );
    }

    [Fact]
    public async Task A_leader_with_stale_metadata_does_not_reject_a_schema_that_was_just_added_to_the_subject()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(count: 2);
        ISchemaRequests registry = cluster["n2"].Broker.Api.Schemas;
        int id = await RegisterAsync(registry, "other", SchemaType.Json, "{}");
        SchemaSubject required = new(SubjectStrategy.Fixed, "required");
        await cluster.CreateAsync(new TopicSettings { SchemaValidation = SchemaValidation.Enforce, SchemaSubject = required }, 1, "n1");

        cluster.Leader.Metadata.Cut();
        await RegisterAsync(registry, "required", SchemaType.Json, "{}");
        int reads = cluster.Leader.Metadata.Reads;
        Task<PublishReceipt> publishing = cluster.Leader.PublishAsync(Framed(id, "{}"));
        await Testing.Eventually.TrueAsync(() => cluster.Leader.Metadata.Reads > reads, "the leader starts to catch up");
        cluster.Leader.Metadata.Heal();

        Assert.Equal(default, (await publishing.WaitAsync(TimeSpan.FromMinutes(1))).Error);
    }

    private static async Task<int> RegisterAsync(ISchemaRequests registry, string subject, SchemaType type, string schema) =>
        (await registry.RegisterAsync(subject, new SchemaDraft(type, schema, []), CancellationToken.None)).Value.Schema.Id;

    private static Task<TopicPartition> RestrictAsync(TestBroker broker, string setting, SchemaValidation mode = SchemaValidation.Enforce)
    {
        Assert.True(SchemaSubject.TryParse(setting, out SchemaSubject subject));
        return broker.CreateAsync("orders", new() { SchemaValidation = mode, SchemaSubject = subject });
    }

    private static async Task<(TopicPartition Partition, int Id)> PrepareAsync(TestBroker broker, SchemaValidation validation)
    {
        Result<RegisteredSchema> registered = await broker.Schemas.RegisterAsync(
            "orders-value",
            new SchemaDraft(SchemaType.Json, Order, []),
            CancellationToken.None
        );
        return (await broker.CreateAsync("orders", new() { SchemaValidation = validation }), registered.Value.Schema.Id);
    }

    private static List<string?> MarksIn(ReadOnlySpan<byte> batches)
    {
        List<string?> marks = [];
        while (!batches.IsEmpty)
        {
            int size = (int)new RecordBatchHeader(batches).TotalSize;
            foreach (Record record in RecordBatchReader.Open(batches[..size], RecordReadLimits.Default, out _))
            {
                marks.Add(
                    record.Headers.TryGetLast("goqueue-schema-mismatch"u8, out RecordHeaderView mark)
                        ? Encoding.UTF8.GetString(mark.Value)
                        : null
                );
            }

            batches = batches[size..];
        }

        return marks;
    }

    private static SharedBuffer Batch(CompressionCodec codec, params (int Id, string Value)[] messages) =>
        Build(codec, [.. messages.Select(static message => (message.Id.ToString(), (byte[]?)Encoding.UTF8.GetBytes(message.Value)))]);

    private static SharedBuffer Framed(int id, string value)
    {
        byte[] framed = [0, 0, 0, 0, 0, .. Encoding.UTF8.GetBytes(value)];
        BinaryPrimitives.WriteInt32BigEndian(framed.AsSpan(1), id);
        return Build(CompressionCodec.None, [(null, framed)]);
    }

    private static SharedBuffer Build(CompressionCodec codec, (string? Id, byte[]? Value)[] messages)
    {
        using RecordBatchBuilder builder = new();
        builder.Reset(codec: codec);
        foreach ((string? id, byte[]? value) in messages)
        {
            RecordHeader[] headers = id is null ? [] : [RecordHeader.OfText("schema-id", id)];
            Assert.True(builder.TryAppend(Batches.Time, "key"u8, keyIsNull: false, value, value is null, headers, 1 << 20));
        }

        return builder.Build();
    }
}
