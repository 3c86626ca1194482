using System.Text;
using GoQueue.Core;
using GoQueue.Schemas;

namespace GoQueue.Fuzz.Targets;

/// <summary>
/// Texts of schemas: refused with a reason, or understood and compatible with themselves. The first byte says in which language.
/// </summary>
internal sealed class SchemaTextTarget : IFuzzTarget
{
    public string Name => "schema-text";

    public IEnumerable<byte[]> Seeds { get; } =
    [.. SeedSchemas.All.Select(static seed => (byte[])[(byte)seed.Type, .. Encoding.UTF8.GetBytes(seed.Text)])];

    public void Run(ReadOnlySpan<byte> input)
    {
        if (input.IsEmpty)
        {
            return;
        }

        SchemaSource source = new((SchemaType)(1 + (input[0] % 3)), Encoding.UTF8.GetString(input[1..]), []);
        if (SchemaParser.Parse(source).TryGet(out SchemaDocument? schema, out Error error))
        {
            Invariant.Check(schema.CheckCompatibility(schema).Count == 0 || schema.Type == SchemaType.Json, "a schema reads its own data");
            schema.Validate("{}"u8, isFramed: true);
        }
        else
        {
            Invariant.Check(error.Detail.Length > 0, "a refusal has a reason");
        }
    }
}

/// <summary>Payloads of each language: they fit and can be shown, or there is a path and a reason.</summary>
internal sealed class SchemaPayloadTarget : IFuzzTarget
{
    private static readonly SchemaDocument[] Schemas = [.. SeedSchemas.All.Select(static seed => SchemaParser.Parse(seed).Value)];

    public string Name => "schema-payload";

    public IEnumerable<byte[]> Seeds { get; } =
    [
        [],
        [14, 2, 2, 97, 0],
        [8, 7, 18, 1, 97],
        "{\"id\":7,\"tags\":[\"a\"]}"u8.ToArray(),
    ];

    public void Run(ReadOnlySpan<byte> input)
    {
        foreach (SchemaDocument schema in Schemas)
        {
            if (schema.Validate(input, isFramed: true) is { } check)
            {
                Invariant.Check(check.Reason.Length > 0 && check.Path.Length > 0, "what does not fit is named");
            }
            else
            {
                schema.ToJson(input.ToArray(), isFramed: true);
            }
        }
    }
}

internal static class SeedSchemas
{
    public static SchemaSource[] All { get; } =
    [
        new(
            SchemaType.Avro,
            """{"type":"record","name":"A","fields":[{"name":"id","type":"int"},{"name":"tags","type":{"type":"array","items":["null","string","A"]}}]}""",
            []
        ),
        new(
            SchemaType.Json,
            """{"type":"object","required":["id"],"properties":{"id":{"type":"integer","minimum":1},"tags":{"type":"array","items":{"pattern":"^a+$"},"uniqueItems":true}},"additionalProperties":false}""",
            []
        ),
        new(SchemaType.Protobuf, "syntax = \"proto3\"; message A { int32 id = 1; repeated string tags = 2; map<string, A> more = 3; }", []),
    ];
}
