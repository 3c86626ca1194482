using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Json.Schema;

namespace GoQueue.Schemas.JsonSchemas;

/// <summary>Validates schemas against the official meta-schemas, which are embedded in JsonSchema.Net.</summary>
internal static class JsonDialects
{
    private static readonly Dictionary<string, JsonElement> MetaSchemasByUri = (
        (JsonSchema[])
            [
                MetaSchemas.Draft6,
                MetaSchemas.Draft7,
                MetaSchemas.Draft201909,
                MetaSchemas.Core201909,
                MetaSchemas.Applicator201909,
                MetaSchemas.Validation201909,
                MetaSchemas.Metadata201909,
                MetaSchemas.Format201909,
                MetaSchemas.Content201909,
                MetaSchemas.Draft202012,
                MetaSchemas.Core202012,
                MetaSchemas.Applicator202012,
                MetaSchemas.Unevaluated202012,
                MetaSchemas.Validation202012,
                MetaSchemas.Metadata202012,
                MetaSchemas.FormatAnnotation202012,
                MetaSchemas.Content202012,
                MetaSchemas.FormatAssertion202012,
            ]
    ).ToDictionary(static schema => schema.BaseUri.GetLeftPart(UriPartial.Path), static schema => schema.Root.Source);

    /// <summary>The library has no meta-schema for draft 4. For such schemas, only the compiler checks the keywords.</summary>
    private static readonly (string Name, Lazy<JsonRule> Rule)[] Dialects =
    [
        ("2020-12", Compile(MetaSchemas.Draft202012)),
        ("2019-09", Compile(MetaSchemas.Draft201909)),
        ("draft-07", Compile(MetaSchemas.Draft7)),
        ("draft-06", Compile(MetaSchemas.Draft6)),
    ];

    public static JsonElement? FindMetaSchema(string uri) => MetaSchemasByUri.TryGetValue(uri, out JsonElement schema) ? schema : null;

    /// <summary>Returns the location and the cause of each violation of the schema's dialect.</summary>
    public static List<string> FindErrors(JsonElement schema)
    {
        List<string> errors = [];
        string dialect =
            schema.ValueKind == JsonValueKind.Object
            && schema.TryGetProperty("$schema", out JsonElement named)
            && named.ValueKind == JsonValueKind.String
                ? named.GetString()!
                : "draft-07";
        JsonRule? rule = Array.Find(Dialects, known => dialect.Contains(known.Name)).Rule?.Value;

        // Validation stops at the first error. Removing the invalid keyword reveals the next one.
        for (string? text = schema.GetRawText(); rule is not null && text is not null && errors.Count < CompatibilityFindings.MaxCount; )
        {
            Utf8JsonReader reader = new(Encoding.UTF8.GetBytes(text));
            reader.Read();
            PayloadCheck check = PayloadCheck.Begin(4 * text.Length);
            check.ExplainsAlternatives = true;
            if (rule.Check(ref reader, check))
            {
                break;
            }

            errors.Add($"{check.Path}: {check.Reason}");
            text = check.IsAborted ? null : RemoveLastProperty(text, check.PathSegments);
        }

        return errors;
    }

    private static Lazy<JsonRule> Compile(JsonSchema meta) => new(() => JsonRuleCompiler.Compile(new JsonScope(meta.Root.Source, []).Root));

    private static string? RemoveLastProperty(string json, IEnumerable<string> path)
    {
        JsonNode root = JsonNode.Parse(json)!;
        JsonNode? node = root;
        (JsonObject Owner, string Name)? last = null;
        foreach (string segment in path)
        {
            last = node is JsonObject owner ? (owner, segment) : last;
            node = node is JsonArray items ? items[int.Parse(segment)] : node?[segment];
        }

        return last?.Owner.Remove(last.Value.Name) == true ? JsonText.Write(writer => root.WriteTo(writer)) : null;
    }
}
