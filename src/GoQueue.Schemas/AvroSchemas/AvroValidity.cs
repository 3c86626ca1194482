using System.Text.Json;
using Avro;

namespace GoQueue.Schemas.AvroSchemas;

/// <summary>Checks the requirements of the Avro specification that the parser library does not enforce.</summary>
internal sealed class AvroValidity
{
    private static readonly string[] Primitives = ["null", "boolean", "int", "long", "float", "double", "bytes", "string"];

    private readonly List<string> errors = [];
    private readonly HashSet<Field> usableDefaults = new(ReferenceEqualityComparer.Instance);

    public IReadOnlyList<string> Errors => errors;

    /// <summary>True if the field has a default that is a value of the field's type.</summary>
    public bool HasUsableDefault(Field field) => usableDefaults.Contains(field);

    /// <summary>Checks one document. <see cref="Errors"/> then lists the errors of that document only.</summary>
    public void Check(Schema schema, JsonElement json, int textLength)
    {
        errors.Clear();
        Visit(schema, json, PayloadCheck.Begin(textLength));
    }

    /// <summary>Like Avro's Java parser, allows letters outside ASCII.</summary>
    private static bool IsName(string name) =>
        name.Length > 0 && !char.IsDigit(name[0]) && name.All(static character => char.IsLetterOrDigit(character) || character == '_');

    private static bool IsValue(Schema schema, JsonElement value, PayloadCheck budget) =>
        budget.Step()
        && (schema, value.ValueKind) switch
        {
            (UnionSchema union, _) => union.Schemas.Any(branch => IsValue(branch, value, budget)),
            (RecordSchema record, JsonValueKind.Object) => IsRecord(record, value, budget),
            (ArraySchema array, JsonValueKind.Array) => value.EnumerateArray().All(item => IsValue(array.ItemSchema, item, budget)),
            (MapSchema map, JsonValueKind.Object) => value.EnumerateObject().All(entry => IsValue(map.ValueSchema, entry.Value, budget)),
            (_, JsonValueKind.String) => value.GetString() is { } text
                && budget.Spend(text.Length / PayloadCheck.BytesPerStep)
                && IsText(schema, text),
            ({ Tag: Schema.Type.Int }, JsonValueKind.Number) => value.TryGetInt32(out _),
            ({ Tag: Schema.Type.Long }, JsonValueKind.Number) => value.TryGetInt64(out _),
            ({ Tag: Schema.Type.Float or Schema.Type.Double }, JsonValueKind.Number) => true,
            ({ Tag: Schema.Type.Boolean }, JsonValueKind.True or JsonValueKind.False) => true,
            ({ Tag: Schema.Type.Null }, JsonValueKind.Null) => true,
            _ => false,
        };

    private static bool IsText(Schema schema, string text) =>
        schema switch
        {
            EnumSchema symbols => symbols.Contains(text),
            FixedSchema bytes => text.Length == bytes.Size && !text.AsSpan().ContainsAnyExceptInRange('\0', '\u00FF'),
            { Tag: Schema.Type.Bytes } => !text.AsSpan().ContainsAnyExceptInRange('\0', '\u00FF'),
            { Tag: Schema.Type.Float or Schema.Type.Double } => text is "NaN" or "Infinity" or "-Infinity",
            _ => schema.Tag == Schema.Type.String,
        };

    private static bool IsRecord(RecordSchema record, JsonElement value, PayloadCheck budget)
    {
        Dictionary<string, JsonElement> given = value
            .EnumerateObject()
            .ToDictionary(static entry => entry.Name, static entry => entry.Value);
        return budget.Spend(given.Count + record.Count)
            && record.Fields.TrueForAll(field =>
                given.TryGetValue(field.Name, out JsonElement member)
                    ? IsValue(field.Schema, member, budget)
                    : field.DefaultValue is not null
            );
    }

    /// <summary>Follows the JSON text, so that a named type is visited only where it is defined.</summary>
    private void Visit(Schema? schema, JsonElement json, PayloadCheck budget)
    {
        switch (schema)
        {
            case null:
                Require(isMet: false, $"the type '{json.GetProperty("type")}' is not defined");
                break;
            case UnionSchema union:
                JsonElement branches = json.ValueKind == JsonValueKind.Array ? json : json.GetProperty("type");
                foreach ((Schema branch, JsonElement text) in union.Schemas.Zip(branches.EnumerateArray()))
                {
                    Require(branch is not UnionSchema, "a union cannot directly contain another union");
                    Visit(branch, text, budget);
                }

                break;
            case ArraySchema array:
                Visit(array.ItemSchema, json.GetProperty("items"), budget);
                break;
            case MapSchema map:
                Visit(map.ValueSchema, json.GetProperty("values"), budget);
                break;
            case NamedSchema named
                when json.ValueKind == JsonValueKind.Object
                    && json.GetProperty("type").ToString() is "record" or "error" or "enum" or "fixed":
                VisitDefinition(named, json, budget);
                break;
            default:
                break;
        }
    }

    private void VisitDefinition(NamedSchema schema, JsonElement json, PayloadCheck budget)
    {
        Require(!Primitives.Contains(schema.Fullname), $"'{schema.Name}' is a primitive type and cannot be redefined");
        foreach (string symbol in (schema as EnumSchema)?.Symbols ?? [])
        {
            Require(IsName(symbol), $"'{symbol}' is not a valid symbol; use letters, digits and '_', and do not start with a digit");
        }

        if (schema is not RecordSchema record || !json.TryGetProperty("fields", out JsonElement fields))
        {
            return;
        }

        foreach ((Field field, JsonElement text) in record.Fields.Zip(fields.EnumerateArray()))
        {
            Visit(field.Schema, text.GetProperty("type"), budget);
            if (!text.TryGetProperty("default", out JsonElement value))
            {
                continue;
            }

            if (IsValue(field.Schema, value, budget))
            {
                usableDefaults.Add(field);
            }
            else if (errors.Count < CompatibilityFindings.MaxCount)
            {
                string type = field.Schema is UnionSchema union
                    ? string.Join(" or ", union.Schemas.Select(static branch => branch.Name))
                    : field.Schema.Name;
                errors.Add(
                    CompatibilityFindings.Shorten(
                        $"{record.Name}.{field.Name}: the default {value.GetRawText()} is not a value of type {type}"
                    )
                );
            }
        }
    }

    private void Require(bool isMet, string error)
    {
        if (!isMet && errors.Count < CompatibilityFindings.MaxCount)
        {
            errors.Add(error);
        }
    }
}
