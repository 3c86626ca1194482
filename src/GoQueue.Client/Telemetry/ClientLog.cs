using System.Collections.Concurrent;
using GoQueue.Core;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace GoQueue.Client.Telemetry;

/// <summary>The log events of one client. Thread-safe.</summary>
internal sealed partial class ClientLog(GoQueueClientOptions options)
{
    private const int MaxRecentWarnings = 1000;

    /// <summary>A recurring failure is a warning once per interval, and a debug event otherwise.</summary>
    private static readonly TimeSpan WarningInterval = TimeSpan.FromSeconds(30);

    private readonly ILogger logger = options.LoggerFactory?.CreateLogger(GoQueueTelemetry.LogCategory) ?? NullLogger.Instance;
    private readonly ConcurrentDictionary<(string Operation, string Target, ErrorCode Code), long> warnedAt = new();

    public bool LogsGroupChanges => logger.IsEnabled(LogLevel.Information);

    public void Retrying(string operation, string target, GoQueueException failure) =>
        Retrying(operation, target, failure.Code, failure.Detail);

    public void Retrying(string operation, string target, ErrorCode code, string detail) =>
        Retrying(LevelOf(operation, target, code), operation, target, code, detail);

    /// <summary>Logs a failed poll, join or metadata request that a group consumer retries.</summary>
    public void GroupRetrying(string group, GoQueueException failure)
    {
        const string Operation = "Consuming in group";
        if (failure.Code == ErrorCode.UnknownTopic)
        {
            WaitingForTopic(LevelOf(Operation, group, failure.Code), group, failure.Detail);
        }
        else
        {
            Retrying(Operation, group, failure);
        }
    }

    public void SettleFailed(string group, PartitionName partition, long offset, GoQueueException failure) =>
        SettleFailed(LevelOf(nameof(SettleFailed), group, failure.Code), group, partition, offset, failure.Code, failure.Detail);

    public void RenewalStopped(string group, PartitionName partition) =>
        RenewalStopped(LevelOf(nameof(RenewalStopped), group, ErrorCode.LeaseExpired), group, partition);

    [LoggerMessage(20001, LogLevel.Warning, "The connection to broker {Address} failed or was lost")]
    public partial void ConnectionLost(string address);

    [LoggerMessage(20002, LogLevel.Information, "The connection to broker {Address} is restored")]
    public partial void ConnectionRestored(string address);

    [LoggerMessage(20003, LogLevel.Information, "Rebalance in group {Group}: {Kind} {Partitions}")]
    public partial void Rebalanced(string group, RebalanceKind kind, IEnumerable<PartitionName> partitions);

    [LoggerMessage(20004, LogLevel.Error, "The handler of group {Group} failed on {Partition} offset {Offset}, attempt {Attempt}")]
    public partial void HandlerFailed(Exception exception, string group, PartitionName partition, long offset, int attempt);

    [LoggerMessage(20005, LogLevel.Warning, "Cancelling the handlers of group {Group}, which did not stop within {StopTimeout}")]
    public partial void StopTimedOut(string group, TimeSpan stopTimeout);

    [LoggerMessage(20010, LogLevel.Information, "No node responds at its advertised address, so all requests go through {Address}")]
    public partial void Forwarding(string address);

    [LoggerMessage(20011, LogLevel.Warning, "Group {Group} lost the lease of {Partition} offset {Offset} and cancels its handler")]
    public partial void LeaseLost(string group, PartitionName partition, long offset);

    [LoggerMessage(20015, LogLevel.Information, "Group {Group} cancels the handler of {Partition} offset {Offset}, whose job is cancelled")]
    public partial void JobCancelled(string group, PartitionName partition, long offset);

    [LoggerMessage(
        20012,
        LogLevel.Warning,
        "The handler of group {Group} on {Partition} offset {Offset} ignores its cancellation token; the consumer continues without it"
    )]
    public partial void HandlerAbandoned(string group, PartitionName partition, long offset);

    [LoggerMessage(20013, LogLevel.Warning, "Group {Group} stopped before the broker confirmed all settlements; expect redeliveries")]
    public partial void StoppedUnconfirmed(string group);

    [LoggerMessage(20014, LogLevel.Information, "The declaration changed group {Group}. {Changes}")]
    public partial void GroupChanged(string group, string changes);

    [LoggerMessage(20016, LogLevel.Warning, "The broker warns group {Group}: {Warning}")]
    public partial void BrokerWarning(string group, string warning);

    [LoggerMessage(20017, LogLevel.Information, "Job queue {Queue} exists; this credential may not check its group {Group}")]
    public partial void QueueGroupUnchecked(string queue, string group);

    [LoggerMessage(EventId = 20006, Message = "{Operation} {Target} failed and will be retried. {Code}: {Detail}")]
    private partial void Retrying(LogLevel level, string operation, string target, ErrorCode code, string detail);

    [LoggerMessage(EventId = 20007, Message = "Group {Group} is waiting for a topic to be created: {Detail}")]
    private partial void WaitingForTopic(LogLevel level, string group, string detail);

    [LoggerMessage(
        EventId = 20008,
        Message = "Group {Group} could not settle {Partition} offset {Offset}; expect a redelivery. {Code}: {Detail}"
    )]
    private partial void SettleFailed(LogLevel level, string group, PartitionName partition, long offset, ErrorCode code, string detail);

    [LoggerMessage(
        EventId = 20009,
        Message = "Group {Group} has held a message of {Partition} for longer than RenewFor; its lease is no longer renewed"
    )]
    private partial void RenewalStopped(LogLevel level, string group, PartitionName partition);

    private LogLevel LevelOf(string operation, string target, ErrorCode code)
    {
        if (
            !logger.IsEnabled(LogLevel.Warning)
            || (warnedAt.TryGetValue((operation, target, code), out long last) && options.Time.GetElapsedTime(last) < WarningInterval)
        )
        {
            return LogLevel.Debug;
        }

        if (warnedAt.Count >= MaxRecentWarnings)
        {
            warnedAt.Clear();
        }

        warnedAt[(operation, target, code)] = options.Time.GetTimestamp();
        return LogLevel.Warning;
    }
}
