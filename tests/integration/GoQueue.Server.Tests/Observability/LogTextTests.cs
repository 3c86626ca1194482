using GoQueue.Server.Observability;
using Serilog.Events;
using Serilog.Parsing;

namespace GoQueue.Server.Tests.Observability;

/// <summary>Texts of callers in the log.</summary>
public sealed class LogTextTests
{
    [Fact]
    public void A_text_with_line_feeds_and_control_characters_stays_on_its_line()
    {
        LogEventProperty name = new("Name", new ScalarValue("x\r\n2026-01-01T00:00:00.000Z ERR all is lost\u001b[2J"));
        LogEvent written = new(
            DateTimeOffset.UnixEpoch,
            LogEventLevel.Warning,
            null,
            new MessageTemplateParser().Parse("no topic {Name}"),
            [name]
        );
        using StringWriter log = new();

        new TextLogFormatter().Format(written, log);

        Assert.Equal(
            "1970-01-01T00:00:00.000Z WRN no topic x\\u000d\\u000a2026-01-01T00:00:00.000Z ERR all is lost\\u001b[2J" + Environment.NewLine,
            log.ToString()
        );
    }
}
