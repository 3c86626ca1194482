using GoQueue.Core;

namespace GoQueue.Broker.Tiering;

/// <summary>The tiering progress of one partition, as its leader sees it.</summary>
/// <param name="LocalStart">The first offset on the leader's disk.</param>
/// <param name="TieredEnd">The offset after the last uploaded range; 0 before the first upload.</param>
/// <param name="TieredBytes">The size of the retained ranges. A new leader reports 0 until its first maintenance pass.</param>
/// <param name="PendingBytes">An estimate of the bytes that are not uploaded yet.</param>
/// <param name="Lag">About how long the oldest of those bytes has waited under this leader.</param>
/// <param name="Failure">Why the last upload failed; null after a success.</param>
public sealed record PartitionTierStatus(
    Offset LogStart,
    Offset LocalStart,
    Offset TieredEnd,
    Offset LogEnd,
    long TieredBytes,
    long LocalBytes,
    long PendingBytes,
    TimeSpan Lag,
    string? Failure
);
