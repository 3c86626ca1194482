using GoQueue.Server.Configuration;
using Microsoft.Extensions.Options;

namespace GoQueue.Server.Observability;

/// <summary>Log level filters by category. Changes apply to existing loggers.</summary>
internal sealed class LogFilters(LoggingOptions options) : IOptionsMonitor<LoggerFilterOptions>
{
    private Action<LoggerFilterOptions, string?>? listener;

    public LoggerFilterOptions CurrentValue => Filters(options.Level);

    public LoggerFilterOptions Get(string? name) => CurrentValue;

    public IDisposable? OnChange(Action<LoggerFilterOptions, string?> listener)
    {
        this.listener = listener; // there is only one logger factory
        return null;
    }

    public void Refresh() => listener?.Invoke(CurrentValue, null);

    private static LoggerFilterOptions Filters(LogLevel level)
    {
        LoggerFilterOptions filters = new() { MinLevel = level };

        // ASP.NET logs every request at Information, which duplicates the server's own logs and metrics.
        filters.AddFilter("Microsoft", level > LogLevel.Warning ? level : LogLevel.Warning);
        if (level > LogLevel.Debug)
        {
            // Clients can trigger these logs, up to one critical line per frame in a flood. The server's own layers log their failures.
            filters.AddFilter("Microsoft.AspNetCore.Server.Kestrel.Http2", LogLevel.None);
            filters.AddFilter("Grpc", LogLevel.None);
        }

        filters.AddFilter("Microsoft.Extensions.Hosting", LogLevel.None); // the process reports startup failures itself
        return filters;
    }
}
