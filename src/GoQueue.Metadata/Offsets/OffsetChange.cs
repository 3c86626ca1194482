using GoQueue.Core;
using GoQueue.Metadata.Transactions;

namespace GoQueue.Metadata.Offsets;

/// <summary>An atomic change to the stored offsets of one group.</summary>
public sealed record OffsetChange(OffsetChangeKind Kind, GroupId Group, IReadOnlyList<StoredOffset> Offsets)
{
    /// <summary>The number of the committing member; 0 for a client outside the group.</summary>
    public int Member { get; init; }

    /// <summary>The generation or member epoch that the member sent.</summary>
    public int Generation { get; init; }

    /// <summary>If set, the offsets take effect when this transaction commits.</summary>
    public TransactionId Transaction { get; init; } = TransactionId.None;

    /// <summary>
    /// The latest commit that the proposer had seen. The change neither rewinds nor deletes a later commit, so a proposal that was delayed
    /// on one node cannot undo the progress that the client has since made through another node.
    /// </summary>
    public long SeenSequence { get; init; } = long.MaxValue;

    /// <summary>An upper bound of the encoded size.</summary>
    public long Bytes => StoredOffset.FixedBytes + Offsets.Sum(static offset => (long)offset.Bytes);
}

/// <summary>The numbers are part of the stored format.</summary>
public enum OffsetChangeKind
{
    /// <summary>Stores the offsets if the committer's membership and transaction are current.</summary>
    Commit = 0,

    /// <summary>Stores the offsets regardless of the group's members.</summary>
    Reset = 1,

    /// <summary>Removes the committed and pending offsets of the listed partitions.</summary>
    Delete = 2,
}
