using GoQueue.Core;
using Microsoft.Extensions.Logging;

namespace GoQueue.Broker;

/// <summary>Delayed messages and the files of long-pending state, ids 2070-2079.</summary>
internal static partial class Log
{
    [LoggerMessage(
        2070,
        LogLevel.Error,
        "A pending-state file of partition {Partition} is corrupt. The replica is rebuilt if other replicas have all data; otherwise "
            + "the messages in the file are not delivered"
    )]
    public static partial void PendingDamaged(ILogger logger, Exception failure, TopicPartition partition);

    [LoggerMessage(2071, LogLevel.Warning, "Delivering delayed messages of partition {Partition} failed: {Error}; retrying")]
    public static partial void DeliveryPostponed(ILogger logger, TopicPartition partition, Error error);

    [LoggerMessage(
        2072,
        LogLevel.Warning,
        "The clock jumped forward by {Jump}; delays and retention use the new time after it has been stable for {Confirmation}"
    )]
    public static partial void ClockJumped(ILogger logger, TimeSpan jump, TimeSpan confirmation);

    [LoggerMessage(
        2074,
        LogLevel.Warning,
        "The clock of this node is {Off} ahead of the majority of nodes (negative: behind); the node uses the "
            + "majority's time until it is corrected"
    )]
    public static partial void ClockIsWrong(ILogger logger, TimeSpan off);

    [LoggerMessage(
        2073,
        LogLevel.Error,
        "This node does not know the time zone of schedule {Schedule} in partition {Partition} and uses UTC instead; install the "
            + "package tzdata"
    )]
    public static partial void UnknownTimeZone(ILogger logger, TopicPartition partition, string schedule);
}
