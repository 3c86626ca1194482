using Cronos;
using GoQueue.Core;

namespace GoQueue.Broker.Delayed.Recurring;

/// <summary>
/// The times of a recurring schedule. They follow from the rule alone, not from when the last run was delivered. By a cron expression a time that the clocks leave out when they are put ahead comes at the
/// moment they are put ahead, and one that there is twice when they are put back comes once, the first time; what runs every so many minutes or hours goes on through both.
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

    /// <summary>The rule as it was meant, with the right spelling of its time zone. Codes: InvalidArgument.</summary>
    public static Result<ScheduleRule> Check(ScheduleRule rule, UnixMillis now)
    {
        if (rule.EveryMillis != 0 == rule.Cron.Length > 0)
        {
            return Wrong("a schedule requires either an interval or a cron expression, but not both");
        }

        if (rule.StartAt.Value > End)
        {
            return Wrong("the start time is after the year 9999");
        }

        if (rule.Cron.Length == 0)
        {
            return rule.EveryMillis is < ShortestMillis or > LongestMillis ? Wrong("the interval is shorter than a second or longer than ten years")
                : rule.TimeZone.Length > 0 ? Wrong(
                    "a time zone cannot be combined with an interval; use a cron expression to schedule a time of day")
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
        return new Recurrence(checkedRule, cron, zone).Next(now) is null ? Wrong(
            $"the cron expression '{rule.Cron}' never matches: the date does not exist") : checkedRule;
    }

    /// <summary>Of a rule that was checked, perhaps on another node: where its time zone is not known, it is read in UTC.</summary>
    public static Recurrence Of(ScheduleRule rule, out bool isZoneKnown)
    {
        isZoneKnown = TimeZones.Find(rule.TimeZone).TryGet(out TimeZoneInfo? zone, out _);
        CronExpression[]? cron = CronSyntax.Parse(rule.Cron, rule.IsLegacyCron).TryGet(out CronExpression[]? parsed, out _) ? parsed : null;
        return new Recurrence(rule, cron, zone ?? TimeZoneInfo.Utc);
    }

    /// <summary>The first run behind that time; null when there is none before the year 2100, which is as far as cron expressions go.</summary>
    /// <param name="after">With an interval without a start: a run, or when it begins to count.</param>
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

    /// <summary>The last run up to that time, of those from a given one on.</summary>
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

    private static Error Wrong(string why) => new(ErrorCode.InvalidArgument, why);
}
