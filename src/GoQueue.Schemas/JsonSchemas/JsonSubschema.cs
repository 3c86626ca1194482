using System.Text.Json;

namespace GoQueue.Schemas.JsonSchemas;

/// <summary>A subschema and its location in a document.</summary>
/// <param name="Dynamic">The dynamic scope in which the schema was reached. Null treats dynamic references as static.</param>
internal sealed record JsonSubschema(SchemaNode Node, DynamicScope? Dynamic)
{
    public static IReadOnlyList<string> ReferenceKeywords { get; } = ["$ref", "$dynamicRef", "$recursiveRef"];

    public JsonElement Schema => Node.Value;

    public string Pointer => Node.Pointer;

    public JsonScope Scope => Node.Resource.Scope;

    public bool IsObject => Schema.ValueKind == JsonValueKind.Object;

    public bool IsFalse => Schema.ValueKind == JsonValueKind.False;

    /// <summary>Whether the siblings of <c>$ref</c> are ignored, as they are up to draft 7.</summary>
    public bool IsOnlyReference => Node["$ref"] is not null && Node.Resource.IgnoresReferenceSiblings;

    /// <summary>The target of <c>$ref</c>, or null if there is none.</summary>
    public JsonSubschema? Target => Follow("$ref");

    /// <summary>The schemas that always apply to the same value: the targets of references and the parts of <c>allOf</c>.</summary>
    public IEnumerable<JsonSubschema> Parts => ReferenceKeywords.Select(Follow).OfType<JsonSubschema>().Concat(List("allOf"));

    /// <summary>The keyword that lists the schemas of the first array items.</summary>
    public string TupleKeyword => this["items"] is { ValueKind: JsonValueKind.Array } ? "items" : "prefixItems";

    /// <summary>The schema of the array items after the tuple.</summary>
    public JsonSubschema? RemainingItems => Child(TupleKeyword == "items" ? "additionalItems" : "items");

    /// <summary>The entries of the keywords that depend on a property. Each value is a schema or an array of property names.</summary>
    public IEnumerable<(string Name, JsonSubschema Place)> Dependencies =>
        Map("dependencies").Concat(Map("dependentRequired")).Concat(Map("dependentSchemas"));

    /// <summary>The values that both <c>const</c> and <c>enum</c> allow, or null if the schema has neither keyword.</summary>
    public JsonElement[]? ListValues() =>
        (this["const"], this["enum"]) switch
        {
            ({ } only, { ValueKind: JsonValueKind.Array } many) => new JsonValueSet(many.EnumerateArray()).Contains(only) ? [only] : [],
            ({ } only, _) => [only],
            (_, { ValueKind: JsonValueKind.Array } many) => [.. many.EnumerateArray()],
            _ => null,
        };

    /// <summary>The value of a keyword declared directly on this schema.</summary>
    public JsonElement? this[string keyword] => Keyword(keyword)?.Value;

    public JsonSubschema? Child(string keyword) => Keyword(keyword) is { IsSchema: true } child ? At(child) : null;

    /// <summary>Returns one entry of a keyword whose value is an object or an array.</summary>
    public JsonSubschema? Child(string keyword, string name) => Keyword(keyword)?[name] is { } child ? At(child) : null;

    public int CountOf(string keyword) => Keyword(keyword)?.Members.Count ?? 0;

    public IEnumerable<JsonSubschema> List(string keyword) =>
        Keyword(keyword) is { Value.ValueKind: JsonValueKind.Array } list ? list.Members.Select(At) : [];

    public IEnumerable<(string Name, JsonSubschema Place)> Map(string keyword) =>
        Keyword(keyword) is { Value.ValueKind: JsonValueKind.Object } map ? map.Members.Select(member => (member.Name, At(member))) : [];

    /// <summary>Returns the subschemas that apply to a property by its name, by a pattern, or as an additional property.</summary>
    public IReadOnlyList<JsonSubschema> SchemasOfProperty(string name, PayloadCheck check)
    {
        JsonSubschema[] declared =
        [
            .. Map("patternProperties")
                .Where(entry => Scope.Pattern(entry.Name).Matches(name, check))
                .Select(static entry => entry.Place)
                .Prepend(Child("properties", name))
                .OfType<JsonSubschema>(),
        ];
        return declared.Length == 0 && Child("additionalProperties") is { } additional ? [additional] : declared;
    }

    /// <summary>Returns the target of one of the <see cref="ReferenceKeywords"/>, or null if the schema lacks the keyword.</summary>
    public JsonSubschema? Follow(string keyword) =>
        Keyword(keyword) is not { } reference
            ? null
            : At(
                (DynamicAnchorOf(keyword) is { } anchor ? Dynamic?.Find(anchor) : null)
                    ?? reference.Target
                    ?? throw new JsonException($"{reference.Pointer}: '{reference.Value}' cannot be resolved")
            );

    /// <summary>A reference is dynamic only if its fragment names a dynamic anchor of its static target. Returns that name.</summary>
    public string? DynamicAnchorOf(string keyword) =>
        keyword != "$ref"
        && Keyword(keyword)?.Target is { } target
        && Node.GetString(keyword)!.Split('#') is [_, string anchor]
        && (anchor is SchemaResource.RecursiveAnchor) == (keyword == "$recursiveRef")
        && target.Resource.DynamicAnchors.GetValueOrDefault(anchor) == target
            ? anchor
            : null;

    private SchemaNode? Keyword(string keyword) => Node[keyword] is { } value && (keyword == "$ref" || !IsOnlyReference) ? value : null;

    private JsonSubschema At(SchemaNode node) => new(node, node.Resource == Node.Resource ? Dynamic : Dynamic?.Enter(node.Resource));
}
