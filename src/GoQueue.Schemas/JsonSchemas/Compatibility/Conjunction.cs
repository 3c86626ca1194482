using System.Text.Json;

namespace GoQueue.Schemas.JsonSchemas.Compatibility;

/// <summary>A set of values, described by schemas that all apply. Lookups by keyword or property name are indexed on first use.</summary>
/// <param name="chosenBranches">The branches of <c>anyOf</c> and <c>oneOf</c> that the values are assumed to match.</param>
internal sealed class Conjunction(
    ComparisonContext context,
    IReadOnlyList<JsonSubschema> places,
    IReadOnlyList<JsonSubschema> chosenBranches,
    JsonTypes types
)
{
    private const int MaxChosenBranches = 32;
    private const int MaxValidatedBranches = 16;

    private static readonly JsonElement[] Literals = [.. JsonText.Parse("[null,true,false]").EnumerateArray()];

    private Dictionary<string, JsonSubschema[]>? byKeyword;

    public IReadOnlyList<JsonSubschema> Places => places;

    public IReadOnlyList<JsonSubschema> ChosenBranches => chosenBranches;

    public JsonTypes Types => types;

    public bool IsEmpty => types == JsonTypes.None || Values is [];

    /// <summary>All values of the set, or null if they cannot be listed.</summary>
    public IReadOnlyList<JsonElement>? Values =>
        field ??= ListCandidates()
            ?.Where(value =>
                (JsonTypeNames.Of(value) & types) != JsonTypes.None
                && places.All(subschema => IsWideChoice(subschema) || context.IsValid(subschema, value))
            )
            .ToArray();

    public IReadOnlySet<string> Required =>
        field ??= context.Findings.Metered(places.SelectMany(static subschema => JsonBounds.Names(subschema["required"]))).ToHashSet();

    public ILookup<string, JsonSubschema> Dependencies =>
        field ??= context
            .Findings.Metered(places.SelectMany(static subschema => subschema.Dependencies))
            .ToLookup(static entry => entry.Name, static entry => entry.Place);

    public SimilarityIndex Similar => field ??= new SimilarityIndex(places, context.Findings);

    /// <summary>The <c>anyOf</c> and <c>oneOf</c> keywords for which no branch has been chosen.</summary>
    public IEnumerable<(JsonSubschema Owner, string Keyword)> OpenChoices =>
        ((string[])["anyOf", "oneOf"])
            .SelectMany(keyword => Having(keyword).Select(owner => (Owner: owner, Keyword: keyword)))
            .Where(choice =>
                chosenBranches.Count < MaxChosenBranches
                && choice.Owner.List(choice.Keyword).Any()
                && chosenBranches.All(branch => branch.Node.Parent != choice.Owner.Node[choice.Keyword])
            );

    private ILookup<string, JsonSubschema> PropertyOwners =>
        field ??= context
            .Findings.Metered(
                places.SelectMany(static subschema => subschema.Map("properties").Select(property => (property.Name, Owner: subschema)))
            )
            .ToLookup(static entry => entry.Name, static entry => entry.Owner);

    private bool IsIndexed => places.Count > 8;

    public IEnumerable<JsonSubschema> Having(string keyword)
    {
        IEnumerable<JsonSubschema> found = places.Where(subschema => subschema[keyword] is not null);
        return IsIndexed
            ? context.Findings.Metered((byKeyword ??= []).GetValueOrDefault(keyword) ?? (byKeyword[keyword] = [.. found]))
            : found;
    }

    public IEnumerable<JsonSubschema> Children(string keyword) =>
        Having(keyword).Select(subschema => subschema.Child(keyword)).OfType<JsonSubschema>();

    public Conjunction And(params IEnumerable<JsonSubschema> more) => context.AllOf(places.Concat(more), chosenBranches, types);

    public Conjunction OfType(JsonTypes only) => (types & only) == types ? this : context.AllOf(places, chosenBranches, types & only);

    /// <summary>Returns one subset for each branch of the first open choice, or null if no choice is open.</summary>
    public IEnumerable<Conjunction>? SplitByBranch() =>
        OpenChoices.FirstOrDefault() is ({ } owner, { } keyword)
            ? owner.List(keyword).Select(branch => context.AllOf([branch, .. places], [branch, .. chosenBranches], types))
            : null;

    /// <summary>Returns one subset for each type, or null if the set has a single type.</summary>
    public IEnumerable<Conjunction>? SplitByType()
    {
        JsonTypes[] present = Array.FindAll(
            [JsonTypes.Object, JsonTypes.Array, JsonTypes.String, JsonTypes.Number, JsonTypes.Boolean, JsonTypes.Null],
            type => (types & type) != JsonTypes.None
        );
        return present.Length > 1 ? present.Select(OfType) : null;
    }

    /// <summary>The schemas that can describe a property or item, including those that apply only conditionally.</summary>
    public IEnumerable<JsonSubschema> Declarations(string unevaluatedKeyword) =>
        context
            .Findings.Metered(
                places.Concat(
                    Having(unevaluatedKeyword)
                        .SelectMany(owner => context.CoverageOf(owner, unevaluatedKeyword).All)
                        .Select(static entry => entry.Schema)
                )
            )
            .Distinct();

    /// <summary>Returns the values that a property or item can have.</summary>
    public Conjunction ValuesOf(JsonMember member)
    {
        IEnumerable<JsonSubschema> owners =
            IsIndexed && member.Name is { } name
                ? PropertyOwners[name].Union(Having("patternProperties")).Union(Having("additionalProperties"))
                : places;
        JsonSubschema[] declared = [.. owners.SelectMany(owner => member.SchemasIn(owner, context.Findings))];
        return context.AllOf(
            declared.Length > 0 || member.Pattern is not null
                ? declared
                : Having(member.UnevaluatedKeyword)
                    .Where(owner => !MayEvaluate(context.CoverageOf(owner, member.UnevaluatedKeyword), member))
                    .Select(owner => owner.Child(member.UnevaluatedKeyword))
                    .OfType<JsonSubschema>()
        );
    }

    /// <summary>
    /// Validating the values of each branch against all other branches would be quadratic. Skipping it only enlarges the set.
    /// </summary>
    private bool IsWideChoice(JsonSubschema subschema) =>
        chosenBranches.Any(branch => branch.Node.Parent is { Members.Count: > MaxValidatedBranches } list && list.Parent == subschema.Node);

    private bool MayEvaluate(Coverage coverage, JsonMember member) =>
        coverage
            .Covering(member)
            .Concat(coverage.WithContains)
            .Any(entry => !entry.Conditions.OfType<Condition.Matches>().Any(condition => IsRuledOut(condition.Schema.Node)));

    private bool IsRuledOut(SchemaNode branch) =>
        branch.Parent?.Name == "oneOf" && chosenBranches.Any(chosen => chosen.Node.Parent == branch.Parent && chosen.Node != branch);

    private JsonElement[]? ListCandidates() =>
        (types & ~(JsonTypes.Null | JsonTypes.Boolean)) == JsonTypes.None
            ? Literals
            : Having("const").Concat(Having("enum")).FirstOrDefault()?.ListValues();
}
