namespace GoQueue.Client;

/// <summary>A declared group. Only <see cref="Settings"/> can change after the group is created.</summary>
/// <param name="Name">The group name.</param>
public sealed record ConsumerGroupDefinition(string Name)
{
    /// <summary>Must match an existing group. Null accepts any type, and creates a shared group.</summary>
    public ConsumerGroupType? Type { get; init; }

    /// <summary>The start position of a new group: earliest (the default), latest or a time.</summary>
    public StartPosition Start { get; init; }

    /// <summary>Whether the group preserves the order of each key. Must match an existing group; null creates an unordered group.</summary>
    public bool? KeepKeyOrder { get; init; }

    /// <summary>The assignment strategy of an exclusive group. Must match an existing group; null creates a sticky group.</summary>
    public PartitionAssignor? Assignor { get; init; }

    /// <summary>The topics and delivery settings.</summary>
    public ConsumerGroupSettings Settings { get; init; } = new();

    /// <summary>
    /// Whether the declaration keeps the settings that it omits, such as an operator's rate limit. A setting that the previous merge has
    /// named is still reset. Default false, which replaces all settings.
    /// </summary>
    public bool Merge { get; init; }
}
