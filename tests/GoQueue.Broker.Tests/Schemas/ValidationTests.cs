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
        Assert.Equal($"message 2 of 2 is invalid, so the whole batch was rejected: /id: string found, integer expected (schema {id})", wrong.Error.Detail);
        Assert.Equal(new Offset(2), (await broker.OffsetsAsync(partition)).HighWatermark);
    }

    [Theory]
    [InlineData(null, "names no schema")]
    [InlineData("x", "not a number")]
    [InlineData("999", "no schema has the id 999")]
    public async Task A_message_has_to_name_a_schema_that_there_is(string? header, string reason)
    {
        await using TestBroker broker = TestBroker.Open();
        (TopicPartition partition, _) = await PrepareAsync(broker, SchemaValidation.Enforce);

        PublishReceipt answer = await broker.PublishAsync(partition, Build(CompressionCodec.None, [(header, Encoding.UTF8.GetBytes("""{"id":1}"""))]));

        Assert.Equal(ErrorCode.SchemaMismatch, answer.Error.Code);
        Assert.Contains(reason, answer.Error.Detail, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_topic_that_warns_stores_and_marks_what_does_not_fit()
    {
        await using TestBroker broker = TestBroker.Open();
        (TopicPartition partition, int id) = await PrepareAsync(broker, SchemaValidation.Warn);

        Assert.True((await broker.PublishAsync(partition, Batch(CompressionCodec.Gzip, (id, """{"id":1}"""), (id, "{}")))).IsOk);

        using FetchResult read = await broker.Partitions.FetchAsync(new FetchRequest(partition, Offset.Zero, 1 << 20, TimeSpan.Zero), CancellationToken.None);
        Assert.Equal([null, $"/: the property 'id' is missing (schema {id})"], read.Slices.SelectMany(static slice => MarksIn(slice.Span.ToArray())));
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
    public async Task Tombstones_and_topics_that_do_not_validate_need_no_schema()
    {
        await using TestBroker broker = TestBroker.Open();
        (TopicPartition partition, _) = await PrepareAsync(broker, SchemaValidation.Enforce);
        TopicPartition other = await broker.CreateAsync("free");

        Assert.True((await broker.PublishAsync(partition, Build(CompressionCodec.None, [(null, null)]))).IsOk);
        Assert.True((await broker.PublishAsync(other, Batches.Of("anything"))).IsOk);
    }

    private static async Task<(TopicPartition Partition, int Id)> PrepareAsync(TestBroker broker, SchemaValidation validation)
    {
        Result<RegisteredSchema> registered = await broker.Schemas.RegisterAsync("orders-value", new SchemaDraft(SchemaType.Json, Order, []), CancellationToken.None);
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
                marks.Add(record.Headers.TryGetLast("goqueue-schema-mismatch"u8, out RecordHeaderView mark) ? Encoding.UTF8.GetString(mark.Value) : null);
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
