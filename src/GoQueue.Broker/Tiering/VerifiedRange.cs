using GoQueue.Core.Tiering;

namespace GoQueue.Broker.Tiering;

/// <summary>The result of downloading and checking one range.</summary>
/// <param name="Problem">Why the object cannot be read; null if it is intact.</param>
public sealed record VerifiedRange(TieredRange Range, string? Problem);
