using System.ComponentModel;
using System.Text.Json;
using GoQueue.Server.Protocols.OpenApi;
using GoQueue.Server.Protocols.Rest;
using static GoQueue.Server.Protocols.OpenApi.CommonDocs;

namespace GoQueue.Server.Api.Schedules;

/// <summary>OpenAPI descriptions of the recurring schedule endpoints.</summary>
internal static class ScheduleDocs
{
    private const string Schedules = "Schedules";

    private const string ScheduleExample = """
        {"topic":"reports","name":"daily","partition":0,"cron":"0 9 * * MON-FRI","timeZone":"Europe/Berlin","nextRun":1767340800000,"paused":false,"lastRun":1767254400012,"lastOutcome":"finished","producer":"ann","message":{"key":null,"value":"make the report","headers":{},"priority":"normal"}}
        """;

    private static readonly Parameter Count = new(
        "count",
        "integer",
        $"Number of runs, 1 to {ScheduleEndpoints.MaxRuns}. Default {ScheduleEndpoints.DefaultRuns}.",
        "10"
    );

    public static readonly EndpointDoc Create = new(
        "Create a schedule",
        "The schedule publishes its message at each occurrence of an interval or a cron expression. The call is idempotent.",
        Schedules,
        [new(201, typeof(ScheduleAnswer), ScheduleExample), Fails(400), Fails(404), Fails(409), Fails(413), Fails(503)]
    )
    {
        Body = new Takes(
            typeof(CreateScheduleBody),
            """{"topic":"reports","name":"daily","cron":"0 9 * * MON-FRI","timeZone":"Europe/Berlin","message":{"value":"make the report"}}"""
        ),
    };

    public static readonly EndpointDoc Pause = new(
        "Pause a schedule",
        "The schedule publishes nothing until it is resumed. An upsert keeps it paused. The call is idempotent.",
        Schedules,
        [new(204, null), Fails(400), Fails(404), Fails(503)]
    );

    public static readonly EndpointDoc Resume = new(
        "Resume a schedule",
        "The schedule continues with its next occurrence, and skips the occurrences during the pause. The call is idempotent.",
        Schedules,
        [new(204, null), Fails(400), Fails(404), Fails(503)]
    );

    public static readonly EndpointDoc Run = new(
        "Run a schedule now",
        "Publishes the schedule's message once. The next run stays, and a paused schedule stays paused.",
        Schedules,
        [new(204, null), Fails(400), Fails(404), Fails(503)]
    )
    {
        Parameters = [new("runId", "string", "Any unique text. A retry with the id of the latest manual run publishes nothing.", "r-17")],
    };

    public static readonly EndpointDoc Upsert = new(
        "Create or replace a schedule",
        "Replaces the timing and message of an existing schedule. An unchanged timing keeps the next run time. The call is idempotent.",
        Schedules,
        [new(200, typeof(ScheduleAnswer), ScheduleExample), Fails(400), Fails(404), Fails(409), Fails(413), Fails(503)]
    )
    {
        Body = new Takes(
            typeof(ScheduleBody),
            """{"cron":"0 9 * * MON-FRI","timeZone":"Europe/Berlin","message":{"value":"make the report"}}"""
        ),
    };

    public static readonly EndpointDoc List = new(
        "List schedules",
        "Returns the schedules of one topic or of all topics, without their messages.",
        Schedules,
        [new(200, typeof(ScheduleListAnswer), $$"""{"schedules":[{{ScheduleExample}}]}"""), Fails(400), Fails(404), Fails(503)]
    )
    {
        Parameters = [new("topic", "string", "Only this topic.", "reports")],
    };

    public static readonly EndpointDoc Get = new(
        "Get a schedule",
        "Includes the message and the next run time.",
        Schedules,
        [new(200, typeof(ScheduleAnswer), ScheduleExample), Fails(400), Fails(404), Fails(503)]
    );

    public static readonly EndpointDoc Delete = new(
        "Delete a schedule",
        "After a successful response, the schedule publishes no more messages.",
        Schedules,
        [new(204, null), Fails(400), Fails(404), Fails(503)]
    );

    public static readonly EndpointDoc Next = new(
        "List the next runs of a schedule",
        "Milliseconds since 1970.",
        Schedules,
        [new(200, typeof(RunsAnswer), """{"runs":[1767340800000]}"""), Fails(400), Fails(404), Fails(503)]
    )
    {
        Parameters = [Count],
    };

    public static readonly EndpointDoc Preview = new(
        "Preview the runs of a schedule",
        "Tests an interval or a cron expression without creating a schedule.",
        Schedules,
        [new(200, typeof(RunsAnswer), """{"runs":[1767340800000]}"""), Fails(400)]
    )
    {
        Parameters =
        [
            new("every", "string", "Interval: a number with ms, s, m, h, d or w.", "10m"),
            new("cron", "string", "Alternative to an interval: a cron expression with five or six fields.", "0 9 * * MON-FRI"),
            new("timeZone", "string", "IANA name of the time zone for the cron expression. Default UTC.", "Europe/Berlin"),
            new("startAt", "string", "Earliest time of a run.", "2026-01-31T12:00:00Z"),
            Count,
        ],
    };
}

/// <summary>A recurring schedule.</summary>
internal sealed record ScheduleAnswer
{
    public required string Topic { get; init; }

    public required string Name { get; init; }

    [Description("The partition that receives the messages.")]
    public required int Partition { get; init; }

    [Description("Present for an interval schedule.")]
    public long? EveryMs { get; init; }

    [Description("Present for a cron schedule.")]
    public string? Cron { get; init; }

    [Description("Time zone of the cron expression.")]
    public string? TimeZone { get; init; }

    [Description("If true, a day must match both the day of month and the weekday, instead of either as in crontab. Default false.")]
    public bool? LegacyCron { get; init; }

    [Description("Milliseconds since 1970. Absent if the schedule started when it was created.")]
    public long? StartAt { get; init; }

    [Description("When the next message is due, milliseconds since 1970. 0 while the schedule is paused.")]
    public required long NextRun { get; init; }

    public required bool Paused { get; init; }

    [Description("When the schedule last published its message, in milliseconds since 1970. Null if that is not known.")]
    public required long? LastRun { get; init; }

    [Description("The latest result of a run: finished, skipped, cancelled, retrying, failed or dead. Null without a job history.")]
    public string? LastOutcome { get; init; }

    [Description("The user who created the schedule, or the client address if authentication is disabled. Null if unknown.")]
    public string? Producer { get; init; }

    [Description("Absent in lists.")]
    public ScheduledContent? Message { get; init; }
}

/// <summary>The message of a schedule.</summary>
internal sealed record ScheduledContent
{
    public string? Key { get; init; }

    [Description("Replaces key if the key is not valid UTF-8.")]
    public string? KeyBase64 { get; init; }

    [Description("Null for a tombstone.")]
    public string? Value { get; init; }

    [Description("Replaces value if the value is not valid UTF-8.")]
    public string? ValueBase64 { get; init; }

    public required IReadOnlyDictionary<string, JsonElement> Headers { get; init; }

    public required string Priority { get; init; }
}

/// <summary>Schedules by topic and name.</summary>
internal sealed record ScheduleListAnswer
{
    public required IReadOnlyList<ScheduleAnswer> Schedules { get; init; }

    [Description(UnavailablePartition.ListDescription)]
    public IReadOnlyList<UnavailablePartition>? Unavailable { get; init; }
}

/// <summary>The upcoming run times of a schedule.</summary>
internal sealed record RunsAnswer
{
    [Description("Milliseconds since 1970.")]
    public required IReadOnlyList<long> Runs { get; init; }
}
