using GoQueue.Core;

namespace GoQueue.Broker.Schemas;

/// <summary>A schema as a client sends it.</summary>
public sealed record SchemaDraft(SchemaType Type, string Text, IReadOnlyList<SchemaReference> References)
{
    /// <summary>The order of properties does not make another schema.</summary>
    public bool IsNormalized { get; init; }

    /// <summary>The id it has in another registry, for subjects in import mode; 0 for none.</summary>
    public int Id { get; init; }

    /// <summary>The same of its version.</summary>
    public int Version { get; init; }
}
