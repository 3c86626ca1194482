using System.CommandLine;
using GoQueue.Cli.Failures;
using GoQueue.Cli.Hosting;
using GoQueue.Cli.Values;
using GoQueue.Client;

namespace GoQueue.Cli.Schedules;

/// <summary>The options that say when a schedule publishes.</summary>
internal sealed class RuleOptions
{
    private readonly Option<TimeSpan?> every = OptionOf.Duration("--every", "Interval between messages, at least one second.");
    private readonly Option<string?> cron = OptionOf.Text(
        "--cron",
        "Cron expression: minute, hour, day of month, month, day of week. With six fields, the first is seconds.",
        "EXPRESSION"
    );
    private readonly Option<bool> legacyCron = OptionOf.Flag(
        "--legacy-cron",
        "With --cron: require both the day of month and the day of week to match, instead of either."
    );
    private readonly Option<string?> timeZone = OptionOf.Text(
        "--time-zone",
        "With --cron: IANA time zone of the expression. Default: UTC.",
        "ZONE"
    );
    private readonly Option<string?> startAt = OptionOf.Text(
        "--start-at",
        "Publish nothing before this time. With --every, this is the time of the first message.",
        "TIME"
    );

    public void AddTo(Command command)
    {
        foreach (Option option in new Option[] { every, cron, legacyCron, timeZone, startAt })
        {
            command.Options.Add(option);
        }
    }

    public bool IsGiven(Session session) => session.IsGiven(every) || session.IsGiven(cron);

    /// <exception cref="CommandFailure">The options do not define a valid schedule.</exception>
    public ScheduleRule Read(Session session)
    {
        session.Exclusive(every, cron);
        session.Exclusive(every, timeZone);
        session.Exclusive(every, legacyCron);
        if (!IsGiven(session))
        {
            throw CommandFailure.Usage(
                "no interval or cron expression specified",
                "add --every 10m, or --cron '0 9 * * MON-FRI' with --time-zone"
            );
        }

        ScheduleRule rule = session.Get(every) is { } interval
            ? ScheduleRule.OfInterval(interval)
            : ScheduleRule.OfCron(session.Get(cron)!, session.Get(timeZone) ?? "UTC");
        rule = rule with { IsLegacyCron = session.Get(legacyCron) };
        return rule with { StartAt = session.Get(startAt) is { } time ? InstantText.Read(session, time) : null };
    }
}
