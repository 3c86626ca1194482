using System.ComponentModel;
using System.Text.Json;
using GoQueue.Server.Rest.Schedules;

namespace GoQueue.Server.Rest.Documentation;

/// <summary>The description of the endpoints for recurring schedules.</summary>
internal static class ScheduleDocs
{
    private const string Schedules = "Schedules";

    private const string ScheduleExample = """
        {"topic":"reports","name":"daily","partition":0,"cron":"0 9 * * MON-FRI","timeZone":"Europe/Berlin","nextRun":1767340800000,"producer":"ann","message":{"key":null,"value":"make the report","headers":{},"priority":"normal"}}
        """;

    private static readonly Parameter Count = new("count", "integer", $"How many, 1 to {ScheduleEndpoints.MaxRuns}. Default {ScheduleEndpoints.DefaultRuns}.", "10");

    public static readonly EndpointDoc Create = new(
        "Create a schedule",
        "It publishes its message at every time of its rule: an interval or a cron expression. Repeating the call is answered like the first time.",
        Schedules,
        [new(201, typeof(ScheduleAnswer), ScheduleExample), Fails(400), Fails(404), Fails(409), Fails(413), Fails(503)])
    {
        Body = new Takes(typeof(CreateScheduleBody), """{"topic":"reports","name":"daily","cron":"0 9 * * MON-FRI","timeZone":"Europe/Berlin","message":{"value":"make the report"}}"""),
    };

    public static readonly EndpointDoc List = new(
        "List schedules",
        "Of one topic or of all, without their messages.",
        Schedules,
        [new(200, typeof(ScheduleListAnswer), $$"""{"schedules":[{{ScheduleExample}}]}"""), Fails(400), Fails(404), Fails(503)])
    {
        Parameters = [new("topic", "string", "Only of this topic.", "reports")],
    };

    public static readonly EndpointDoc Get = new("Get a schedule", "With its message and its next time.", Schedules, [new(200, typeof(ScheduleAnswer), ScheduleExample), Fails(400), Fails(404), Fails(503)]);

    public static readonly EndpointDoc Delete = new("Delete a schedule", "It publishes nothing once this is answered.", Schedules, [new(204, null), Fails(400), Fails(404), Fails(503)]);

    public static readonly EndpointDoc Next = new("The next times of a schedule", "Milliseconds since 1970.", Schedules, [new(200, typeof(RunsAnswer), """{"runs":[1767340800000]}"""), Fails(400), Fails(404), Fails(503)])
    {
        Parameters = [Count],
    };

    public static readonly EndpointDoc Preview = new(
        "The times that a schedule would have",
        "To try a rule before there is a schedule.",
        Schedules,
        [new(200, typeof(RunsAnswer), """{"runs":[1767340800000]}"""), Fails(400)])
    {
        Parameters =
        [
            new("every", "string", "Interval: a number with ms, s, m, h or d.", "10m"),
            new("cron", "string", "Or a cron expression with five or six fields.", "0 9 * * MON-FRI"),
            new("timeZone", "string", "IANA name of the zone that cron is read in. Default UTC.", "Europe/Berlin"),
            new("startAt", "string", "No time before this.", "2026-01-31T12:00:00Z"),
            Count,
        ],
    };

    private static Returns Fails(int status) => new(status, typeof(ProblemAnswer));
}

/// <summary>A recurring schedule.</summary>
internal sealed record ScheduleAnswer
{
    public required string Topic { get; init; }

    public required string Name { get; init; }

    [Description("Where its messages go.")]
    public required int Partition { get; init; }

    [Description("With an interval.")]
    public long? EveryMs { get; init; }

    [Description("With a cron expression.")]
    public string? Cron { get; init; }

    [Description("That cron is read in.")]
    public string? TimeZone { get; init; }

    [Description("Milliseconds since 1970; absent: it began when it was made.")]
    public long? StartAt { get; init; }

    [Description("When the next message is due, milliseconds since 1970.")]
    public required long NextRun { get; init; }

    [Description("Who made it: a user, or an address while nobody is asked who they are. Null when that is not known.")]
    public string? Producer { get; init; }

    [Description("Absent in lists.")]
    public ScheduledContent? Message { get; init; }
}

/// <summary>The message of a schedule.</summary>
internal sealed record ScheduledContent
{
    public string? Key { get; init; }

    [Description("Instead of key when its bytes are not UTF-8.")]
    public string? KeyBase64 { get; init; }

    [Description("Null for a tombstone.")]
    public string? Value { get; init; }

    [Description("Instead of value when its bytes are not UTF-8.")]
    public string? ValueBase64 { get; init; }

    public required IReadOnlyDictionary<string, JsonElement> Headers { get; init; }

    public required string Priority { get; init; }
}

/// <summary>Schedules by topic and name.</summary>
internal sealed record ScheduleListAnswer
{
    public required IReadOnlyList<ScheduleAnswer> Schedules { get; init; }
}

/// <summary>Times of a schedule.</summary>
internal sealed record RunsAnswer
{
    [Description("Milliseconds since 1970.")]
    public required IReadOnlyList<long> Runs { get; init; }
}
