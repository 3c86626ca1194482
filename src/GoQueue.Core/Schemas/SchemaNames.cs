namespace GoQueue.Core;

/// <summary>The names that schema registry clients use for schema types and compatibility levels.</summary>
public static class SchemaNames
{
    private static readonly (CompatibilityLevel Level, string Name)[] Levels =
    [
        (CompatibilityLevel.None, "NONE"),
        (CompatibilityLevel.Backward, "BACKWARD"),
        (CompatibilityLevel.BackwardTransitive, "BACKWARD_TRANSITIVE"),
        (CompatibilityLevel.Forward, "FORWARD"),
        (CompatibilityLevel.ForwardTransitive, "FORWARD_TRANSITIVE"),
        (CompatibilityLevel.Full, "FULL"),
        (CompatibilityLevel.FullTransitive, "FULL_TRANSITIVE"),
    ];

    /// <summary>The names of all levels, for error messages.</summary>
    public static string AllLevels { get; } = string.Join(", ", Levels.Select(static level => level.Name));

    public static string Of(SchemaType type) => type.ToString().ToUpperInvariant();

    public static string Of(CompatibilityLevel level) => Array.Find(Levels, known => known.Level == level).Name;

    /// <summary>Parses a schema type, or returns null for an unknown name.</summary>
    public static SchemaType? ParseType(string name) =>
        name.ToUpperInvariant() switch
        {
            "AVRO" => SchemaType.Avro,
            "JSON" => SchemaType.Json,
            "PROTOBUF" => SchemaType.Protobuf,
            _ => null,
        };

    /// <summary>Parses a compatibility level, or returns null for an unknown name.</summary>
    public static CompatibilityLevel? ParseLevel(string name) =>
        Array.Find(Levels, known => known.Name.Equals(name, StringComparison.OrdinalIgnoreCase)) is { Name: not null } found
            ? found.Level
            : null;
}
