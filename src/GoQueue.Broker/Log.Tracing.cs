using Microsoft.Extensions.Logging;

namespace GoQueue.Broker;

/// <summary>Message tracing, ids 2110-2119.</summary>
internal static partial class Log
{
    [LoggerMessage(2110, LogLevel.Warning, "Trace events could not be written; they are dropped until writes to the disk succeed again")]
    public static partial void TracesNotWritten(ILogger logger, Exception failure);

    [LoggerMessage(2111, LogLevel.Warning, "Dropped {Count} trace events that could not be written before the shutdown")]
    public static partial void TracesDroppedAtStop(ILogger logger, long count);
}
