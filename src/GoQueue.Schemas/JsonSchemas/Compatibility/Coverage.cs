using System.Collections.Immutable;

namespace GoQueue.Schemas.JsonSchemas.Compatibility;

/// <summary>The subschemas that can exempt a property or item from one <c>unevaluatedProperties</c> or <c>unevaluatedItems</c>.</summary>
internal sealed class Coverage
{
    private readonly JsonSubschema owner;
    private readonly string keyword;
    private readonly CompatibilityFindings findings;
    private readonly List<Entry> all = [];
    private readonly HashSet<Entry> seen = [];
    private readonly ILookup<string, Entry> byPropertyName;
    private readonly Entry[] withoutNames;

    public Coverage(JsonSubschema owner, string keyword, CompatibilityFindings findings)
    {
        this.owner = owner;
        this.keyword = keyword;
        this.findings = findings;
        Add(owner, []);
        bool isArray = keyword == "unevaluatedItems";
        string[] general = isArray ? [keyword, "items", "prefixItems"] : [keyword, "patternProperties", "additionalProperties"];
        byPropertyName = findings
            .Metered(all.SelectMany(static entry => entry.Schema.Map("properties").Select(property => (property.Name, entry))))
            .ToLookup(static pair => pair.Name, static pair => pair.entry);
        withoutNames = [.. all.Where(entry => Array.Exists(general, name => entry.Schema[name] is not null))];
        WithContains = [.. all.Where(entry => isArray && entry.Schema.Child("contains") is not null)];
    }

    public IReadOnlyList<Entry> All => all;

    /// <summary>The entries that evaluate items by their value instead of their index.</summary>
    public IReadOnlyList<Entry> WithContains { get; }

    public IEnumerable<Entry> Covering(JsonMember member) =>
        findings
            .Metered(member.Name is { } name ? byPropertyName[name] : [])
            .Concat(
                withoutNames.Where(entry =>
                    member.SchemasIn(entry.Schema, findings).Count > 0 || (entry.Schema != owner && entry.Schema[keyword] is not null)
                )
            );

    private void Add(JsonSubschema? schema, ImmutableStack<Condition> conditions)
    {
        if (schema is not { IsObject: true } || !seen.Add(new Entry(schema, conditions)))
        {
            return;
        }

        findings.Step();
        all.Add(new Entry(schema, conditions));
        foreach (JsonSubschema part in findings.Metered(schema.Parts))
        {
            Add(part, conditions);
        }

        foreach (JsonSubschema branch in findings.Metered(schema.List("anyOf").Concat(schema.List("oneOf"))))
        {
            Add(branch, conditions.Push(new Condition.Matches(branch)));
        }

        foreach ((string name, JsonSubschema dependent) in findings.Metered(schema.Dependencies))
        {
            Add(dependent, conditions.Push(new Condition.HasProperty(name)));
        }

        if (schema.Child("if") is { } test)
        {
            Add(test, conditions.Push(new Condition.Matches(test)));
            Add(schema.Child("then"), conditions.Push(new Condition.Matches(test)));
            Add(schema.Child("else"), conditions.Push(new Condition.Fails(test)));
        }
    }

    /// <summary>A subschema that applies to the owner's value if all conditions are met.</summary>
    public sealed record Entry(JsonSubschema Schema, ImmutableStack<Condition> Conditions);
}
