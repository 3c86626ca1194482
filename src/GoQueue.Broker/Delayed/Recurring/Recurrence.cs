using Cronos;
using GoQueue.Core;

namespace GoQueue.Broker.Delayed.Recurring;

/// <summary>
/// Computes a schedule's occurrences from its rule alone, regardless of when the last run was delivered. A cron time skipped by a daylight
/// saving transition fires at the transition. A repeated time fires once, at its first occurrence. Expressions that run every N minutes or
/// hours continue through both transitions.
/// </summary>
internal sealed class Recurrence
{
    private const long ShortestMillis = 1000;
    private const long LongestMillis = 3660L * 24 * 3600 * 1000;

    /// <summary>The end of the year 9999.</summary>
    private static readonly long End = DateTimeOffset.MaxValue.ToUnixTimeMilliseconds();

    private readonly CronExpression[]? cron;
    private readonly TimeZoneInfo zone;
    private readonly long every;
    private readonly long start; // -1: none

    private Recurrence(ScheduleRule rule, CronExpression[]? cron, TimeZoneInfo zone)
    {
        this.cron = cron;
        this.zone = zone;
        every = rule.EveryMillis;
        start = rule.StartAt.Value;
    }

    /// <summary>Validates the rule and normalizes it, including the time zone name. Errors: InvalidArgument.</summary>
    public static Result<ScheduleRule> Check(ScheduleRule rule, UnixMillis now)
    {
        if (rule.EveryMillis != 0 == rule.Cron.Length > 0)
        {
            return Invalid("a schedule requires either an interval or a cron expression, but not both");
        }

        if (rule.StartAt.Value > End)
        {
            return Invalid("the start time is after the year 9999");
        }

        if (rule.Cron.Length == 0)
        {
            return rule.EveryMillis is < ShortestMillis or > LongestMillis
                    ? Invalid("the interval is shorter than a second or longer than ten years")
                : rule.TimeZone.Length > 0
                    ? Invalid("a time zone cannot be combined with an interval; use a cron expression to schedule a time of day")
                : rule;
        }

        if (!TimeZones.Find(rule.TimeZone).TryGet(out TimeZoneInfo? zone, out Error unknown))
        {
            return unknown;
        }

        if (!CronSyntax.Parse(rule.Cron, rule.IsLegacyCron).TryGet(out CronExpression[]? cron, out Error invalid))
        {
            return invalid;
        }

        ScheduleRule checkedRule = rule with { Cron = CronSyntax.Normalize(rule.Cron), TimeZone = zone.Id };
        return new Recurrence(checkedRule, cron, zone).Next(now) is null
            ? Invalid($"the cron expression '{rule.Cron}' never matches: the date does not exist")
            : checkedRule;
    }

    /// <summary>
    /// Creates the recurrence for a rule that was validated, possibly on another node. Falls back to UTC if this node does not know the
    /// time zone.
    /// </summary>
    public static Recurrence Of(ScheduleRule rule, out bool isZoneKnown)
    {
        isZoneKnown = TimeZones.Find(rule.TimeZone).TryGet(out TimeZoneInfo? zone, out _);
        CronExpression[]? cron = CronSyntax.Parse(rule.Cron, rule.IsLegacyCron).TryGet(out CronExpression[]? parsed, out _) ? parsed : null;
        return new Recurrence(rule, cron, zone ?? TimeZoneInfo.Utc);
    }

    /// <summary>Returns the first run after the given time, or null if there is none. Cron expressions end before the year 2100.</summary>
    /// <param name="after">For an interval without a start time: the previous run, or the time from which the interval counts.</param>
    public UnixMillis? Next(UnixMillis after)
    {
        if (after.Value < start)
        {
            after = new UnixMillis(start - 1);
        }

        if (cron is not null)
        {
            DateTimeOffset from = DateTimeOffset.FromUnixTimeMilliseconds(after.Value);
            return cron.Min(one => one.GetNextOccurrence(from, zone)) is { } next ? new UnixMillis(next.ToUnixTimeMilliseconds()) : null;
        }

        long phase = start < 0 ? 0 : (after.Value - start) % every;
        long run = after.Value < start ? start : after.Value - phase + every;
        return run <= End ? new UnixMillis(run) : null;
    }

    /// <summary>Returns the latest run in the given inclusive range.</summary>
    public UnixMillis Newest(UnixMillis from, UnixMillis upTo)
    {
        if (cron is null)
        {
            return new UnixMillis(upTo.Value - ((upTo.Value - from.Value) % every));
        }

        DateTimeOffset limit = DateTimeOffset.FromUnixTimeMilliseconds(upTo.Value);
        DateTimeOffset? newest = cron.Max(one => one.GetPreviousOccurrence(limit, zone, inclusive: true));
        return newest is { } found && found.ToUnixTimeMilliseconds() > from.Value ? new UnixMillis(found.ToUnixTimeMilliseconds()) : from;
    }

    private static Error Invalid(string reason) => new(ErrorCode.InvalidArgument, reason);
}
