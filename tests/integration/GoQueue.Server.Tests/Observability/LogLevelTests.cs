using GoQueue.Server.Configuration;
using GoQueue.Server.Observability;
using Microsoft.Extensions.Logging;

namespace GoQueue.Server.Tests.Observability;

public sealed class LogLevelTests
{
    /// <summary>Loggers are made once and kept: a change has to reach them.</summary>
    [Fact]
    public void A_logger_that_is_in_use_follows_a_change_of_the_level()
    {
        LoggingOptions options = new() { Format = LogFormat.Text, Level = LogLevel.Information };
        using RecordingLoggerFactory logging = ServerLogging.Create(options);
        ILogger own = logging.CreateLogger("GoQueue.Broker");
        ILogger framework = logging.CreateLogger("Microsoft.AspNetCore.Routing");
        Assert.Equal(
            (false, true, false),
            (own.IsEnabled(LogLevel.Debug), own.IsEnabled(LogLevel.Information), framework.IsEnabled(LogLevel.Information))
        );

        options.Level = LogLevel.Debug;
        Assert.Equal((true, false), (own.IsEnabled(LogLevel.Debug), framework.IsEnabled(LogLevel.Information)));

        options.Level = LogLevel.Error;
        Assert.Equal((false, true), (own.IsEnabled(LogLevel.Warning), own.IsEnabled(LogLevel.Error)));
    }
}
