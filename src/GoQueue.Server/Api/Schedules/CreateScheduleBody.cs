using System.ComponentModel;

namespace GoQueue.Server.Api.Schedules;

/// <summary>Body of POST /v1/schedules. One of every and cron.</summary>
internal sealed record CreateScheduleBody : ScheduleBody
{
    [Description("An existing topic.")]
    public required string Topic { get; init; }

    [Description("1 to 249 of A-Z a-z 0-9 . _ -, unique within the topic.")]
    public required string Name { get; init; }
}
