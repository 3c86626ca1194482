namespace GoQueue.Server.Observability;

/// <summary>
/// Lowers the level of Kestrel's critical log message "application never completed". If a client resets requests faster than the responses
/// are sent, Kestrel can miss the end of the connection, which is then garbage-collected
/// (https://github.com/dotnet/aspnetcore/issues/51307). A minimal endpoint shows the same behaviour. The socket and the memory are already
/// released, and <see cref="Protocols.Connections.ConnectionLimiter"/> frees the connection's slot, so the message needs no operator
/// action.
/// </summary>
internal sealed class LostConnectionLines(ILoggerProvider inner) : ILoggerProvider, ISupportExternalScope
{
    private const string Category = "Microsoft.AspNetCore.Server.Kestrel";
    private const int EventNumber = 23;
    private const string EventName = "ApplicationNeverCompleted";

    public ILogger CreateLogger(string categoryName) =>
        categoryName == Category ? new Lowering(inner.CreateLogger(categoryName)) : inner.CreateLogger(categoryName);

    public void SetScopeProvider(IExternalScopeProvider scopeProvider) => (inner as ISupportExternalScope)?.SetScopeProvider(scopeProvider);

    public void Dispose() => inner.Dispose();

    private sealed class Lowering(ILogger inner) : ILogger
    {
        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => inner.BeginScope(state);

        public bool IsEnabled(LogLevel logLevel) => inner.IsEnabled(logLevel);

        public void Log<TState>(
            LogLevel logLevel,
            EventId eventId,
            TState state,
            Exception? exception,
            Func<TState, Exception?, string> formatter
        )
        {
            if (eventId.Id == EventNumber && eventId.Name == EventName)
            {
                Observability.Log.ConnectionLost(inner, formatter(state, exception));
            }
            else
            {
                inner.Log(logLevel, eventId, state, exception, formatter);
            }
        }
    }
}
