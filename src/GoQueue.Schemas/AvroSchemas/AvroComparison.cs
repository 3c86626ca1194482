using Avro;

namespace GoQueue.Schemas.AvroSchemas;

/// <summary>
/// Checks whether an Avro reader schema can read a writer schema's data, using the specification's schema resolution rules.
/// </summary>
internal sealed class AvroComparison
{
    private readonly AvroDocument reader;
    private readonly CompatibilityFindings findings;
    private readonly Dictionary<UnionSchema, ILookup<string, Schema>> branchesByName = new(ReferenceEqualityComparer.Instance);

    private AvroComparison(AvroDocument reader, CompatibilityFindings findings)
    {
        this.reader = reader;
        this.findings = findings;
    }

    public static IReadOnlyList<string> Compare(AvroDocument reader, AvroDocument writer, CompatibilityFindings findings) =>
        new AvroComparison(reader, findings).Read(reader.Root, writer.Root, "/");

    private IReadOnlyList<string> Read(Schema? expected, Schema? written, string path)
    {
        findings.Step();
        path = CompatibilityFindings.Shorten(path);
        if (expected is null || written is null)
        {
            return [$"{path}: the {(expected is null ? "reader" : "writer")} uses a type that is not defined"];
        }

        if (written is UnionSchema any)
        {
            return [.. any.Schemas.SelectMany(branch => Read(expected, branch, path)).Take(CompatibilityFindings.MaxCount)];
        }

        if (expected is UnionSchema either)
        {
            return ReadUnion(either, written, path);
        }

        return IsPromoted(written.Tag, expected.Tag) ? []
            : !IsLike(expected, written) ? [$"{path}: the writer may write {NameOf(written)}, but the reader expects {NameOf(expected)}"]
            : (expected, written) switch
            {
                (RecordSchema record, RecordSchema from) => findings.Pair((record.Fullname, from.Fullname), () =>
                    ReadRecord(record, from, path)
                ),
                (EnumSchema symbols, EnumSchema from) => findings.Pair((symbols.Fullname, from.Fullname), () =>
                    ReadEnum(symbols, from, path)
                ),
                (FixedSchema bytes, FixedSchema from) when bytes.Size != from.Size =>
                [
                    $"{path}: the writer may write {from.Size} bytes, but the reader expects {bytes.Size}",
                ],
                (ArraySchema array, ArraySchema from) => Read(array.ItemSchema, from.ItemSchema, path + "items/"),
                (MapSchema map, MapSchema from) => Read(map.ValueSchema, from.ValueSchema, path + "values/"),
                _ => [],
            };
    }

    private IReadOnlyList<string> ReadUnion(UnionSchema expected, Schema written, string path)
    {
        if (!branchesByName.TryGetValue(expected, out ILookup<string, Schema>? index))
        {
            branchesByName[expected] = index = findings
                .Metered(expected.Schemas.SelectMany(branch => KeysOf(branch).Select(key => (key, branch))))
                .ToLookup(static entry => entry.key, static entry => entry.branch);
        }

        // A decoder prefers the branch with the same full name, even if another branch could read the value.
        IEnumerable<Schema> candidates =
            written is not NamedSchema ? index[string.Empty]
            : index["." + written.Fullname].FirstOrDefault(branch => branch.Tag == written.Tag) is { } same ? [same]
            : index[written.Name].Concat(index[string.Empty]);
        IReadOnlyList<string>? closest = null;
        foreach (
            Schema branch in findings
                .Metered(candidates)
                .Where(branch => branch is UnionSchema || IsLike(branch, written) || IsPromoted(written.Tag, branch.Tag))
        )
        {
            IReadOnlyList<string> reasons = Read(branch, written, path);
            if (reasons.Count == 0)
            {
                return [];
            }

            closest ??= reasons;
        }

        return closest
            ?? [$"{path}: the writer may write {NameOf(written)}, which matches none of {Join(expected.Schemas.Select(NameOf))}"];
    }

    /// <summary>The full name after a dot, the name and the aliases of a named type. All other types share the empty key.</summary>
    private IEnumerable<string> KeysOf(Schema branch) =>
        branch is NamedSchema { Name: not null }
            ? ["." + branch.Fullname, branch.Name, .. reader.Aliases.GetValueOrDefault(branch.Name) ?? []]
            : [string.Empty];

    private IReadOnlyList<string> ReadRecord(RecordSchema expected, RecordSchema written, string path) =>
        [
            .. expected
                .Fields.SelectMany(field =>
                {
                    string? name = findings.Metered((field.Aliases ?? []).Prepend(field.Name)).FirstOrDefault(written.Contains);
                    return name is not null ? Read(field.Schema, written[name].Schema, $"{path}{field.Name}/")
                        : reader.Validity.HasUsableDefault(field) ? []
                        :
                        [
                            $"{path}{field.Name}: the field may be missing, and {(field.DefaultValue is null ? "has no default" : "its default is invalid")}",
                        ];
                })
                .Take(CompatibilityFindings.MaxCount),
        ];

    private static string Join(IEnumerable<string> names) =>
        string.Join(
            ", ",
            names.Take(CompatibilityFindings.MaxCount + 1).Select(static (name, i) => i < CompatibilityFindings.MaxCount ? name : "...")
        );

    private IReadOnlyList<string> ReadEnum(EnumSchema expected, EnumSchema written, string path)
    {
        string[] unknown = [.. findings.Metered(written.Symbols).Where(symbol => !expected.Contains(symbol))];
        return unknown.Length == 0 || expected.Default is not null
            ? []
            : [$"{path}: the writer may write the symbols {Join(unknown)}, which the reader does not know, and the enum has no default"];
    }

    /// <summary>Returns whether the types match. Named types must also match by unqualified name or alias.</summary>
    private bool IsLike(Schema expected, Schema written) =>
        expected.Tag == written.Tag
        && (
            expected is not NamedSchema named
            || named.Name == written.Name
            || (reader.Aliases.TryGetValue(named.Name, out HashSet<string>? former) && former.Contains(written.Name))
        );

    private static bool IsPromoted(Schema.Type from, Schema.Type to) =>
        (from, to) switch
        {
            (Schema.Type.Int, Schema.Type.Long or Schema.Type.Float or Schema.Type.Double) => true,
            (Schema.Type.Long, Schema.Type.Float or Schema.Type.Double) => true,
            (Schema.Type.Float, Schema.Type.Double) => true,
            (Schema.Type.String, Schema.Type.Bytes) or (Schema.Type.Bytes, Schema.Type.String) => true,
            _ => false,
        };

    private static string NameOf(Schema schema) =>
        schema is NamedSchema named ? $"{Schema.GetTypeString(schema.Tag)} {named.Fullname}" : Schema.GetTypeString(schema.Tag);
}
