using GoQueue.Core;

namespace GoQueue.Replication;

/// <summary>A follower's fetch position, which also proves what the follower stores.</summary>
/// <param name="LeaderEpoch">The leader epoch that the follower is in.</param>
/// <param name="FetchOffset">
/// The next record it wants. Everything below it is durable at the follower, so it counts towards the high watermark.
/// </param>
/// <param name="LastEpoch">Epoch of the record before <paramref name="FetchOffset"/> (E6); none for an empty log.</param>
/// <param name="PromisedStart">
/// The lowest log start that the follower would report as leader, already persisted (ADR 0017). Never above <paramref name="FetchOffset"/>.
/// </param>
/// <param name="Round">A correlation number that the leader echoes. Responses for other rounds are ignored.</param>
public readonly record struct FetchPosition(
    LeaderEpoch LeaderEpoch,
    Offset FetchOffset,
    LeaderEpoch LastEpoch,
    Offset PromisedStart,
    int Round
)
{
    /// <summary>Whether the follower cannot append because its disk is full. It keeps fetching to detect when space is available.</summary>
    public bool IsStuck { get; init; }

    /// <summary>
    /// Whether the follower's log is corrupt and must not be relied on. The leader responds with <see cref="ErrorCode.CorruptLog"/> and
    /// does not propose the follower for the ISR until it fetches without this flag.
    /// </summary>
    public bool IsDamaged { get; init; }
}

/// <summary>The leader's decision on a follower's fetch.</summary>
/// <param name="Error">
/// If None, the leader sends <paramref name="Diverging"/> if it is defined, and otherwise data from the fetch offset.
/// </param>
/// <param name="Diverging">
/// Set if the follower's log diverges (E6): the leader's largest epoch not above the follower's last, and that epoch's end offset.
/// </param>
/// <param name="HasMovedHighWatermark">
/// Whether the fetch advanced the high watermark or the log start, so that listeners must be notified.
/// </param>
public readonly record struct FetchVerdict(ErrorCode Error, EpochEnd Diverging, bool HasMovedHighWatermark)
{
    public bool IsServed => Error == ErrorCode.None && Diverging.IsUndefined;

    internal static FetchVerdict Refused(ErrorCode error) => new(error, EpochEnd.Undefined, false);

    internal static FetchVerdict Diverges(EpochEnd end) => new(ErrorCode.None, end, false);

    internal static FetchVerdict Served(bool hasMoved) => new(ErrorCode.None, EpochEnd.Undefined, hasMoved);
}

/// <summary>The leader's fetch response for one partition, without the data.</summary>
/// <param name="LeaderLogStart">The first offset that the leader stores. A follower whose log ends earlier restarts there.</param>
public readonly record struct PartitionFetchResponse(
    LeaderEpoch LeaderEpoch,
    int Round,
    ErrorCode Error,
    EpochEnd Diverging,
    Offset HighWatermark,
    Offset LeaderLogStart
)
{
    /// <summary>The start that the leader itself promises; the follower is to promise it too (ADR 0017).</summary>
    public Offset PromisedStart { get; init; }

    /// <summary>
    /// The log start offset that the leader reports to clients, or its last known value until a new leader has established it.
    /// </summary>
    public Offset LogStart { get; init; }

    /// <summary>
    /// Set instead of data when the follower lags far. The follower then copies the whole sealed segment at its fetch offset (ADR 0014).
    /// </summary>
    public bool OffersSegment { get; init; }

    /// <summary>
    /// Set if the data may lack released records. The follower then needs a snapshot from this offset on (ADR 0101).
    /// Requires format level 6.
    /// </summary>
    public Offset ReplayStart { get; init; }
}

/// <summary>A follower's next action after a fetch response.</summary>
public enum FollowerMove
{
    /// <summary>Discard the response and its data, because its leader epoch or position is stale.</summary>
    Ignore = 0,

    /// <summary>Append the data, if any, flush it, and fetch again.</summary>
    Append,

    /// <summary>
    /// Truncate at <see cref="FollowerStep.TruncateTo"/> and fetch again. The next response may report further divergence (E4).
    /// </summary>
    Truncate,

    /// <summary>The leader has deleted the next offset; restart at the leader's log start.</summary>
    CatchUp,

    /// <summary>Copy the leader's whole sealed segment at this offset, then fetch again.</summary>
    Ship,

    /// <summary>Retry after a backoff. The leader does not know this epoch yet, or returned a temporary error.</summary>
    Retry,
}

/// <summary>The effect of a fetch response on a follower.</summary>
/// <param name="TruncateTo">First offset to drop.</param>
/// <param name="IsBelowHighWatermark">
/// Whether the truncation removes committed records, which only an unclean election can cause. The caller raises an alert and keeps a copy
/// (docs/internals/rules.md, storage rule 5).
/// </param>
public readonly record struct FollowerStep(FollowerMove Move, Offset TruncateTo, bool IsBelowHighWatermark)
{
    internal static FollowerStep Of(FollowerMove move) => new(move, Offset.None, false);
}
