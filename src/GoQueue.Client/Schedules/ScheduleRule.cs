namespace GoQueue.Client;

/// <summary>When a schedule publishes its message: <see cref="OfInterval"/> or <see cref="OfCron"/>.</summary>
public sealed record ScheduleRule
{
    private ScheduleRule() { }

    /// <summary>The interval between messages. Null for a cron schedule.</summary>
    public TimeSpan? Every { get; private init; }

    /// <summary>
    /// The cron expression: minute, hour, day of month, month, day of week. With six fields, the first is seconds. Null for an interval
    /// schedule.
    /// </summary>
    public string? Cron { get; private init; }

    /// <summary>The IANA time zone of the cron expression. Null for an interval schedule.</summary>
    public string? TimeZone { get; private init; }

    /// <summary>
    /// No message is published before this time. An interval schedule publishes its first message at this time. Null means now.
    /// </summary>
    public DateTimeOffset? StartAt { get; init; }

    /// <summary>
    /// If true, a day must match both the day of month and the weekday of <see cref="Cron"/>, instead of either as in crontab.
    /// The broker sets it on schedules that an earlier release created with that meaning.
    /// </summary>
    public bool IsLegacyCron { get; init; }

    /// <summary>Creates a rule with a fixed interval.</summary>
    /// <param name="every">The interval between messages, 1 second to ten years.</param>
    public static ScheduleRule OfInterval(TimeSpan every) => new() { Every = every };

    /// <summary>Creates a rule from a cron expression, for example <c>0 9 * * MON-FRI</c> in <c>Europe/Berlin</c>.</summary>
    /// <param name="cron">Five fields, or six with seconds first.</param>
    /// <param name="timeZone">The IANA time zone name.</param>
    public static ScheduleRule OfCron(string cron, string timeZone = "UTC") => new() { Cron = cron, TimeZone = timeZone };

    internal Contracts.V1.ScheduleRule ToWire() =>
        new()
        {
            EveryMs = (long)(Every ?? default).TotalMilliseconds,
            Cron = Cron ?? string.Empty,
            LegacyCron = IsLegacyCron,
            TimeZone = TimeZone ?? string.Empty,
            StartAtMs = Math.Max(0, StartAt?.ToUnixTimeMilliseconds() ?? 0),
        };

    internal static ScheduleRule Of(Contracts.V1.ScheduleRule rule) =>
        (rule.Cron.Length > 0 ? OfCron(rule.Cron, rule.TimeZone) : OfInterval(TimeSpan.FromMilliseconds(rule.EveryMs))) with
        {
            IsLegacyCron = rule.HasLegacyCron ? rule.LegacyCron : rule.Cron.Length > 0,
            StartAt = rule.StartAtMs == 0 ? null : DateTimeOffset.FromUnixTimeMilliseconds(rule.StartAtMs),
        };
}
