using GoQueue.Core;
using GoQueue.Core.Records;

namespace GoQueue.Broker.Groups;

/// <summary>What waits of each priority in one partition for one group.</summary>
/// <param name="Group">Null where no group reads: then everything waits.</param>
/// <param name="Lanes">The most urgent first; empty when the leader does not answer.</param>
/// <param name="Error">Why it does not.</param>
public sealed record LaneStatistics(string Topic, PartitionIndex Partition, string? Group, IReadOnlyList<LaneFigures> Lanes, Error Error);

/// <param name="Ready">Messages that are neither done nor leased; near instead of exact in old parts of a log with many changes of priority.</param>
/// <param name="InFlight">Messages that are leased.</param>
/// <param name="DeliveredPerSecond">Over the last ten seconds or so.</param>
public readonly record struct LaneFigures(PriorityLane Lane, long Ready, int InFlight, double DeliveredPerSecond);
