using GoQueue.Core;
using Microsoft.Extensions.Logging;

namespace GoQueue.Consensus.DotNext;

internal static partial class QuorumLog
{
    [LoggerMessage(
        3101,
        LogLevel.Warning,
        "Node {Node} uses the built-in metadata engine and this node uses DotNext, so they cannot elect a leader together. Stop all "
            + "nodes and convert them to one engine (goqueue cluster convert-metadata)"
    )]
    public static partial void OtherEngine(ILogger logger, NodeId node);

    [LoggerMessage(
        3102,
        LogLevel.Warning,
        "Node {Node} uses version {Theirs} of the metadata quorum protocol and this node uses version {Ours}, so they cannot elect a "
            + "leader together. Run the same GoQueue version on both"
    )]
    public static partial void OtherProtocol(ILogger logger, NodeId node, byte theirs, byte ours);

    [LoggerMessage(3103, LogLevel.Information, "Metadata quorum leader {Node} refuses connections; starting an early election")]
    public static partial void EarlyElection(ILogger logger, string node);
}

/// <summary>Lowers DotNext's log output to debug level. DotNext would log a warning for every request to an unreachable member.</summary>
internal sealed class QuietLogging(ILogger to) : ILoggerFactory, ILogger
{
    public ILogger CreateLogger(string categoryName) => this;

    public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException("it writes to one logger");

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => to.IsEnabled(LogLevel.Debug);

    public void Log<TState>(
        LogLevel logLevel,
        EventId eventId,
        TState state,
        Exception? exception,
        Func<TState, Exception?, string> formatter
    )
    {
        if (IsEnabled(logLevel))
        {
            to.Log(LogLevel.Debug, eventId, state, exception, formatter);
        }
    }

    public void Dispose()
    {
        // The logger belongs to the host.
    }
}
