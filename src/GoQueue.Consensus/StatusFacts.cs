using GoQueue.Consensus.Core;
using GoQueue.Consensus.State;
using GoQueue.Core;
using GoQueue.Metadata.Quorum;

namespace GoQueue.Consensus;

/// <summary>A member as the loop saw it; times are on the loop's clock.</summary>
internal sealed record MemberFacts(QuorumMember Member, QuorumRole Role, long? Match, TimeSpan? LastContact, bool IsCaughtUp);

/// <summary>The quorum as the loop saw it at the end of a turn. Immutable.</summary>
internal sealed record StatusFacts
{
    public static readonly StatusFacts None = new() { Configuration = null, Members = [] };

    public long Sequence { get; init; }

    public MemberId? Leader { get; init; }

    /// <summary>True if this node is the leader and knows everything committed before its term.</summary>
    public bool MayAct { get; init; }

    public TimeSpan LeaseUntil { get; init; }

    public long Term { get; init; }

    public long Commit { get; init; }

    public long Applied { get; init; }

    /// <summary>The term and index of the last log entry.</summary>
    public (long Term, long Index) LastEntry { get; init; }

    /// <inheritdoc cref="ReplicatedState.Gaps"/>
    public IReadOnlyList<TermGap> Gaps { get; init; } = [];

    public required RaftConfiguration? Configuration { get; init; }

    public required IReadOnlyList<MemberFacts> Members { get; init; }

    /// <summary>Returns an error if this node is the leader, whose configuration is current, and the caller is not in it.</summary>
    public Error? CheckMember(MemberId caller) =>
        MayAct && !Configuration!.IsMember(caller)
            ? new Error(ErrorCode.MetadataUnavailable, $"node {caller.Node} is not a member of the cluster")
            : null;
}
