using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;

namespace GoQueue.Hosting.Tests;

public sealed class RecordedLog : ILoggerProvider, ILogger
{
    public ConcurrentQueue<string> Lines { get; } = new();

    public Task ContainsAsync(string text) =>
        Eventually.TrueAsync(() => Lines.Any(line => line.Contains(text)), $"the log contains '{text}'");

    public ILogger CreateLogger(string categoryName) => this;

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => true;

    public void Log<TState>(
        LogLevel logLevel,
        EventId eventId,
        TState state,
        Exception? exception,
        Func<TState, Exception?, string> formatter
    ) => Lines.Enqueue($"{formatter(state, exception)} {exception}");

    public void Dispose() => Lines.Clear();
}
