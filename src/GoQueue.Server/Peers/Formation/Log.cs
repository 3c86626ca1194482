namespace GoQueue.Server.Peers.Formation;

/// <summary>Log messages about finding and joining a cluster, ids 1200 to 1219.</summary>
internal static partial class Log
{
    [LoggerMessage(1200, LogLevel.Information, "{Name} resolves to {Targets}")]
    public static partial void NameResolved(ILogger log, string name, string targets);

    [LoggerMessage(1201, LogLevel.Debug, "No node responds at {Target}: {Problem}")]
    public static partial void NobodyThere(ILogger log, string target, string problem);

    [LoggerMessage(1202, LogLevel.Warning, "Security warning: {Warning}")]
    public static partial void PeerPortOpen(ILogger log, string warning);

    [LoggerMessage(1203, LogLevel.Information, "The peer port now requires a credential for every connection")]
    public static partial void PeerPortClosed(ILogger log);

    [LoggerMessage(1204, LogLevel.Warning, "This node has moved from {Former} to {Current}, and restarts to advertise the new address")]
    public static partial void Moved(ILogger log, string former, string current);
}
