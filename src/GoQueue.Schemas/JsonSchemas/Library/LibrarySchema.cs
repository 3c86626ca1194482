using System.Text.Json;
using System.Text.Json.Nodes;
using Json.Schema;

namespace GoQueue.Schemas.JsonSchemas.Library;

/// <summary>
/// One subschema, translated to draft 2020-12 for JsonSchema.Net. Nested schemas and references are replaced by links that call back into
/// <see cref="LibraryEvaluation"/>. The library therefore sees no URI that it could fetch and never recurses without a limit.
/// </summary>
internal sealed class LibrarySchema
{
    private static readonly Uri BaseUri = new("schema://registry/subschema");

    private readonly List<(JsonSubschema Target, string? DynamicAnchor)> links = [];

    public LibrarySchema(JsonSubschema subschema)
    {
        Place = subschema;
        Assertions = JsonRuleCompiler.CompileAssertions(subschema);
        JsonObject json = new(Translate(subschema).Where(static keyword => keyword.Value is not (null or JsonArray { Count: 0 })));
        string text = JsonText.Write(writer => json.WriteTo(writer));
        Cost = 1 + (text.Length / PayloadCheck.BytesPerStep);
        BuildOptions options = new() { Dialect = LibraryEvaluation.Dialect, SchemaRegistry = new SchemaRegistry() };
        Applicators = JsonSchema.Build(JsonText.Parse(text), options, BaseUri);
    }

    public JsonSubschema Place { get; }

    /// <summary>The keywords without subschemas. The library would round large numbers and match patterns without a time limit.</summary>
    public JsonRule Assertions { get; }

    public JsonSchema Applicators { get; }

    /// <summary>An upper estimate of how often the library scans a value for this subschema.</summary>
    public int Cost { get; }

    public IReadOnlyList<(JsonSubschema Target, string? DynamicAnchor)> Links => links;

    private static JsonValue? Count(JsonSubschema subschema, string keyword) =>
        JsonBounds.Count(subschema, keyword) is { } count ? JsonValue.Create(int.CreateSaturating(count)) : null;

    private Dictionary<string, JsonNode?> Translate(JsonSubschema subschema)
    {
        IEnumerable<JsonNode?> references = JsonSubschema.ReferenceKeywords.Select(name =>
            Link(subschema.Follow(name), subschema.DynamicAnchorOf(name))
        );
        IEnumerable<JsonNode> dependencies = subschema.Dependencies.Select(entry =>
            entry.Place.Schema.ValueKind == JsonValueKind.Array
                ? new JsonObject { ["dependentRequired"] = new JsonObject { [entry.Name] = JsonArray.Create(entry.Place.Schema) } }
                : new JsonObject { ["dependentSchemas"] = new JsonObject { [entry.Name] = Link(entry.Place) } }
        );
        Dictionary<string, JsonNode?> keywords = new()
        {
            ["allOf"] = new JsonArray([.. references.OfType<JsonNode>(), .. LinkAll(subschema, "allOf"), .. dependencies]),
            ["anyOf"] = new JsonArray(LinkAll(subschema, "anyOf")),
            ["oneOf"] = new JsonArray(LinkAll(subschema, "oneOf")),
            ["prefixItems"] = new JsonArray(LinkAll(subschema, subschema.TupleKeyword)),
            ["items"] = Link(subschema.RemainingItems),
            ["minContains"] = Count(subschema, "minContains"),
            ["maxContains"] = Count(subschema, "maxContains"),
            [LibraryEvaluation.BoundedKeyword] = true,
        };
        foreach (
            string keyword in (string[])
                ["not", "if", "then", "else", "contains", "propertyNames", "unevaluatedProperties", "unevaluatedItems"]
        )
        {
            keywords[keyword] = Link(subschema.Child(keyword));
        }

        return keywords;
    }

    private JsonNode?[] LinkAll(JsonSubschema subschema, string keyword) => [.. subschema.List(keyword).Select(item => Link(item))];

    private JsonObject? Link(JsonSubschema? target, string? dynamicAnchor = null)
    {
        if (target is null)
        {
            return null;
        }

        links.Add((target, dynamicAnchor));
        return new JsonObject { [LibraryEvaluation.LinkKeyword] = links.Count - 1 };
    }
}
