namespace GoQueue.Client;

/// <summary>A recurring schedule.</summary>
/// <param name="Topic">The topic that the schedule publishes to.</param>
/// <param name="Name">The name, which is unique in the topic.</param>
/// <param name="Partition">The partition that receives the messages.</param>
/// <param name="Rule">The interval or cron expression.</param>
/// <param name="NextRun">When the next message is due; <see cref="DateTimeOffset.MaxValue"/> while the schedule is paused.</param>
/// <param name="Message">The message to publish. Null in lists, and in another user's schedule without the consume permission.</param>
public sealed record ScheduleDescription(
    string Topic,
    string Name,
    int Partition,
    ScheduleRule Rule,
    DateTimeOffset NextRun,
    ProducerMessage? Message
)
{
    /// <summary>The user who created the schedule, or the client address if authentication is off. Null if unknown.</summary>
    public string? Producer { get; init; }

    /// <summary>Whether the schedule publishes nothing until it is resumed.</summary>
    public bool IsPaused { get; init; }

    /// <summary>When the schedule last published its message. Null if that is not known.</summary>
    public DateTimeOffset? LastRun { get; init; }

    /// <summary>
    /// The latest result of a run: <c>finished</c>, <c>skipped</c>, <c>cancelled</c>, <c>retrying</c>, <c>failed</c> or <c>dead</c>.
    /// Null if the topic's job history has no such run.
    /// </summary>
    public string? LastOutcome { get; init; }

    internal static ScheduleDescription Of(Contracts.V1.Schedule schedule) =>
        new(
            schedule.Topic,
            schedule.Name,
            schedule.Partition,
            ScheduleRule.Of(schedule.Rule),
            schedule.Paused ? DateTimeOffset.MaxValue : DateTimeOffset.FromUnixTimeMilliseconds(schedule.NextRunMs),
            schedule.Message is { } message ? WireMessage.Read(message) : null
        )
        {
            Producer = schedule.Producer.Length > 0 ? schedule.Producer : null,
            IsPaused = schedule.Paused,
            LastOutcome = schedule.HasLastOutcome ? schedule.LastOutcome : null,
            LastRun = schedule.HasLastRunMs ? DateTimeOffset.FromUnixTimeMilliseconds(schedule.LastRunMs) : null,
        };
}
