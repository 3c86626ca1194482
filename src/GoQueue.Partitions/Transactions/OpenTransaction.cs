using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Partitions.MessageIds;

namespace GoQueue.Partitions.Transactions;

/// <summary>A transaction with no marker in this partition yet. Immutable, except that its collections may be appended to.</summary>
/// <param name="First">The offset of its first message. None while it has only state records, which do not block consumers.</param>
/// <param name="Records">What is applied when it is committed, in the order of the log.</param>
public readonly record struct OpenTransaction(ProducerId Producer, short Epoch, Offset First, IReadOnlyList<EnlistedRecord> Records)
{
    /// <summary>The sorted, merged ranges of its messages. Ranges beyond the tracking limit are omitted.</summary>
    public IReadOnlyList<OffsetRange> Messages { get; init; } = [];

    /// <summary>The first message of each id that it has written here; null without one.</summary>
    public IReadOnlyDictionary<IdHash, KnownMessage>? Ids { get; init; }
}
