using GoQueue.Core;
using GoQueue.Metadata.Offsets;

namespace GoQueue.Broker.Positions;

/// <summary>
/// Committed offsets with Kafka's semantics: the last commit wins, any value is accepted, and nothing is written to the partition
/// (docs/adr/0059). Any node serves these requests.
/// </summary>
public interface IOffsetRequests
{
    /// <summary>Waits until the local image has every group and offset committed before the call. Errors: MetadataUnavailable.</summary>
    ValueTask<Error?> CatchUpAsync(CancellationToken cancellationToken);

    /// <summary>
    /// Commits offsets, and creates the group for a client outside any generation. Returns None on success. Errors: UnknownGroup,
    /// UnknownMember, FencedMember (wrong generation), DuplicateInstance (replaced static member), PreconditionFailed (the group awaits its
    /// assignment), MessageTooLarge, QuotaExceeded, and those of the transaction.
    /// </summary>
    ValueTask<Error> CommitAsync(OffsetCommit commit, CancellationToken cancellationToken);

    /// <summary>
    /// Returns offsets that include every commit acknowledged before the call. An offset that points to state records is moved past them.
    /// Errors: UnknownGroup, MetadataUnavailable.
    /// </summary>
    /// <param name="partitions">Null selects the partitions in which the group has an offset.</param>
    ValueTask<Result<IReadOnlyList<FetchedOffset>>> FetchAsync(
        string group,
        IReadOnlyList<TopicPartition>? partitions,
        CancellationToken cancellationToken
    );

    /// <summary>
    /// Deletes offsets, except in topics that a member subscribes to, and returns those topics. Errors: UnknownGroup, GroupNotEmpty (the
    /// members are not consumers).
    /// </summary>
    ValueTask<Result<IReadOnlySet<TopicId>>> DeleteAsync(
        string group,
        IReadOnlyList<TopicPartition> partitions,
        CancellationToken cancellationToken
    );
}

/// <param name="Committed">Its offset is None if the group has not committed one.</param>
/// <param name="IsPending">Whether an open transaction may change the offset.</param>
public readonly record struct FetchedOffset(StoredOffset Committed, bool IsPending)
{
    /// <summary>Whether the partition is unavailable and may hold an offset of the group. The offset is then None.</summary>
    public bool IsUnknown { get; private init; }

    internal static FetchedOffset Unknown(TopicPartition partition) =>
        new(new StoredOffset(partition, Offset.None), false) { IsUnknown = true };
}
