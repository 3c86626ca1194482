namespace GoQueue.Server.Configuration.Credentials;

/// <summary>Log messages about certificates, ids 1160 to 1179, and about the cluster secret file.</summary>
internal static partial class Log
{
    [LoggerMessage(
        1160,
        LogLevel.Information,
        "Reloaded the certificate {File} ({Section}) for new connections; it expires at {Expires:u}"
    )]
    public static partial void CertificateTaken(ILogger log, string file, string section, DateTimeOffset expires);

    [LoggerMessage(
        1161,
        LogLevel.Error,
        "Cannot reload the {Section} certificate: {Problem}. The node keeps the current certificate, which expires at {Expires:u}"
    )]
    public static partial void CertificateRefused(ILogger log, string section, string problem, DateTimeOffset expires);

    [LoggerMessage(1162, LogLevel.Information, "Client {Remote} was rejected by the {Listener} listener: {Problem}")]
    public static partial void ClientRefused(ILogger log, string remote, string listener, string problem);

    [LoggerMessage(
        1163,
        LogLevel.Warning,
        "The {Section} certificate {State} {Time:u}, so clients reject it. Replace its files; no restart is needed"
    )]
    public static partial void CertificateNotValid(ILogger log, string section, string state, DateTimeOffset time);

    [LoggerMessage(1164, LogLevel.Warning, "The {Section} private key is readable by all local users; run chmod o-r {File}")]
    public static partial void KeyIsOpen(ILogger log, string section, string file);

    [LoggerMessage(1113, LogLevel.Information, "Reloaded {Count} cluster secret(s) from {File}")]
    public static partial void SecretsReloaded(ILogger log, int count, string file);

    [LoggerMessage(1114, LogLevel.Error, "peer-auth.secret-file cannot be used, and the node keeps its previous secrets: {Problem}")]
    public static partial void SecretFileUnusable(ILogger log, string? problem);
}
