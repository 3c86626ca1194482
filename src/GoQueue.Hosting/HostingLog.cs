using GoQueue.Client;
using Microsoft.Extensions.Logging;

namespace GoQueue.Hosting;

/// <summary>The log events of this library.</summary>
internal sealed partial class HostingLog(ILoggerFactory factory)
{
    private static readonly Func<ILogger, string, int, long, string, IDisposable?> MessageScope = LoggerMessage.DefineScope<
        string,
        int,
        long,
        string
    >("{Topic}/{Partition} offset {Offset}, group {Group}");

    private readonly ILogger logger = factory.CreateLogger("GoQueue.Hosting");

    public IDisposable? BeginScope(GroupMessage message, string group) =>
        MessageScope(logger, message.Topic, message.Partition, message.Offset, group);

    [LoggerMessage(EventId = 20101, Message = "GoQueue is not ready: {Problem}")]
    public partial void NotReady(LogLevel level, string problem);

    [LoggerMessage(20102, LogLevel.Warning, "The application is starting without GoQueue; handlers start when the broker is available")]
    public partial void StartingWithoutBroker();

    [LoggerMessage(20103, LogLevel.Warning, "Topic {Topic} exists with {Setting} {Actual}; the declared value {Declared} was not applied")]
    public partial void TopicDiffers(string topic, string setting, object? actual, object declared);

    [LoggerMessage(20104, LogLevel.Information, "Starting the consumer of topic {Topic} in group {Group}")]
    public partial void ConsumerStarting(string topic, string group);

    [LoggerMessage(20105, LogLevel.Error, "The consumer of topic {Topic} in group {Group} failed and restarts in {Backoff}")]
    public partial void ConsumerFailed(Exception exception, string topic, string group, TimeSpan backoff);

    [LoggerMessage(20106, LogLevel.Error, "Group {Group} is dead-lettering {Topic}/{Partition} offset {Offset}: {Reason}")]
    public partial void DeadLettering(string group, string topic, int partition, long offset, string reason);

    [LoggerMessage(
        20107,
        LogLevel.Information,
        "Group {Group} received {Topic}/{Partition} offset {Offset} again (attempt {Attempt}) after a failure, crash or expired lease"
    )]
    public partial void Redelivered(string group, string topic, int partition, long offset, int attempt);

    [LoggerMessage(20108, LogLevel.Information, "Stopping the consumer of topic {Topic} in group {Group} with {Count} messages in flight")]
    public partial void ConsumerStopping(string topic, string group, int count);

    [LoggerMessage(
        20109,
        LogLevel.Warning,
        "Shutdown interrupted group {Group} at {Topic}/{Partition} offset {Offset}; the message will be redelivered"
    )]
    public partial void Interrupted(string group, string topic, int partition, long offset);

    [LoggerMessage(
        20110,
        LogLevel.Warning,
        "The consumers did not stop in time; the broker redelivers their messages when the leases expire"
    )]
    public partial void StopTimedOut();

    [LoggerMessage(
        20112,
        LogLevel.Warning,
        "Group {Group} has settings that this application does not declare, which stay in effect. {Settings}"
    )]
    public partial void GroupHasOtherSettings(string group, string settings);

    [LoggerMessage(
        20113,
        LogLevel.Warning,
        "Group {Group} has no handler for message type {Type} in this instance, and leaves such messages to other instances for {Timeout}"
    )]
    public partial void LeavingUnknownType(string group, string type, TimeSpan timeout);

    [LoggerMessage(
        20114,
        LogLevel.Warning,
        "Topic {Topic} of group {Group} is not a job queue, so its retention can delete unprocessed jobs or their results are not kept. "
            + "Set keepUnsettled and jobHistoryMs with 'goqueue topic alter', and use AddJobQueue instead of AddTopic"
    )]
    public partial void NotAJobQueue(string topic, string group);
}
