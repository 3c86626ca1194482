using GoQueue.Core;

namespace GoQueue.Broker.Schemas;

/// <summary>A schema as a client sends it.</summary>
public sealed record SchemaDraft(SchemaType Type, string Text, IReadOnlyList<SchemaReference> References)
{
    /// <summary>Whether to normalize the schema, so that property order is ignored.</summary>
    public bool IsNormalized { get; init; }

    /// <summary>The id it has in another registry, for subjects in import mode; 0 for none.</summary>
    public int Id { get; init; }

    /// <summary>The version that the schema has in another registry, for import mode; 0 for none.</summary>
    public int Version { get; init; }
}
