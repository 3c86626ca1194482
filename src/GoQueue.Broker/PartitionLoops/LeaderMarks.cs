using GoQueue.Core;

namespace GoQueue.Broker.PartitionLoops;

/// <summary>The offsets that a leader includes in every replica fetch response.</summary>
/// <param name="FirstKept">The first offset that the leader still stores.</param>
/// <param name="PromisedStart">The leader's promised start, which followers must adopt.</param>
/// <param name="LogStart">The log start offset.</param>
internal readonly record struct LeaderMarks(Offset HighWatermark, Offset FirstKept, Offset PromisedStart, Offset LogStart)
{
    /// <summary>The initial value, before any response is sent.</summary>
    public static readonly LeaderMarks None = new(Offset.None, Offset.None, Offset.None, Offset.None);

    /// <summary>Returns whether these offsets have advanced beyond <paramref name="told"/>.</summary>
    public bool IsAheadOf(in LeaderMarks told) => HighWatermark > told.HighWatermark || StartIsAheadOf(told);

    public bool StartIsAheadOf(in LeaderMarks told) => PromisedStart > told.PromisedStart || LogStart > told.LogStart;
}
