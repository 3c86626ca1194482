using GoQueue.Core;

namespace GoQueue.Broker.Operations;

/// <summary>The readable range of a partition, <c>[LogStart, HighWatermark)</c>.</summary>
public readonly record struct PartitionOffsets(Offset LogStart, Offset HighWatermark)
{
    /// <summary>
    /// Where readers of committed messages have to stop: the first message of the earliest open transaction, else the high watermark.
    /// </summary>
    public Offset LastStable { get; init; } = HighWatermark;

    /// <summary>The leader epoch of the record before <see cref="LastStable"/>; None if unknown.</summary>
    public LeaderEpoch LastEpoch { get; init; } = LeaderEpoch.None;
}
