using System.Runtime.InteropServices;
using System.Text.Json;

namespace GoQueue.Schemas.JsonSchemas.Compatibility;

/// <summary>
/// The work limit and the caches of one compatibility check. The caches keep the check linear in the size of the schemas.
/// </summary>
internal sealed class ComparisonContext(CompatibilityFindings findings)
{
    private static readonly HashSet<string> Constraints =
    [
        "type",
        "enum",
        "const",
        "anyOf",
        "oneOf",
        "not",
        "if",
        "minimum",
        "maximum",
        "exclusiveMinimum",
        "exclusiveMaximum",
        "multipleOf",
        "minLength",
        "maxLength",
        "pattern",
        "items",
        "prefixItems",
        "contains",
        "minItems",
        "maxItems",
        "uniqueItems",
        "unevaluatedItems",
        "properties",
        "patternProperties",
        "additionalProperties",
        "unevaluatedProperties",
        "propertyNames",
        "required",
        "minProperties",
        "maxProperties",
        "dependencies",
        "dependentRequired",
        "dependentSchemas",
    ];

    private readonly JsonRuleCompiler compiler = new();
    private readonly Dictionary<JsonSubschema, int> ids = [];
    private readonly Dictionary<string, Conjunction> conjunctions = [];
    private readonly Dictionary<(JsonSubschema, string), Coverage> coverages = [];
    private readonly Dictionary<(JsonSubschema, string), SimilarityIndex> branches = [];

    public CompatibilityFindings Findings { get; } = findings;

    /// <summary>False for a schema that has only annotations and <see cref="JsonSubschema.Parts"/>.</summary>
    public static bool HasOwnConstraints(JsonSubschema subschema) =>
        subschema.IsFalse
        || (
            !subschema.IsOnlyReference
            && (
                subschema.Node.Members.Count > Constraints.Count
                || subschema.Node.Members.Any(static keyword => Constraints.Contains(keyword.Name))
            )
        );

    public Conjunction AllOf(params IEnumerable<JsonSubschema> schemas) => AllOf(schemas, [], JsonTypes.All);

    /// <summary>Expands references and <c>allOf</c>. Equal conjunctions are the same instance.</summary>
    public Conjunction AllOf(IEnumerable<JsonSubschema> schemas, IReadOnlyList<JsonSubschema> chosenBranches, JsonTypes types)
    {
        List<JsonSubschema> places = [.. schemas.Distinct()];
        HashSet<JsonSubschema> seen = [.. places];
        for (int i = 0; i < places.Count; i++)
        {
            Findings.Spend(32 + places[i].CountOf("allOf"));
            types &= places[i].IsFalse ? JsonTypes.None : JsonTypeNames.Parse(places[i]["type"]);
            places.AddRange(places[i].Parts.Where(seen.Add));
        }

        places.RemoveAll(static subschema => !HasOwnConstraints(subschema));
        string key = $"{(int)types} {KeyOf(places)} {KeyOf(chosenBranches)}";
        return conjunctions.GetValueOrDefault(key) ?? (conjunctions[key] = new Conjunction(this, places, chosenBranches, types));
    }

    public Coverage CoverageOf(JsonSubschema owner, string keyword) =>
        coverages.GetValueOrDefault((owner, keyword)) ?? (coverages[(owner, keyword)] = new Coverage(owner, keyword, Findings));

    public SimilarityIndex BranchesOf(JsonSubschema owner, string keyword) =>
        branches.GetValueOrDefault((owner, keyword)) ?? (branches[(owner, keyword)] = new SimilarityIndex(owner.List(keyword), Findings));

    public bool IsValid(JsonSubschema schema, JsonElement value)
    {
        Findings.Spend(2);
        Utf8JsonReader reader = new(JsonMarshal.GetRawUtf8Value(value));
        reader.Read();
        return JsonRule.Fits(compiler.Make(schema), reader, Findings.Budget);
    }

    private string KeyOf(IEnumerable<JsonSubschema> places) =>
        string.Join(',', places.Select(subschema => ids.TryAdd(subschema, ids.Count) ? ids.Count - 1 : ids[subschema]).Order());
}
