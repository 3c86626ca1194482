using System.Text;
using System.Text.Json;
using GoQueue.Core;
using GoQueue.Testing;
using Json.Schema;
using static GoQueue.Schemas.Tests.Sample;

namespace GoQueue.Schemas.Tests;

public sealed class JsonPayloadTests
{
    private const string Order = """
        {"type":"object","required":["id","lines"],"additionalProperties":false,"properties":{
          "id":{"type":"integer","minimum":1},"email":{"type":"string","pattern":"^[^@]+@[^@]+$"},
          "lines":{"type":"array","minItems":1,"items":{"type":"object","required":["sku"],"properties":{"sku":{"type":"string","maxLength":3},"count":{"enum":[1,2,"many"]}}}}}}
        """;

    [Theory]
    [InlineData("""{"id":1,"lines":[{"sku":"abc","count":"many"}]}""", null, null)]
    [InlineData("""{"lines":[{"sku":"äöü"}],"id":1.0}""", null, null)]
    [InlineData("""{"id":0,"lines":[{"sku":"abc"}]}""", "/id", "0 is below the minimum 1")]
    [InlineData("""{"id":1.5,"lines":[{"sku":"abc"}]}""", "/id", "a number with a fraction found, integer expected")]
    [InlineData("""{"id":1}""", "/", "the property 'lines' is missing")]
    [InlineData("""{"id":1,"lines":[]}""", "/lines", "0 items, at least 1 expected")]
    [InlineData("""{"id":1,"lines":[{"sku":"abc"},{"sku":"abcd"}]}""", "/lines/1/sku", "4 characters, at most 3 expected")]
    [InlineData("""{"id":1,"lines":[{"sku":"abc","count":3}]}""", "/lines/0/count", "3 is not one of 1, 2, \"many\"")]
    [InlineData("""{"id":1,"lines":[{"sku":"abc"}],"email":"nobody"}""", "/email", "'nobody' does not match the pattern ^[^@]+@[^@]+$")]
    [InlineData("""{"id":1,"lines":[{"sku":"abc"}],"more":1}""", "/", "the property 'more' is not allowed")]
    [InlineData("""{"id":1,"lines":[{"sku":"abc"}]} 7""", "/", "it is not JSON")]
    [InlineData("""{"id":1,""", "/", "it is not JSON")]
    [InlineData("", "/", "it is not JSON")]
    public void The_path_and_the_reason_are_named(string payload, string? path, string? reason)
    {
        PayloadCheck? check = OfJson(Order).Validate(Encoding.UTF8.GetBytes(payload), isFramed: false);

        Assert.Equal(path, check?.Path);
        Assert.StartsWith(reason ?? string.Empty, check?.Reason ?? string.Empty, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public void A_pattern_that_would_go_back_for_ever_is_bounded()
    {
        byte[] payload = Encoding.UTF8.GetBytes($"\"{new string('a', 5000)}!\"");

        Assert.Contains(
            "does not match",
            OfJson("""{"pattern":"^(a+)+$"}""").Validate(payload, isFramed: false)?.Reason,
            StringComparison.Ordinal
        );
        Assert.Contains(
            "takes too long",
            OfJson("""{"pattern":"^(?=(a+)+$)b"}""").Validate(payload, isFramed: false)?.Reason,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void Alternatives_inside_alternatives_are_bounded()
    {
        IEnumerable<string> levels = Enumerable
            .Range(0, 60)
            .Select(static i =>
                $$$"""
                    "d{{{i}}}":{"anyOf":[{"$ref":"#/definitions/d{{{i + 1}}}"},{"$ref":"#/definitions/d{{{i + 1}}}"}]}
                    """
            );
        SchemaDocument schema = OfJson(
            $$$$"""{"$ref":"#/definitions/d0","definitions":{{{{{string.Join(",", levels)}}}},"d60":{"type":"string"}}}"""
        );

        Assert.NotNull(schema.Validate("7"u8, isFramed: false));
        Assert.Null(schema.Validate("\"a\""u8, isFramed: false));
    }

    [Fact]
    public void What_fits_costs_no_memory()
    {
        SchemaDocument schema = OfJson(Order);
        byte[] payload = Encoding.UTF8.GetBytes(
            """{"id":1,"email":"ada@example.com","lines":[{"sku":"abc","count":"many"},{"sku":"b"}]}"""
        );
        Assert.Equal(0, Allocated.By(() => Assert.Null(schema.Validate(payload, isFramed: false))));
    }

    /// <summary>Random schemas and values, judged by the library as well.</summary>
    [Fact]
    [Trait("Speed", "Scaled")]
    public void The_compiled_rules_agree_with_JsonSchema_Net()
    {
        Random random = new(20261223);
        int fitting = 0;
        for (int i = 0; i < Iterations.Of(3000); i++)
        {
            string text = Schema(random, 3);
            Result<SchemaDocument> parsed = Parse(SchemaType.Json, text);
            Assert.True(parsed.IsOk, $"{text}: {parsed.Error.Detail}");
            JsonSchema theirs = JsonSchema.FromText(
                text,
                new BuildOptions { SchemaRegistry = new SchemaRegistry(), Dialect = Dialect.Draft07 }
            );
            for (int j = 0; j < 5; j++)
            {
                string value = Value(random, 3);
                bool expected = theirs.Evaluate(JsonElement.Parse(value)).IsValid;
                Assert.True(
                    expected == parsed.Value.Validate(Encoding.UTF8.GetBytes(value), isFramed: false) is null,
                    $"{text} and {value}: the library says {expected}"
                );
                fitting += expected ? 1 : 0;
            }
        }

        Assert.InRange(fitting, Iterations.Of(1500), Iterations.Of(13_500));
    }

    /// <summary>What other keywords have looked at depends on which alternatives fit.</summary>
    [Fact]
    [Trait("Speed", "Slow")]
    public void Unevaluated_properties_and_items_agree_with_JsonSchema_Net()
    {
        Random random = new(20261224);
        int fitting = 0;
        for (int i = 0; i < 1000; i++)
        {
            string text =
                $$"""{"$schema":"https://json-schema.org/draft/2020-12/schema",{{Modern(Schema(random, 2))[1..^1]}},"unevaluatedProperties":{{Pick(random, "false", "{\"type\":\"integer\"}")}},"unevaluatedItems":{{Pick(random, "false", "{\"type\":\"string\"}")}}}""";
            Result<SchemaDocument> parsed = Parse(SchemaType.Json, text);
            Assert.True(parsed.IsOk, $"{text}: {parsed.Error.Detail}");
            JsonSchema theirs = JsonSchema.FromText(text, new BuildOptions { SchemaRegistry = new SchemaRegistry() });
            for (int j = 0; j < 5; j++)
            {
                string value = Value(random, 3);
                bool expected = theirs.Evaluate(JsonElement.Parse(value)).IsValid;
                Assert.True(
                    expected == parsed.Value.Validate(Encoding.UTF8.GetBytes(value), isFramed: false) is null,
                    $"{text} and {value}: the library says {expected}"
                );
                fitting += expected ? 1 : 0;
            }
        }

        Assert.InRange(fitting, 500, 4500);
    }

    [Theory]
    [InlineData("""{"name":"a","children":[{"name":"b","children":[]}]}""", null)]
    [InlineData("""{"name":"a","children":[{"name":"b","size":1}]}""", "/children/0")]
    public void A_dynamic_reference_leads_to_the_outermost_schema(string payload, string? path)
    {
        SchemaDocument schema = OfJson(
            """
            {"$schema":"https://json-schema.org/draft/2020-12/schema","$dynamicAnchor":"node","$ref":"#/$defs/tree","unevaluatedProperties":false,
             "$defs":{"tree":{"$id":"https://example.com/tree","$dynamicAnchor":"node","type":"object","properties":{"name":{"type":"string"},"children":{"type":"array","items":{"$dynamicRef":"#node"}}}}}}
            """
        );

        Assert.Equal(path, schema.Validate(Encoding.UTF8.GetBytes(payload), isFramed: false)?.Path);
    }

    private static string Modern(string schema) =>
        schema
            .Replace("\"items\":[", "\"prefixItems\":[", StringComparison.Ordinal)
            .Replace("\"additionalItems\"", "\"items\"", StringComparison.Ordinal);

    private static string Schema(Random random, int depth)
    {
        List<string> keywords = [];
        for (int i = random.Next(1, 4); i > 0; i--)
        {
            string keyword = random.Next(depth > 0 ? 22 : 12) switch
            {
                0 => $"\"type\":\"{Pick(random, "null", "boolean", "integer", "number", "string", "array", "object")}\"",
                1 => $"\"type\":[\"{Pick(random, "null", "integer", "string")}\",\"object\"]",
                2 => $"\"minimum\":{random.Next(5)}",
                3 => $"\"exclusiveMaximum\":{random.Next(5)}",
                4 => $"\"multipleOf\":{Pick(random, "1", "2", "0.5")}",
                5 => $"\"minLength\":{random.Next(3)}",
                6 => $"\"maxLength\":{random.Next(3)}",
                7 => $"\"pattern\":\"{Pick(random, "^a", "b$", "[0-9]")}\"",
                8 => $"\"enum\":[{Value(random, 1)},\"other\"]",
                9 => $"\"required\":[\"{Pick(random, "a", "b")}\"]",
                10 => $"\"maxProperties\":{random.Next(3)}",
                11 => "\"uniqueItems\":true",
                12 => $$"""
                    "properties":{"a":{{Schema(random, depth - 1)}},"b":{{Schema(random, depth - 1)}}}
                    """,
                13 => $"\"additionalProperties\":{Pick(random, "false", "true", Schema(random, depth - 1))}",
                14 => $"\"items\":{Schema(random, depth - 1)}",
                15 => $"\"items\":[{Schema(random, depth - 1)}],\"additionalItems\":{Schema(random, depth - 1)}",
                16 => $"\"anyOf\":[{Schema(random, depth - 1)},{Schema(random, depth - 1)}]",
                17 => $"\"oneOf\":[{Schema(random, depth - 1)},{Schema(random, depth - 1)}]",
                18 => $"\"not\":{Schema(random, depth - 1)}",
                19 => $"\"if\":{Schema(random, depth - 1)},\"then\":{Schema(random, depth - 1)},\"else\":{Schema(random, depth - 1)}",
                20 => $$"""
                    "patternProperties":{"^a":{{Schema(random, depth - 1)}}},"propertyNames":{"maxLength":1}
                    """,
                _ => $"\"contains\":{Schema(random, depth - 1)}",
            };
            string name = keyword.Trim()[..(keyword.Trim().IndexOf(':') + 1)];
            if (!keywords.Any(known => known.Contains(name, StringComparison.Ordinal)))
            {
                keywords.Add(keyword.Trim());
            }
        }

        return $"{{{string.Join(",", keywords)}}}";
    }

    private static string Value(Random random, int depth) =>
        random.Next(depth > 0 ? 9 : 6) switch
        {
            0 => "null",
            1 => "true",
            2 => random.Next(6).ToString(),
            3 => Pick(random, "0.5", "2.0", "1e1", "-3"),
            4 or 5 => $"\"{Pick(random, "", "a", "ab", "b1", "ä")}\"",
            6 => $"[{string.Join(",", Enumerable.Range(0, random.Next(4)).Select(_ => Value(random, depth - 1)))}]",
            _ =>
                $"{{{string.Join(",", ((string[])["a", "b", "ac"]).Where(_ => random.Next(2) == 0).Select(name => $"\"{name}\":{Value(random, depth - 1)}"))}}}",
        };

    private static string Pick(Random random, params string[] choices) => choices[random.Next(choices.Length)];
}
