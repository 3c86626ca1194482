namespace GoQueue.Broker.Groups;

/// <param name="SinceLastPoll">Zero while a poll is waiting. Null if the node that received the polls did not respond.</param>
/// <param name="IsActive">Whether the consumer polled, settled a message or extended a lease in the last minute.</param>
/// <param name="AckRate">Messages per second over the last minute.</param>
public sealed record ConsumerStatistics(
    string Name,
    TimeSpan? SinceLastPoll,
    bool IsActive,
    int InFlight,
    double AckRate,
    double FailureRate
);
