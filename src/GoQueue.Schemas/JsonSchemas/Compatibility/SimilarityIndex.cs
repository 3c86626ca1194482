using System.Runtime.InteropServices;
using System.Text;

namespace GoQueue.Schemas.JsonSchemas.Compatibility;

/// <summary>
/// Finds the subschemas that most likely correspond to a subschema of the other version, so that long lists need not be compared
/// pairwise. The result determines only which comparisons are tried first.
/// </summary>
internal sealed class SimilarityIndex
{
    private const int MaxProperties = 16;
    private const int MaxFeatureBytes = 512;

    /// <summary>Null for a feature that several different schemas have.</summary>
    private readonly Dictionary<string, JsonSubschema?> byFeature = [];
    private readonly CompatibilityFindings findings;

    public SimilarityIndex(IEnumerable<JsonSubschema> schemas, CompatibilityFindings findings)
    {
        this.findings = findings;
        foreach (JsonSubschema schema in schemas)
        {
            foreach (string feature in FeaturesOf(schema))
            {
                byFeature[feature] = byFeature.TryGetValue(feature, out JsonSubschema? other) && other != schema ? null : schema;
            }
        }
    }

    public IEnumerable<JsonSubschema> Find(JsonSubschema schema) =>
        FeaturesOf(schema).Select(feature => byFeature.GetValueOrDefault(feature)).OfType<JsonSubschema>().Distinct();

    private static IEnumerable<string> ListFeatures(JsonSubschema schema)
    {
        yield return TextOf(schema.Node);
        foreach (string keyword in (string[])["const", "enum", "title", "if", "required"])
        {
            if (schema.Node[keyword] is { } value)
            {
                yield return keyword + TextOf(value);
            }
        }

        foreach ((string name, JsonSubschema property) in schema.Map("properties").Take(MaxProperties))
        {
            yield return name + ((property.Node["const"] ?? property.Node["enum"]) is { } discriminator ? TextOf(discriminator) : "");
        }

        yield return "/" + schema.Node.Name;
    }

    private static string TextOf(SchemaNode node)
    {
        ReadOnlySpan<byte> text = JsonMarshal.GetRawUtf8Value(node.Value);
        return Encoding.UTF8.GetString(text[..Math.Min(text.Length, MaxFeatureBytes)]);
    }

    private IEnumerable<string> FeaturesOf(JsonSubschema schema) =>
        findings.Metered(schema.Target is { } target ? ListFeatures(target).Concat(ListFeatures(schema)) : ListFeatures(schema));
}
