namespace GoQueue.Core;

/// <summary>An internal invariant was violated. Never catch this exception to continue; it ends the loop that owns the resource.</summary>
public sealed class InvariantViolationException(string rule) : Exception("Invariant broken: " + rule);
