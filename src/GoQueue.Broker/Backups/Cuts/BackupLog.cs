using GoQueue.Metadata.Backups;
using Microsoft.Extensions.Logging;

namespace GoQueue.Broker.Backups.Cuts;

/// <summary>Backups in object stores, ids 2340-2349.</summary>
internal static partial class BackupLog
{
    [LoggerMessage(2340, LogLevel.Warning, "The continuous backup failed and will be retried: {Reason}")]
    public static partial void BackupFailed(ILogger logger, string reason);

    [LoggerMessage(2341, LogLevel.Information, "Continuous backups have resumed with backup {Backup}")]
    public static partial void BackupsResumed(ILogger logger, string backup);

    [LoggerMessage(2342, LogLevel.Warning, "Deleting old backups failed and will be retried: {Reason}")]
    public static partial void CollectionFailed(ILogger logger, string reason);

    [LoggerMessage(2343, LogLevel.Information, "The {Kind} job for backup {Backup} in {Url} has finished")]
    public static partial void JobFinished(ILogger logger, BackupJobKind kind, string backup, string url);

    [LoggerMessage(2344, LogLevel.Warning, "A backup job of kind {Kind} failed: {Reason}")]
    public static partial void JobFailed(ILogger logger, Exception? exception, BackupJobKind kind, string reason);

    [LoggerMessage(2345, LogLevel.Error, "A backup is damaged: {Problem}")]
    public static partial void BackupDamaged(ILogger logger, string problem);

    [LoggerMessage(2346, LogLevel.Warning, "Verifying the backups failed and will be retried: {Reason}")]
    public static partial void VerificationFailed(ILogger logger, string reason);

    [LoggerMessage(2347, LogLevel.Error, "This node cannot use the object store: {Reason}")]
    public static partial void StoreUnusable(ILogger logger, string reason);

    [LoggerMessage(2348, LogLevel.Warning, "Recovery from the object store: {Detail}")]
    public static partial void Recovered(ILogger logger, string detail);

    [LoggerMessage(2349, LogLevel.Information, "The role of the cluster is now {Mode}")]
    public static partial void RoleChanged(ILogger logger, ClusterMode mode);
}
