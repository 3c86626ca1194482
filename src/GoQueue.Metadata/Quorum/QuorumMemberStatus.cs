namespace GoQueue.Metadata.Quorum;

/// <summary>A member's status as seen by the queried node. Only the leader knows the progress of other members.</summary>
/// <param name="MatchIndex">The highest index that is durable on the member; null if unknown.</param>
/// <param name="SinceLastContact">
/// The time since the leader's last contact with the member; null if unknown, and zero for the leader itself.
/// </param>
/// <param name="IsCaughtUp">True if the member is responsive and its lag is small enough for promotion.</param>
public sealed record QuorumMemberStatus(
    QuorumMember Member,
    QuorumRole Role,
    long? MatchIndex,
    TimeSpan? SinceLastContact,
    bool IsCaughtUp
);
