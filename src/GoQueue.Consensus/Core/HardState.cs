namespace GoQueue.Consensus.Core;

/// <summary>The term and vote, which a node must persist before it sends a message that depends on them.</summary>
/// <param name="Vote">The member that this node voted for in <paramref name="Term"/>; null if it has not voted.</param>
internal readonly record struct HardState(long Term, MemberId? Vote);
