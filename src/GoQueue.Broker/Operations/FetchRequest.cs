using GoQueue.Core;

namespace GoQueue.Broker.Operations;

/// <summary>Read one partition from an offset on, below the high watermark.</summary>
/// <param name="MaxBytes">The response size limit. The first batch is returned whole even if it is larger.</param>
/// <param name="MaxWait">The long-poll time; zero returns immediately.</param>
public readonly record struct FetchRequest(TopicPartition Partition, Offset From, int MaxBytes, TimeSpan MaxWait)
{
    /// <summary>
    /// Whether a nearby (same-rack) follower may serve the read. A follower lags by about one fetch and returns only committed data.
    /// Offsets that it does not have yet fail with OffsetNotAvailable.
    /// </summary>
    public bool MayReadFromFollower { get; init; }

    /// <summary>
    /// Whether to include open and aborted transactions. Otherwise the read stops at the last stable offset and aborted batches are
    /// returned empty (docs/internals/rules.md RC1, RC3).
    /// </summary>
    public bool MayReadUncommitted { get; init; }

    /// <summary>
    /// Whether a read of committed messages returns aborted batches unchanged, for a reader that filters them with
    /// <see cref="FetchResult.Aborted"/>. Applies only to local reads.
    /// </summary>
    public bool ListsAborted { get; init; }

    /// <summary>Shortens the wait for the object store; null uses the node's timeout. Applies only to local reads.</summary>
    internal TimeSpan? StoreTimeout { get; init; }

    /// <summary>
    /// The leader epoch known to the reader (docs/internals/rules.md E7); null skips the check. Errors: FencedLeaderEpoch,
    /// UnknownLeaderEpoch.
    /// </summary>
    public LeaderEpoch? KnownEpoch { get; init; }

    /// <summary>
    /// The leader epoch that the reader saw for the record before <see cref="From"/> (E7); null skips the check. Errors: LogTruncated (the
    /// result has the divergence offset), UnknownLeaderEpoch.
    /// </summary>
    public LeaderEpoch? LastEpoch { get; init; }
}
