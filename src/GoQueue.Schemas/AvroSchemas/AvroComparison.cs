using Avro;

namespace GoQueue.Schemas.AvroSchemas;

/// <summary>Whether one Avro schema resolves data of another, by the rules of the specification's section on schema resolution.</summary>
internal sealed class AvroComparison
{
    private readonly AvroDocument reader;
    private readonly Findings findings;

    private AvroComparison(AvroDocument reader, Findings findings)
    {
        this.reader = reader;
        this.findings = findings;
    }

    public static IReadOnlyList<string> Compare(AvroDocument reader, AvroDocument writer) =>
        Findings.Of(findings => new AvroComparison(reader, findings).Read(reader.Root, writer.Root, "/"));

    private IReadOnlyList<string> Read(Schema expected, Schema written, string path)
    {
        if (!findings.Step())
        {
            return [];
        }

        if (written is UnionSchema any)
        {
            return [.. any.Schemas.SelectMany(branch => Read(expected, branch, path))];
        }

        if (expected is UnionSchema either)
        {
            IReadOnlyList<string>[] branches = [.. either.Schemas.Select(branch => Read(branch, written, path))];
            int like = Enumerable.Range(0, branches.Length).FirstOrDefault(i => IsLike(either[i], written), -1);
            return branches.Any(static branch => branch.Count == 0) ? []
                : like >= 0 ? branches[like]
                : [$"{path}: the writer may write {NameOf(written)}, which matches none of {string.Join(", ", either.Schemas.Select(NameOf))}"];
        }

        return IsPromoted(written.Tag, expected.Tag) ? []
            : !IsLike(expected, written) ? [$"{path}: the writer may write {NameOf(written)}, but the reader expects {NameOf(expected)}"]
            : (expected, written) switch
            {
                (RecordSchema record, RecordSchema from) => findings.Pair($"{record.Fullname} {from.Fullname}", () => ReadRecord(record, from, path)),
                (EnumSchema symbols, EnumSchema from) => ReadEnum(symbols, from, path),
                (FixedSchema bytes, FixedSchema from) when bytes.Size != from.Size => [$"{path}: the writer may write {from.Size} bytes, but the reader expects {bytes.Size}"],
                (ArraySchema array, ArraySchema from) => Read(array.ItemSchema, from.ItemSchema, path + "items/"),
                (MapSchema map, MapSchema from) => Read(map.ValueSchema, from.ValueSchema, path + "values/"),
                _ => [],
            };
    }

    private IReadOnlyList<string> ReadRecord(RecordSchema expected, RecordSchema written, string path) => [.. expected.Fields.SelectMany(field =>
    {
        Field? from = written.Fields.Find(other => other.Name == field.Name) ?? written.Fields.Find(other => field.Aliases?.Contains(other.Name) == true);
        return from is not null ? Read(field.Schema, from.Schema, $"{path}{field.Name}/")
            : field.DefaultValue is not null ? []
            : [$"{path}{field.Name}: the field may be missing, and has no default"];
    })];

    private static IReadOnlyList<string> ReadEnum(EnumSchema expected, EnumSchema written, string path)
    {
        string[] unknown = [.. written.Symbols.Except(expected.Symbols)];
        return unknown.Length == 0 || expected.Default is not null ? [] : [$"{path}: the writer may write the symbols {string.Join(", ", unknown)}, which the reader does not know, and the enum has no default"];
    }

    /// <summary>Of the same kind and, where there are names, of the same name without its namespace or a former one.</summary>
    private bool IsLike(Schema expected, Schema written) => expected.Tag == written.Tag
        && (expected is not NamedSchema named || named.Name == written.Name || (reader.Aliases.TryGetValue(named.Name, out IReadOnlyList<string>? former) && former.Contains(written.Name)));

    private static bool IsPromoted(Schema.Type from, Schema.Type to) => (from, to) switch
    {
        (Schema.Type.Int, Schema.Type.Long or Schema.Type.Float or Schema.Type.Double) => true,
        (Schema.Type.Long, Schema.Type.Float or Schema.Type.Double) => true,
        (Schema.Type.Float, Schema.Type.Double) => true,
        (Schema.Type.String, Schema.Type.Bytes) or (Schema.Type.Bytes, Schema.Type.String) => true,
        _ => false,
    };

    private static string NameOf(Schema schema) => schema is NamedSchema named ? $"{Schema.GetTypeString(schema.Tag)} {named.Fullname}" : Schema.GetTypeString(schema.Tag);
}
