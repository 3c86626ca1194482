using GoQueue.Core;

namespace GoQueue.Replication;

/// <summary>A follower's catch-up progress, for display.</summary>
/// <param name="End">The follower's durable end offset; None before its first fetch.</param>
/// <param name="FirstEnd">The offset of its first fetch in this leader epoch, or None.</param>
/// <param name="Since">The time since that first fetch.</param>
public readonly record struct CatchUpPosition(Offset End, Offset FirstEnd, TimeSpan Since);
