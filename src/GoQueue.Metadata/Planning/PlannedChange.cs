namespace GoQueue.Metadata.Planning;

/// <summary>A human-readable description of one change that an operation would make.</summary>
/// <param name="What">The name of the changed item; unique within a plan.</param>
/// <param name="From">The current value; null if the item does not exist.</param>
/// <param name="To">The new value; null if the item would be removed.</param>
public readonly record struct PlannedChange(string What, string? From, string? To);
