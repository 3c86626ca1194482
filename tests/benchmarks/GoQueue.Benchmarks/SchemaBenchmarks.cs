using System.Text;
using BenchmarkDotNet.Attributes;
using GoQueue.Core;
using GoQueue.Schemas;

namespace GoQueue.Benchmarks;

/// <summary>
/// Comparing one message of about 1 KiB with its schema. Goal: 100,000 a second on one core, so 10 us, and 0 bytes allocated.
/// </summary>
[MemoryDiagnoser]
public class SchemaBenchmarks
{
    private const string Order = """
        {"type":"object","required":["id","customer","items"],"additionalProperties":false,"properties":{
          "id":{"type":"integer","minimum":1},"note":{"type":"string"},
          "customer":{"type":"object","required":["name"],"properties":{"name":{"type":"string","maxLength":100},"email":{"type":"string"},"vip":{"type":"boolean"}}},
          "items":{"type":"array","minItems":1,"items":{"type":"object","required":["sku","count"],"additionalProperties":false,
            "properties":{"sku":{"type":"string","pattern":"^[A-Z]{3}-[0-9]+$"},"count":{"type":"integer","minimum":1},"price":{"type":"number"}}}}}}
        """;

    private readonly SchemaDocument schema = SchemaParser.Parse(new SchemaSource(SchemaType.Json, Order, [])).Value;
    private readonly byte[] message = Encoding.UTF8.GetBytes(Message());

    [Benchmark]
    public bool Json() => schema.Validate(message, isFramed: false) is null;

    private static string Message()
    {
        string items = string.Join(
            ',',
            Enumerable.Range(0, 12).Select(static i => $$"""{"sku":"ABC-{{1000 + i}}","count":{{i + 1}},"price":{{i}}.25}""")
        );
        return $$"""{"id":4711,"customer":{"name":"Ada Lovelace","email":"ada@example.com","vip":true},"items":[{{items}}],"note":"{{new string('x', 410)}}"}""";
    }
}
