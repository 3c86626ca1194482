namespace GoQueue.Server.Access;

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

    [LoggerMessage(1700, LogLevel.Information, "An admin's key was made in {Path}; use it to make others (goqueue key create --key-file {Path})")]
    public static partial void AdminKeyMade(ILogger log, string path);

    [LoggerMessage(1701, LogLevel.Warning, "Other users of this machine can read the admin's key in {Path}; take that right away (chmod 600)")]
    public static partial void AdminKeyOpen(ILogger log, string path);

    [LoggerMessage(1702, LogLevel.Error, "The audit log {Path} cannot be written; acts are missing there until it can")]
    public static partial void AuditNotWritten(ILogger log, string path, Exception failure);

    [LoggerMessage(1703, LogLevel.Information, "Loaded {Count} token signing keys from {Location}")]
    public static partial void SigningKeysLoaded(ILogger log, int count, string location);

    [LoggerMessage(1704, LogLevel.Warning, "Cannot read the token signing keys from {Location}; keys read earlier stay in use: {Reason}")]
    public static partial void SigningKeysUnavailable(ILogger log, string location, string reason);
}
