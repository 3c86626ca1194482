using GoQueue.Core;

namespace GoQueue.Broker.Delayed;

/// <summary>A schedule's recurrence: a fixed interval or a cron expression.</summary>
public sealed record ScheduleRule
{
    /// <summary>Milliseconds from one run to the next; 0 with a cron expression.</summary>
    public long EveryMillis { get; init; }

    /// <summary>Five fields, or six with seconds first; empty with an interval.</summary>
    public string Cron { get; init; } = string.Empty;

    /// <summary>Whether the expression has its format level 1 meaning: a day must match both the day of month and the weekday.</summary>
    public bool IsLegacyCron { get; init; }

    /// <summary>IANA name of the zone that the cron expression is read in; empty is UTC.</summary>
    public string TimeZone { get; init; } = string.Empty;

    /// <summary>The earliest run time, and the first run of an interval schedule. None starts now.</summary>
    public UnixMillis StartAt { get; init; } = UnixMillis.None;
}
