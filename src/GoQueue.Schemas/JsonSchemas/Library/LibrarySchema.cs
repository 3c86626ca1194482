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

    private readonly List<(JsonPlace Target, string? DynamicAnchor)> links = [];

    public LibrarySchema(JsonPlace place)
    {
        Place = place;
        Assertions = JsonRuleCompiler.CompileAssertions(place);
        JsonObject json = new(Translate(place).Where(static keyword => keyword.Value is not (null or JsonArray { Count: 0 })));
        string text = JsonText.Write(writer => json.WriteTo(writer));
        Cost = 1 + (text.Length / PayloadCheck.BytesPerStep);
        BuildOptions options = new() { Dialect = LibraryEvaluation.Dialect, SchemaRegistry = new SchemaRegistry() };
        Applicators = JsonSchema.Build(JsonText.Parse(text), options, BaseUri);
    }

    public JsonPlace Place { get; }

    /// <summary>The keywords without subschemas. The library would round large numbers and match patterns without a time limit.</summary>
    public JsonRule Assertions { get; }

    public JsonSchema Applicators { get; }

    /// <summary>An upper estimate of how often the library scans a value for this subschema.</summary>
    public int Cost { get; }

    public IReadOnlyList<(JsonPlace Target, string? DynamicAnchor)> Links => links;

    private static JsonValue? Count(JsonPlace place, string keyword) =>
        JsonBounds.Count(place, keyword) is { } count ? JsonValue.Create(int.CreateSaturating(count)) : null;

    private Dictionary<string, JsonNode?> Translate(JsonPlace place)
    {
        IEnumerable<JsonNode?> references = JsonPlace.ReferenceKeywords.Select(name => Link(place.Follow(name), place.DynamicAnchorOf(name)));
        IEnumerable<JsonNode> dependencies = place.Dependencies.Select(entry => entry.Place.Schema.ValueKind == JsonValueKind.Array
            ? new JsonObject { ["dependentRequired"] = new JsonObject { [entry.Name] = JsonArray.Create(entry.Place.Schema) } }
            : new JsonObject { ["dependentSchemas"] = new JsonObject { [entry.Name] = Link(entry.Place) } });
        Dictionary<string, JsonNode?> keywords = new()
        {
            ["allOf"] = new JsonArray([.. references.OfType<JsonNode>(), .. LinkAll(place, "allOf"), .. dependencies]),
            ["anyOf"] = new JsonArray(LinkAll(place, "anyOf")),
            ["oneOf"] = new JsonArray(LinkAll(place, "oneOf")),
            ["prefixItems"] = new JsonArray(LinkAll(place, place.TupleKeyword)),
            ["items"] = Link(place.RemainingItems),
            ["minContains"] = Count(place, "minContains"),
            ["maxContains"] = Count(place, "maxContains"),
            [LibraryEvaluation.BoundedKeyword] = true,
        };
        foreach (string keyword in (string[])["not", "if", "then", "else", "contains", "propertyNames", "unevaluatedProperties", "unevaluatedItems"])
        {
            keywords[keyword] = Link(place.Child(keyword));
        }

        return keywords;
    }

    private JsonNode?[] LinkAll(JsonPlace place, string keyword) => [.. place.List(keyword).Select(item => Link(item))];

    private JsonObject? Link(JsonPlace? target, string? dynamicAnchor = null)
    {
        if (target is null)
        {
            return null;
        }

        links.Add((target, dynamicAnchor));
        return new JsonObject { [LibraryEvaluation.LinkKeyword] = links.Count - 1 };
    }
}
