using System.Text.Json;

namespace GoQueue.Schemas.JsonSchemas.Compatibility;

/// <summary>Compares the keywords that describe the properties of an object: the content models of S3.</summary>
internal sealed class ObjectComparison(JsonComparison comparison, JsonSubschema reader, Conjunction writer)
{
    private const string Unevaluated = "unevaluatedProperties";
    private const string Additional = "additionalProperties";
    private const string Patterns = "patternProperties";

    private CompatibilityFindings Findings => comparison.Context.Findings;

    public IEnumerable<string> Compare()
    {
        IEnumerable<string> names = reader.Map("properties").Select(static property => property.Name);
        IEnumerable<JsonMember> members = WriterKeys("properties")
            .Select(static name => new JsonMember(name))
            .Concat(WriterKeys(Patterns).Select(static pattern => new JsonMember(Pattern: pattern)))
            .Append(JsonMember.OtherProperties);
        return Findings
            .Metered(JsonBounds.Names(reader["required"]))
            .Where(name => !writer.Required.Contains(name) && !HasDefault(name))
            .Select(static name => $"/required: the property '{name}' may be missing, and has no default")
            .Concat(
                ((reader[Additional] ?? reader[Patterns]) is null ? names : WriterKeys("properties").Union(names)).SelectMany(
                    CompareProperty
                )
            )
            .Concat(reader.Map(Patterns).SelectMany(entry => ComparePattern(entry.Name, entry.Place)))
            .Concat(reader.Child(Additional) is { } additional ? CompareAdditional(additional) : [])
            .Concat(new UnevaluatedComparison(comparison, reader, writer, Unevaluated).Compare(members))
            .Concat(reader.Child("propertyNames") is { } allowedNames ? ComparePropertyNames(allowedNames) : [])
            .Concat(reader.Dependencies.SelectMany(entry => CompareDependency(entry.Name, entry.Place)));
    }

    private IEnumerable<string> WriterKeys(string keyword) =>
        Findings
            .Metered(writer.Declarations(Unevaluated).SelectMany(subschema => subschema.Map(keyword)))
            .Select(static entry => entry.Name)
            .Distinct();

    /// <summary>A consumer fills in the default of a missing property (S4).</summary>
    private bool HasDefault(string name) =>
        comparison.AppliesDefaults
        && reader.Child("properties", name) is { } property
        && (property["default"] ?? property.Target?["default"]) is not null;

    private IEnumerable<string> CompareProperty(string name)
    {
        JsonMember property = new(name);
        Conjunction values = writer.ValuesOf(property);
        return property
            .SchemasIn(reader, Findings)
            .Where(schema => !comparison.Accepts(schema, values))
            .SelectMany(schema =>
                schema.IsFalse ? [$"/properties/{name}: the writer allows the property, but the reader does not"]
                : values.Places.Count == 0 && writer.Having("properties").All(subschema => subschema.Child("properties", name) is null)
                    ? [$"/properties/{name}: the writer allows any value, because it allows additional properties"]
                : comparison.Conflicts(schema, values, $"/properties/{name}")
            );
    }

    private IEnumerable<string> ComparePattern(string pattern, JsonSubschema schema)
    {
        IEnumerable<JsonMember> matching = writer.Having(Patterns).Any(subschema => subschema.Child(Patterns, pattern) is not null)
            ? [new JsonMember(Pattern: pattern)]
            : WriterKeys(Patterns)
                .Where(other => JsonMember.MayOverlap(pattern, other))
                .Select(static other => new JsonMember(Pattern: other))
                .Append(JsonMember.OtherProperties);
        return matching.SelectMany(member => comparison.Conflicts(schema, writer.ValuesOf(member), $"/{Patterns}/{pattern}"));
    }

    private IEnumerable<string> CompareAdditional(JsonSubschema schema)
    {
        bool isImplied = writer
            .Having(Additional)
            .Any(subschema =>
                subschema.Child(Additional) is { } other
                && comparison.Accepts(schema, other)
                && Findings.Metered(subschema.Map(Patterns)).All(entry => reader.Child(Patterns, entry.Name) is not null)
            );
        return isImplied
            ? []
            : comparison
                .Conflicts(schema, writer.ValuesOf(JsonMember.OtherProperties), $"/{Additional}")
                .Concat(
                    WriterKeys(Patterns)
                        .Where(pattern => reader.Child(Patterns, pattern) is null)
                        .SelectMany(pattern =>
                            comparison.Conflicts(schema, writer.ValuesOf(new JsonMember(Pattern: pattern)), $"/{Patterns}/{pattern}")
                        )
                );
    }

    private IReadOnlyList<string> ComparePropertyNames(JsonSubschema schema) =>
        comparison.Conflicts(schema, comparison.Context.AllOf(writer.Children("propertyNames"), [], JsonTypes.String), "/propertyNames");

    private IReadOnlyList<string> CompareDependency(string name, JsonSubschema dependency)
    {
        if (writer.ValuesOf(new JsonMember(name)).IsEmpty)
        {
            return [];
        }

        string path = $"/{dependency.Node.Parent!.Name}/{name}";
        JsonSubschema[] known = [.. Findings.Metered(writer.Dependencies[name])];
        Conjunction implied = comparison.Context.AllOf(known.Where(static subschema => subschema.Node.IsSchema));
        implied = implied.Types.HasFlag(JsonTypes.Object) ? implied.OfType(JsonTypes.Object) : implied;
        if (dependency.Schema.ValueKind != JsonValueKind.Array)
        {
            return comparison.Accepts(dependency, implied) ? [] : comparison.Conflicts(dependency, implied.And(writer.Places), path);
        }

        HashSet<string> present =
        [
            name,
            .. Findings.Metered(known.SelectMany(static jsonSubschema => JsonBounds.Names(jsonSubschema.Schema))),
        ];
        return Findings
            .Metered(JsonBounds.Names(dependency.Schema))
            .All(other => present.Contains(other) || writer.Required.Contains(other) || implied.Required.Contains(other))
            ? []
            : [$"{path}: the dependency is new or stricter"];
    }
}
