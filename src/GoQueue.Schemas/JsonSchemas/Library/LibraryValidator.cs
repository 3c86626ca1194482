using System.Collections.Concurrent;
using System.Text.Json;

namespace GoQueue.Schemas.JsonSchemas.Library;

/// <summary>
/// Validates payloads with JsonSchema.Net. Used for the schemas that <see cref="JsonRuleCompiler"/> cannot compile exactly.
/// </summary>
internal sealed class LibraryValidator
{
    private readonly ConcurrentDictionary<SchemaNode, LibrarySchema> schemas = [];
    private readonly SchemaNode root;

    /// <exception cref="JsonException">A keyword has an invalid value.</exception>
    public LibraryValidator(JsonScope scope)
    {
        root = scope.Root.Node;

        // Subschemas are translated on first use, so compile with static targets now to report invalid keywords.
        JsonRuleCompiler.Compile(new JsonSubschema(root, null));
    }

    public bool Check(ref Utf8JsonReader reader, PayloadCheck check)
    {
        using JsonDocument payload = JsonDocument.ParseValue(ref reader);
        return new LibraryEvaluation(this, check).Run(root, payload.RootElement);
    }

    public LibrarySchema SchemaOf(SchemaNode node) => schemas.GetOrAdd(node, static key => new LibrarySchema(new JsonSubschema(key, null)));
}
