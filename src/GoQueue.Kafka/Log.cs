using Microsoft.Extensions.Logging;

namespace GoQueue.Kafka;

/// <summary>Log messages of the Kafka listener, ids 1300 to 1319.</summary>
internal static partial class Log
{
    [LoggerMessage(1300, LogLevel.Information, "Closed the connection of the Kafka client at {Remote}: {Reason}")]
    public static partial void ClientRefused(ILogger log, string remote, string reason);

    [LoggerMessage(1301, LogLevel.Error, "A Kafka request from {Remote} failed: {Api}")]
    public static partial void RequestFailed(ILogger log, string remote, string api, Exception failure);
}
