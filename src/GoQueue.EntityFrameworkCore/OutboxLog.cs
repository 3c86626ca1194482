using Microsoft.Extensions.Logging;

namespace GoQueue.EntityFrameworkCore;

/// <summary>The log events of the outbox.</summary>
internal sealed partial class OutboxLog(ILoggerFactory factory)
{
    private readonly ILogger logger = factory.CreateLogger("GoQueue.EntityFrameworkCore");

    [LoggerMessage(20201, LogLevel.Information, "This instance now relays the outbox of {Context}")]
    public partial void LeaseAcquired(string context);

    [LoggerMessage(20202, LogLevel.Warning, "Another instance has taken over the outbox of {Context}")]
    public partial void LeaseLost(string context);

    [LoggerMessage(20203, LogLevel.Error, "The outbox relay of {Context} failed; unpublished messages remain in the outbox")]
    public partial void RelayFailed(Exception exception, string context);

    [LoggerMessage(
        20204,
        LogLevel.Error,
        "{Count} outbox messages for topic {Topic}, starting with row {Id}, failed and will be retried: {Error}"
    )]
    public partial void PublishFailed(int count, string topic, long id, string error);

    [LoggerMessage(
        20205,
        LogLevel.Warning,
        "The relay may not read topic {Topic}, so only the topic's deduplication window prevents duplicates of resent messages"
    )]
    public partial void CannotVerify(string topic);

    [LoggerMessage(
        20206,
        LogLevel.Warning,
        "This process neither relays nor monitors the outbox of database {Database}; another process must"
    )]
    public partial void UnknownDatabase(string database);

    [LoggerMessage(
        20207,
        LogLevel.Warning,
        "{Context} is no longer in the list of tenants; messages that remain in its outbox are not published"
    )]
    public partial void TenantRemoved(string context);

    [LoggerMessage(20208, LogLevel.Information, "Group {Group} has already processed {Topic}/{Partition} offset {Offset} and skips it")]
    public partial void Duplicate(string group, string topic, int partition, long offset);

    [LoggerMessage(20209, LogLevel.Warning, "Expired rows could not be deleted from the inbox of {Context}")]
    public partial void CleanupFailed(Exception exception, string context);

    [LoggerMessage(20210, LogLevel.Warning, "A handler ignores its cancellation; the inbox has rolled back its transaction of {Context}")]
    public partial void RolledBack(string context);

    [LoggerMessage(20211, LogLevel.Debug, "The inbox cannot yet roll back a cancelled handler's transaction of {Context}")]
    public partial void RollbackPostponed(Exception exception, string context);
}
