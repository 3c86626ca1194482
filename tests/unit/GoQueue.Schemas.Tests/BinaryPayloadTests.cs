using Avro;
using Avro.Generic;
using Avro.IO;
using static GoQueue.Schemas.Tests.Sample;

namespace GoQueue.Schemas.Tests;

public sealed class BinaryPayloadTests
{
    private const string Record = """
        {"type":"record","name":"Order","fields":[{"name":"id","type":"long"},{"name":"note","type":["null","string"]},{"name":"tags","type":{"type":"array","items":"string"}},
        {"name":"counts","type":{"type":"map","values":"int"}},{"name":"state","type":{"type":"enum","name":"State","symbols":["NEW","PAID"]}},{"name":"price","type":"double"}]}
        """;

    [Fact]
    public void What_the_library_writes_fits_and_is_shown()
    {
        SchemaDocument schema = OfAvro(Record);
        byte[] payload = Written();

        Assert.Null(schema.Validate(payload, isFramed: true));
        Assert.Equal(
            """{"id":7,"note":"ä","tags":["a","b"],"counts":{"x":-3},"state":"PAID","price":1.5}""",
            schema.ToJson(payload, isFramed: true)
        );
    }

    [Fact]
    public void Damaged_Avro_never_throws_and_is_mostly_seen()
    {
        SchemaDocument schema = OfAvro(Record);
        byte[] payload = Written();
        for (int length = 0; length < payload.Length; length++)
        {
            Assert.NotNull(schema.Validate(payload.AsSpan(0, length), isFramed: true));
        }

        Random random = new(5);
        for (int i = 0; i < 20_000; i++)
        {
            byte[] damaged = [.. payload];
            damaged[random.Next(damaged.Length)] = (byte)random.Next(256);
            schema.Validate(damaged, isFramed: true);
        }
    }

    [Fact]
    public void A_huge_count_and_endless_nesting_are_bounded()
    {
        Assert.NotNull(
            OfAvro("""{"type":"array","items":"null"}""").Validate([0xFE, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0x7F, 0], isFramed: true)
        );
        byte[] deep = new byte[1 << 20];
        Array.Fill(deep, (byte)2);
        Assert.NotNull(
            OfAvro("""{"type":"record","name":"L","fields":[{"name":"next","type":["null","L"]}]}""").Validate(deep, isFramed: true)
        );
    }

    [Fact]
    public void Protobuf_is_checked_and_shown_with_and_without_its_message_type()
    {
        SchemaDocument schema = OfProto(
            "message First { int32 a = 1; } message Order { string id = 1; repeated int32 n = 2; map<string, bool> m = 3; Line line = 4; message Line { sint32 x = 1; } }"
        );
        byte[] order = [0x0A, 1, (byte)'7', 0x12, 2, 5, 6, 0x1A, 5, 0x0A, 1, (byte)'k', 0x10, 1, 0x22, 2, 8, 3];

        Assert.Null(schema.Validate([2, 2, .. order], isFramed: true));
        Assert.Equal("""{"id":"7","n":[5,6],"m":{"k":true},"line":{"x":-2}}""", schema.ToJson((byte[])[2, 2, .. order], isFramed: true));
        Assert.Null(schema.Validate([0, 8, 9], isFramed: true));
        Assert.Null(schema.Validate([8, 9], isFramed: true)); // kafkajs leaves the type out
        Assert.Equal("""{"a":9}""", schema.ToJson((byte[])[8, 9], isFramed: true));
        Assert.Equal(
            ("/a", "wire type 2 found, 0 expected"),
            schema.Validate([0x0A, 1, 9], isFramed: false) is { } check ? (check.Path, check.Reason) : default
        );
    }

    [Fact]
    public void Damaged_Protobuf_never_throws()
    {
        SchemaDocument schema = OfProto("message Order { string id = 1; Order next = 2; repeated double d = 3; map<int32, Order> m = 4; }");
        Random random = new(6);
        for (int i = 0; i < 20_000; i++)
        {
            byte[] bytes = new byte[random.Next(20)];
            random.NextBytes(bytes);
            if (schema.Validate(bytes, isFramed: true) is null)
            {
                schema.ToJson(bytes, isFramed: true);
            }
        }
    }

    private static byte[] Written()
    {
        RecordSchema schema = (RecordSchema)Schema.Parse(Record);
        GenericRecord order = new(schema);
        order.Add("id", 7L);
        order.Add("note", "ä");
        order.Add("tags", new object[] { "a", "b" });
        order.Add("counts", new Dictionary<string, object> { ["x"] = -3 });
        order.Add("state", new GenericEnum((EnumSchema)schema["state"].Schema, "PAID"));
        order.Add("price", 1.5);
        using MemoryStream stream = new();
        new GenericDatumWriter<GenericRecord>(schema).Write(order, new BinaryEncoder(stream));
        return stream.ToArray();
    }
}
