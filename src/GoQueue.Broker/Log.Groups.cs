using GoQueue.Core;
using Microsoft.Extensions.Logging;

namespace GoQueue.Broker;

/// <summary>Consumer groups, ids 2080-2099.</summary>
internal static partial class Log
{
    [LoggerMessage(2080, LogLevel.Information, "Group {Group} is at epoch {Epoch} with {Members} members: {Reason}")]
    public static partial void GroupRebalanced(ILogger logger, string group, int epoch, int members, string reason);

    [LoggerMessage(2081, LogLevel.Warning, "Changes to group {Group}, and possibly other groups, were not committed; retrying: {Error}")]
    public static partial void RebalanceFailed(ILogger logger, string group, Error error);

    [LoggerMessage(2082, LogLevel.Error, "The group coordinator failed and is restarting")]
    public static partial void CoordinatingFailed(ILogger logger, Exception failure);

    [LoggerMessage(2083, LogLevel.Information, "Deleting group {Group} and its committed offsets: it was unused for {Retention}")]
    public static partial void IdleGroupDeleted(ILogger logger, string group, TimeSpan retention);

    [LoggerMessage(
        2084,
        LogLevel.Warning,
        "Dead-letter topic {Letters} rejected messages of group {Group} from {Topic}/{Partition}; the broker keeps the messages and "
            + "retries: {Error}"
    )]
    public static partial void LettersRefused(
        ILogger logger,
        string letters,
        string group,
        string topic,
        PartitionIndex partition,
        Error error
    );

    [LoggerMessage(
        2090,
        LogLevel.Warning,
        "Retention deleted {Messages} messages of {Topic}/{Partition} that group {Group} had not processed; to keep such messages, set "
            + "keepUnsettled on the topic"
    )]
    public static partial void UnsettledMessagesDeleted(
        ILogger logger,
        long messages,
        string topic,
        PartitionIndex partition,
        string group
    );

    [LoggerMessage(
        2095,
        LogLevel.Warning,
        "A unique job of {Topic}/{Partition} is a duplicate only because the idle group {Group} has not processed the previous run; start "
            + "its consumers, make it an observer or delete it"
    )]
    public static partial void IdleGroupCausesDuplicates(ILogger logger, string topic, PartitionIndex partition, string group);
}
