namespace GoQueue.Client;

/// <summary>A recurring schedule.</summary>
/// <param name="Topic">Where it publishes.</param>
/// <param name="Name">Its own in the topic.</param>
/// <param name="Partition">Where its messages go.</param>
/// <param name="Rule">When it publishes.</param>
/// <param name="NextRun">When the next message is due.</param>
/// <param name="Message">What it publishes; null in lists.</param>
public sealed record ScheduleDescription(string Topic, string Name, int Partition, ScheduleRule Rule, DateTimeOffset NextRun, ProducerMessage? Message)
{
    /// <summary>Who made it: a user, or an address where nobody is asked who they are. Null when that is not known.</summary>
    public string? Producer { get; init; }

    internal static ScheduleDescription Of(Contracts.V1.Schedule schedule) => new(
        schedule.Topic,
        schedule.Name,
        schedule.Partition,
        ScheduleRule.Of(schedule.Rule),
        DateTimeOffset.FromUnixTimeMilliseconds(schedule.NextRunMs),
        schedule.Message is { } message ? WireMessage.Read(message) : null)
    {
        Producer = schedule.Producer.Length > 0 ? schedule.Producer : null,
    };
}
