using System.Globalization;
using System.Text.Json.Nodes;
using GoQueue.Cli.Output;
using GoQueue.Cli.Values;
using GoQueue.Client;

namespace GoQueue.Cli.Traces;

/// <summary>Formats message traces as documents, tables and timelines.</summary>
internal static class TraceTables
{
    /// <summary>Characters of the drawn line.</summary>
    private const int LineWidth = 24;

    public static CommandResult OfMany(TraceReport found) =>
        new ResultList<RecordedMessage>(found.Messages)
            .Column("LAST-EVENT", static message => InstantText.Format(message.Steps[^1].Time.ToUnixTimeMilliseconds()))
            .Column("STATUS", static message => Word(message.Status))
            .RightColumn("DURATION", static message => DurationText.Format(message.Duration))
            .Column("TOPIC", static message => message.Topic)
            .NumberColumn("PARTITION", static message => message.Partition)
            .NumberColumn("OFFSET", static message => message.Offset)
            .Column("KEY", static message => message.Key ?? "-")
            .Column("TRACE", static message => message.TraceId)
            .ToResult(ToJson(found));

    /// <summary>Returns a summary table and a timeline for each trace.</summary>
    public static CommandResult OfTimelines(TraceReport found) =>
        new(ToJson(found), [.. found.Messages.SelectMany(static message => new[] { Facts(message), Timeline(message) })]);

    public static string Word<T>(T value)
        where T : struct, Enum => System.Text.Json.JsonNamingPolicy.KebabCaseLower.ConvertName(value.ToString());

    private static ResultTable Facts(RecordedMessage message) =>
        new ResultTable("MESSAGE", "STATUS", "DURATION", "KEY", "TRACE").Add(
            FormatPosition(message.Topic, message.Partition, message.Offset),
            Word(message.Status),
            DurationText.Format(message.Duration),
            message.Key ?? "-",
            message.TraceId
        );

    private static ResultTable Timeline(RecordedMessage message)
    {
        ResultTable table = new ResultTable("TIME", "ELAPSED", string.Empty, "EVENT", "MESSAGE", "ACTOR", "DETAILS").AlignRight("ELAPSED");
        DateTimeOffset first = message.Steps[0].Time;
        DateTimeOffset before = first;
        foreach (RecordedStep step in message.Steps)
        {
            table.Add(
                InstantText.Format(step.Time.ToUnixTimeMilliseconds()),
                "+" + DurationText.Format(step.Time - first),
                Line(Part(before - first, message.Duration), Part(step.Time - first, message.Duration)),
                Word(step.Step),
                FormatPosition(step.Topic, step.Partition, step.Offset),
                FormatActor(step),
                FormatDetails(step)
            );
            before = step.Time;
        }

        return table;
    }

    /// <summary>Draws the interval since the previous event, on a line that spans the whole trace.</summary>
    private static string Line(int from, int to) =>
        $"|{new string(' ', from)}{new string('-', to - from)}*{new string(' ', LineWidth - to)}|";

    private static int Part(TimeSpan time, TimeSpan whole) => whole <= TimeSpan.Zero ? 0 : (int)(time / whole * LineWidth);

    private static string FormatActor(RecordedStep step) =>
        string.Join(
            ' ',
            new[]
            {
                step.Node,
                step.Group is null ? null : $"group {step.Group}",
                step.Consumer is null ? null : $"consumer {step.Consumer}",
            }.Where(static part => part is not null)
        );

    private static string FormatDetails(RecordedStep step) =>
        string.Join(
            ", ",
            new[]
            {
                step.Attempt > 0 ? $"attempt {Text(step.Attempt)}" : null,
                TerminalText.FirstLine(step.Reason),
                step.Until is { } until ? $"until {InstantText.Format(until.ToUnixTimeMilliseconds())}" : null,
            }.Where(static part => part is not null)
        );

    private static JsonObject ToJson(TraceReport found) =>
        new()
        {
            ["messages"] = new JsonArray([.. found.Messages.Select(ToJson)]),
            ["silentNodes"] = new JsonArray([.. found.SilentNodes.Select(static node => (JsonNode)JsonValue.Create(node))]),
        };

    private static JsonNode ToJson(RecordedMessage message) =>
        new JsonObject
        {
            ["traceId"] = message.TraceId,
            ["topic"] = message.Topic,
            ["partition"] = message.Partition,
            ["offset"] = message.Offset,
            ["status"] = Word(message.Status),
            ["durationMs"] = (long)message.Duration.TotalMilliseconds,
            ["traceparent"] = message.TraceParent,
            ["key"] = message.Key,
            ["events"] = new JsonArray([
                .. message.Steps.Select(static step =>
                    (JsonNode)
                        new JsonObject
                        {
                            ["timeMs"] = step.Time.ToUnixTimeMilliseconds(),
                            ["step"] = Word(step.Step),
                            ["node"] = step.Node,
                            ["topic"] = step.Topic,
                            ["partition"] = step.Partition,
                            ["offset"] = step.Offset,
                            ["group"] = step.Group,
                            ["consumer"] = step.Consumer,
                            ["attempt"] = step.Attempt,
                            ["reason"] = step.Reason,
                            ["untilMs"] = step.Until?.ToUnixTimeMilliseconds(),
                        }
                ),
            ]),
        };

    private static string FormatPosition(string topic, int partition, long offset) =>
        string.Create(CultureInfo.InvariantCulture, $"{topic}/{partition}/{offset}");

    private static string Text(long number) => number.ToString(CultureInfo.InvariantCulture);
}
