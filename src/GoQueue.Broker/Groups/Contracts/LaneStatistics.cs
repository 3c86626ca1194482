using GoQueue.Core;
using GoQueue.Core.Records;

namespace GoQueue.Broker.Groups;

/// <summary>One group's backlog per priority in one partition.</summary>
/// <param name="Group">Null if no group reads the partition; all messages then count as backlog.</param>
/// <param name="Lanes">Highest priority first; empty if the leader did not respond.</param>
/// <param name="Error">The error, if the query failed.</param>
public sealed record LaneStatistics(string Topic, PartitionIndex Partition, string? Group, IReadOnlyList<LaneStats> Lanes, Error Error);

/// <param name="Ready">Messages that are neither settled nor leased. Approximate for old parts of a log with many priority changes.</param>
/// <param name="InFlight">Messages that are leased.</param>
/// <param name="DeliveredPerSecond">Over the last ten seconds or so.</param>
public readonly record struct LaneStats(PriorityLane Lane, long Ready, int InFlight, double DeliveredPerSecond);
