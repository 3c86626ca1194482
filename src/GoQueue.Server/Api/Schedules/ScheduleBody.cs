using System.ComponentModel;
using System.Text.Json;
using System.Text.Json.Serialization;
using GoQueue.Server.Protocols.Rest.Json;

namespace GoQueue.Server.Api.Schedules;

/// <summary>The timing and message of a schedule. Set either every or cron.</summary>
internal record ScheduleBody
{
    [Description("Time from one message to the next, 1s to 3660d: a number with ms, s, m, h, d or w.")]
    public string? Every { get; init; }

    [Description("Minute, hour, day of month, month, day of week; with six fields seconds come first.")]
    public string? Cron { get; init; }

    [Description("IANA name of the time zone for the cron expression. Default UTC.")]
    public string? TimeZone { get; init; }

    [Description("If true, a day must match both the day of month and the weekday, instead of either as in crontab. Default false.")]
    public bool? LegacyCron { get; init; }

    [Description(
        "Earliest time of a message: milliseconds since 1970 or RFC 3339 with a zone. For an interval schedule, this is the time of "
            + "the first message."
    )]
    [JsonConverter(typeof(TextOrNumber))]
    public string? StartAt { get; init; }

    [Description("The message to publish at each run, in the format of POST /v1/topics/{topic}/publish, without a delay.")]
    public required JsonElement Message { get; init; }
}
