using GoQueue.Server.Security.Authentication;

namespace GoQueue.Server.Security;

/// <summary>Log messages about access, ids 1700 to 1709.</summary>
internal static partial class AccessLog
{
    public static void AdminKeyFile(ILogger log, AdminKey key)
    {
        if (key.IsNew)
        {
            AdminKeyMade(log, key.Path);
        }

        if (key.IsReadByOthers)
        {
            AdminKeyOpen(log, key.Path);
        }
    }

    [LoggerMessage(
        1700,
        LogLevel.Information,
        "Created an admin API key in {Path}; use it to create other keys (goqueue key create --key-file {Path})"
    )]
    public static partial void AdminKeyMade(ILogger log, string path);

    [LoggerMessage(1701, LogLevel.Warning, "The admin API key in {Path} is accessible to other users; restrict it with chmod 600")]
    public static partial void AdminKeyOpen(ILogger log, string path);

    [LoggerMessage(1702, LogLevel.Error, "Cannot write the audit log {Path}; audit events are lost until it is writable again")]
    public static partial void AuditNotWritten(ILogger log, string path, Exception failure);

    [LoggerMessage(1703, LogLevel.Information, "Loaded {Count} token signing keys from {Location}")]
    public static partial void SigningKeysLoaded(ILogger log, int count, string location);

    [LoggerMessage(1704, LogLevel.Warning, "Cannot read the token signing keys from {Location}; keys read earlier stay in use: {Reason}")]
    public static partial void SigningKeysUnavailable(ILogger log, string location, string reason);

    [LoggerMessage(1705, LogLevel.Information, "Rejected a token: {Reason}")]
    public static partial void TokenRejected(ILogger log, string reason);
}
