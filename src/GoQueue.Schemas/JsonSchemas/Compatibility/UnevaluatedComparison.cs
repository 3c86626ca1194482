namespace GoQueue.Schemas.JsonSchemas.Compatibility;

/// <summary>
/// Compares <c>unevaluatedProperties</c> or <c>unevaluatedItems</c>. Each member that the writer allows must either be evaluated by
/// another keyword of the reader or match the schema of this keyword.
/// </summary>
internal sealed class UnevaluatedComparison(JsonComparison comparison, JsonSubschema reader, Conjunction writer, string keyword)
{
    private ComparisonContext Context => comparison.Context;

    public IEnumerable<string> Compare(IEnumerable<JsonMember> members) =>
        reader.Child(keyword) is not { } schema
            ? []
            : members
                .Where(member => !IsAccepted(member, schema))
                .Select(member =>
                    $"/{keyword}: the writer allows {member}{(schema.IsFalse ? "" : " with other values")}, but the reader does not"
                );

    private bool IsAccepted(JsonMember member, JsonSubschema schema)
    {
        Coverage.Entry[] covering = [.. Context.CoverageOf(reader, keyword).Covering(member)];
        return Array.Exists(covering, static entry => entry.Conditions.IsEmpty)
            || comparison.Accepts(schema, writer.ValuesOf(member))
            || writer
                .Having(keyword)
                .Any(owner =>
                    owner.Child(keyword) is { } other
                    && comparison.Accepts(schema, other)
                    && KeepsExemptions(Context.CoverageOf(owner, keyword), covering, member, schema)
                )
            || Array.Exists(covering, entry => Applies(entry, []));
    }

    /// <summary>
    /// True if, whenever a subschema of the writer evaluates the member, the reader evaluates it too or accepts its value.
    /// </summary>
    private bool KeepsExemptions(Coverage ofWriter, Coverage.Entry[] covering, JsonMember member, JsonSubschema schema)
    {
        SimilarityIndex similar = new(covering.Length > 1 ? covering.Select(static entry => entry.Schema) : [], Context.Findings);
        ILookup<JsonSubschema, Coverage.Entry> bySchema = covering.ToLookup(static entry => entry.Schema);
        return ofWriter.WithContains.All(exemption => KeepsContains(exemption, schema))
            && ofWriter
                .Covering(member)
                .All(exemption =>
                    (covering.Length > 1 ? similar.Find(exemption.Schema) : [])
                        .SelectMany(subschema => bySchema[subschema])
                        .Concat(covering)
                        .Any(entry => Applies(entry, [.. exemption.Conditions]))
                    || comparison.Accepts(schema, Context.AllOf(exemption.Schema).ValuesOf(member))
                );
    }

    private bool KeepsContains(Coverage.Entry exemption, JsonSubschema schema)
    {
        JsonSubschema items = exemption.Schema.Child("contains")!;
        return comparison.Accepts(schema, items)
            || Context
                .CoverageOf(reader, keyword)
                .WithContains.Any(entry =>
                    comparison.Strict.Accepts(entry.Schema.Child("contains")!, items) && Applies(entry, [.. exemption.Conditions])
                );
    }

    /// <summary>True if a subschema of the reader applies to every value of the writer that meets the given conditions.</summary>
    private bool Applies(Coverage.Entry entry, Condition[] given)
    {
        Context.Findings.Spend(1 + given.Length);
        JsonSubschema[] matched = [.. given.OfType<Condition.Matches>().Select(static condition => condition.Schema)];
        return entry.Conditions.All(condition =>
            condition switch
            {
                Condition.Matches(JsonSubschema schema) => Array.Exists(matched, other => comparison.Strict.Accepts(schema, other))
                    || comparison.Strict.Accepts(schema, writer.And(matched)),
                Condition.Fails(JsonSubschema schema) => given
                    .OfType<Condition.Fails>()
                    .Any(other => comparison.Strict.Accepts(other.Schema, schema)) || comparison.Excludes(writer, schema),
                _ => given.Contains(condition) || writer.Required.Contains(((Condition.HasProperty)condition).Name),
            }
        );
    }
}
