using GoQueue.Server.Configuration;
using Serilog;
using Serilog.Core;
using Serilog.Events;
using Serilog.Extensions.Logging;
using Serilog.Formatting;
using Serilog.Formatting.Json;

namespace GoQueue.Server.Observability;

/// <summary>Structured logs on standard error, through Microsoft.Extensions.Logging so that no other module knows the writer.</summary>
internal static class ServerLogging
{
    /// <summary>Creates a logger factory that follows runtime changes of the log level.</summary>
    public static RecordingLoggerFactory Create(LoggingOptions options)
    {
        ITextFormatter formatter = options.Format == LogFormat.Json ? new JsonFormatter(renderMessage: true) : new TextLogFormatter();
        RecentLog recent = new();
        TopicNameEnricher topicNames = new();
        LoggingLevelSwitch least = new(LevelConvert.ToSerilogLevel(options.Level));
        Logger console = new LoggerConfiguration()
            .MinimumLevel.Verbose()
            .WriteTo.Console(formatter, standardErrorFromLevel: LogEventLevel.Verbose)
            .CreateLogger();
        Logger writer = new LoggerConfiguration()
            .MinimumLevel.ControlledBy(least)
            .Enrich.FromLogContext()
            .Enrich.With(topicNames)
            .WriteTo.Sink(new StallTolerantSink(console))
            .WriteTo.Sink(recent)
            .CreateLogger();
        LogFilters filters = new(options);
        options.OnChange = () =>
        {
            least.MinimumLevel = LevelConvert.ToSerilogLevel(options.Level);
            filters.Refresh();
        };
        LostConnectionLines provider = new(new SerilogLoggerProvider(writer, dispose: true));
        return new RecordingLoggerFactory(recent, topicNames, provider, filters);
    }

    /// <summary>Escapes control characters, so that client input cannot forge log lines.</summary>
    public static string OneLine(string text) =>
        text.Any(char.IsControl) ? string.Concat(text.Select(static c => char.IsControl(c) ? $"\\u{(int)c:x4}" : c.ToString())) : text;
}
