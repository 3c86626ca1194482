using GoQueue.Core;

namespace GoQueue.Broker.Tracing;

/// <summary>The reset that moved a group past a message which it had not done.</summary>
/// <param name="By">A user, or an address; null when that is not known.</param>
public sealed record SkippingReset(string Group, string? By, UnixMillis Time);
