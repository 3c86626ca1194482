namespace GoQueue.Cli.Explain;

/// <summary>The state of a message in the log or in one consumer group.</summary>
/// <param name="State">A short label.</param>
/// <param name="Why">The evidence for the state.</param>
internal sealed record Finding(string State, string Why);
