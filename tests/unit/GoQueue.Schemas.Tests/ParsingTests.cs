using GoQueue.Core;
using static GoQueue.Schemas.Tests.Sample;

namespace GoQueue.Schemas.Tests;

public sealed class ParsingTests
{
    [Theory]
    [InlineData(SchemaType.Json, "{\"type\":", "not valid")]
    [InlineData(SchemaType.Json, "7", "an object is expected")]
    [InlineData(SchemaType.Json, """{"type":"strin"}""", "/type")]
    [InlineData(SchemaType.Json, """{"type":"string","type":"integer"}""", "type")]
    [InlineData(SchemaType.Json, """{"pattern":"("}""", "not a pattern")]
    [InlineData(SchemaType.Json, """{"$ref":"#/definitions/none"}""", "cannot be resolved")]
    [InlineData(SchemaType.Json, """{"$ref":"http://example.com/other.json"}""", "fetches no remote schemas")]
    [InlineData(SchemaType.Json, """{"$ref":"#"}""", "never end")]
    [InlineData(SchemaType.Json, """{"allOf":[{"$ref":"#/definitions/a"}],"definitions":{"a":{"anyOf":[{"$ref":"#"}]}}}""", "never end")]
    [InlineData(SchemaType.Avro, "{", "not valid")]
    [InlineData(SchemaType.Avro, """{"type":"record","name":"A","fields":[{"name":"a","type":"B"}]}""", "B")]
    [InlineData(SchemaType.Avro, """{"type":"record","name":"A"}""", "fields")]
    [InlineData(SchemaType.Protobuf, "syntax = \"proto3\"; message A { int32 a = }", "line 1")]
    [InlineData(SchemaType.Protobuf, "syntax = \"proto3\"; import \"other.proto\"; message A {}", "other.proto")]
    [InlineData(SchemaType.Protobuf, "syntax = \"proto3\";", "no message")]
    public void A_wrong_schema_is_refused_with_its_reason(SchemaType type, string text, string reason)
    {
        Error error = Parse(type, text).Error;

        Assert.Equal(ErrorCode.InvalidSchema, error.Code);
        Assert.Contains(reason, error.Detail, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(SchemaType.Json, "[", "]")]
    [InlineData(SchemaType.Json, "{\"not\":", "}")]
    [InlineData(SchemaType.Avro, "{\"type\":\"array\",\"items\":", "}")]
    [InlineData(SchemaType.Protobuf, "message A {", "}")]
    public void Endless_nesting_is_refused(SchemaType type, string open, string close) =>
        Assert.Equal(
            ErrorCode.InvalidSchema,
            Parse(type, string.Concat(Enumerable.Repeat(open, 20_000)) + string.Concat(Enumerable.Repeat(close, 20_000))).Error.Code
        );

    [Fact]
    [Trait("Speed", "Slow")]
    public void A_long_chain_of_references_is_refused_or_understood()
    {
        string chain = string.Join(
            ",",
            Enumerable
                .Range(0, 15_000)
                .Select(static i =>
                    $$"""
                        "a{{i}}":{"$ref":"#/definitions/a{{i + 1}}"}
                        """
                )
        );

        Result<SchemaDocument> parsed = Parse(
            SchemaType.Json,
            $$$"""{"$ref":"#/definitions/a0","definitions":{{{{chain}}},"a15000":{"type":"string"} } }"""
        );

        Assert.True(parsed.IsOk || parsed.Error.Code == ErrorCode.InvalidSchema);
    }

    [Fact]
    public void A_huge_schema_is_refused_by_its_size() =>
        Assert.Equal(ErrorCode.SchemaTooLarge, Parse(SchemaType.Json, $$"""{"description":"{{new string('x', 5 << 20)}}"}""").Error.Code);

    [Fact]
    public void Layout_and_a_byte_order_mark_make_no_other_schema()
    {
        SchemaDocument plain = OfJson("""{"type":"object","properties":{"a":{"type":"string"}}}""");
        SchemaDocument saved = OfJson(
            "\uFEFF{\r\n  \"type\": \"object\",\r\n  \"properties\": { \"a\": { \"type\": \"string\" } }\r\n}\r\n"
        );

        Assert.Equal(plain.Fingerprint, saved.Fingerprint);
        Assert.Equal(plain.Text, saved.Text);
        Assert.NotEqual(plain.Fingerprint, OfJson("""{"properties":{"a":{"type":"string"}},"type":"object"}""").Fingerprint);
        Assert.Equal(
            SchemaParser
                .Parse(new SchemaSource(SchemaType.Json, """{"properties":{},"type":"object"}""", []), isNormalized: true)
                .Value.Fingerprint,
            SchemaParser
                .Parse(new SchemaSource(SchemaType.Json, """{"type":"object","properties":{}}""", []), isNormalized: true)
                .Value.Fingerprint
        );
    }

    [Fact]
    public void Schemas_build_on_others()
    {
        Assert.True(
            Parse(SchemaType.Json, """{"$ref":"money.json"}""", Reference(SchemaType.Json, "money.json", """{"type":"integer"}""")).IsOk
        );
        Assert.True(
            Parse(
                SchemaType.Avro,
                """{"type":"record","name":"A","fields":[{"name":"m","type":"shop.Money"}]}""",
                Reference(
                    SchemaType.Avro,
                    "shop.Money",
                    """{"type":"record","name":"Money","namespace":"shop","fields":[{"name":"cents","type":"long"}]}"""
                )
            ).IsOk
        );
        Assert.True(
            Parse(
                SchemaType.Protobuf,
                "syntax = \"proto3\"; import \"money.proto\"; import \"google/protobuf/timestamp.proto\"; message A { shop.Money m = 1; google.protobuf.Timestamp t = 2; }",
                Reference(SchemaType.Protobuf, "money.proto", "syntax = \"proto3\"; package shop; message Money { int64 cents = 1; }")
            ).IsOk
        );
    }

    [Theory]
    [InlineData("confluent/meta", "string a = 1 [(confluent.field_meta) = { tags: [\"PII\"] }]")]
    [InlineData("confluent/type/decimal", "confluent.type.Decimal a = 1")]
    [InlineData("confluent/type/variant", "confluent.type.Variant a = 1")]
    [InlineData("google/type/decimal", "google.type.Decimal a = 1")]
    [InlineData("google/type/interval", "google.type.Interval a = 1")]
    [InlineData("google/type/phone_number", "google.type.PhoneNumber a = 1")]
    [InlineData("google/type/money", "google.type.Money a = 1")]
    public void Built_in_imports_need_no_reference(string path, string field)
    {
        SchemaDocument schema = OfProto($"import \"{path}.proto\"; message A {{ {field}; }}");

        Assert.Equal(schema.Fingerprint, Parse(SchemaType.Protobuf, schema.Serialized).Value.Fingerprint);
    }

    [Fact]
    public void A_reference_replaces_a_built_in_import() =>
        Assert.True(
            Parse(
                SchemaType.Protobuf,
                "syntax = \"proto3\"; import \"confluent/meta.proto\"; message A { Own a = 1; }",
                Reference(SchemaType.Protobuf, "confluent/meta.proto", "syntax = \"proto3\"; message Own {}")
            ).IsOk
        );

    [Fact]
    public void A_file_with_only_enums_is_a_schema_that_no_payload_matches() =>
        Assert.NotNull(OfProto("enum State { UNKNOWN = 0; }").Validate([0], isFramed: true));

    /// <summary>The .NET client registers the descriptor of its generated code, others the text.</summary>
    [Fact]
    public void A_descriptor_is_the_same_schema_as_its_text()
    {
        SchemaDocument text = Parse(
            SchemaType.Protobuf,
            """
            // an order
            syntax = "proto3";
            package shop;
            import "google/protobuf/timestamp.proto";
            option csharp_namespace = "Shop";
            message Order {
              string id = 1;
              optional int32 priority = 2;
              repeated Line lines = 3;
              map<string, int64> totals = 4;
              oneof payment { string card = 5; bool cash = 6; }
              google.protobuf.Timestamp at = 7;
              State state = 8;
              reserved 9, 20 to 30;
              message Line { string sku = 1; }
              enum State { UNKNOWN = 0; PAID = 1; }
            }
            """
        ).Value;

        SchemaDocument descriptor = Parse(SchemaType.Protobuf, text.Serialized).Value;

        Assert.Contains("message Order {", descriptor.Text, StringComparison.Ordinal);
        Assert.Equal(text.Fingerprint, descriptor.Fingerprint);
        Assert.Empty(text.CheckCompatibility(descriptor));
        Assert.Empty(descriptor.CheckCompatibility(text));
    }
}
