using System.Buffers;
using System.Globalization;
using GoQueue.Broker.Delayed;
using GoQueue.Broker.Delayed.Operations;
using GoQueue.Broker.Delayed.Recurring;
using GoQueue.Core;
using GoQueue.Core.Fields;

namespace GoQueue.Broker.Tests.Delayed;

/// <summary>The times of rules, those around clock changes included.</summary>
public sealed class RecurrenceTests
{
    [Theory]
    [InlineData("0 9 * * MON-FRI", "2026-01-30T00:00:00Z", "2026-01-30T08:00:00Z 2026-02-02T08:00:00Z")]
    [InlineData("*/20 * * * * *", "2026-01-30T00:00:05Z", "2026-01-30T00:00:20Z 2026-01-30T00:00:40Z")]
    [InlineData("0 6 1 * 2", "2026-01-26T00:00:00Z", "2026-01-27T05:00:00Z 2026-02-01T05:00:00Z 2026-02-03T05:00:00Z")]
    [InlineData("0 0 6 1 * TUE", "2026-08-31T00:00:00Z", "2026-09-01T04:00:00Z 2026-09-08T04:00:00Z")]
    [InlineData("0 6 30 2 MON", "2026-01-26T00:00:00Z", "2026-02-02T05:00:00Z 2026-02-09T05:00:00Z")]
    [InlineData("0 6 */2 * 2", "2026-02-01T00:00:00Z", "2026-02-03T05:00:00Z 2026-02-17T05:00:00Z")]
    [InlineData("0 0 12 * * ?", "2026-02-01T00:00:00Z", "2026-02-01T11:00:00Z 2026-02-02T11:00:00Z")]
    [InlineData("0 0 12 ? * MON#1", "2026-02-01T00:00:00Z", "2026-02-02T11:00:00Z 2026-03-02T11:00:00Z")]
    [InlineData("@daily", "2026-01-30T00:00:00Z", "2026-01-30T23:00:00Z 2026-01-31T23:00:00Z")]
    [InlineData("0 0 29 2 *", "2026-01-30T00:00:00Z", "2028-02-28T23:00:00Z 2032-02-28T23:00:00Z")]
    // On 29 March 2026 at 2:00 the clocks show 3:00. What should come between comes then; what comes every so often goes on.
    [InlineData("30 2 * * *", "2026-03-28T00:00:00Z", "2026-03-28T01:30:00Z 2026-03-29T01:00:00Z 2026-03-30T00:30:00Z")]
    [InlineData("*/30 * * * *", "2026-03-29T00:15:00Z", "2026-03-29T00:30:00Z 2026-03-29T01:00:00Z 2026-03-29T01:30:00Z")]
    // On 25 October 2026 at 3:00 they show 2:00 again. What comes once a day comes the first time; what comes every so often goes on
    // through both hours.
    [InlineData("30 2 * * *", "2026-10-24T00:00:00Z", "2026-10-24T00:30:00Z 2026-10-25T00:30:00Z 2026-10-26T01:30:00Z")]
    [InlineData(
        "*/30 * * * *",
        "2026-10-25T00:15:00Z",
        "2026-10-25T00:30:00Z 2026-10-25T01:00:00Z 2026-10-25T01:30:00Z 2026-10-25T02:00:00Z"
    )]
    public void DL9_a_cron_expression_is_read_in_Berlin(string cron, string after, string expected)
    {
        string[] runs = expected.Split(' ');
        Recurrence recurrence = Recurrence.Of(Checked(new ScheduleRule { Cron = cron, TimeZone = "europe/berlin" }), out bool isKnown);
        Assert.True(isKnown);

        UnixMillis next = At(after);
        foreach (string run in runs)
        {
            next = recurrence.Next(next)!.Value;
            Assert.Equal(run, Text(next));
        }

        Assert.Equal(runs[^1], Text(recurrence.Newest(At(runs[0]), new UnixMillis(next.Value + 1000))));
    }

    [Theory]
    [InlineData("0 6 1 * 2", true, "2026-09-01T06:00:00Z")]
    [InlineData("0 12 * * ? *", true, "2026-01-30T00:12:00Z")]
    [InlineData("0 0 12 ? * 2", true, "2026-02-03T12:00:00Z")]
    [InlineData("0 6 * * 2", false, "2026-02-03T06:00:00Z")]
    public void An_expression_stored_at_level_1_keeps_its_meaning(string cron, bool isLegacy, string next)
    {
        ArrayBufferWriter<byte> stored = new();
        stored.WriteInt64(0);
        stored.WriteInt64(-1);
        stored.WriteName(cron);
        stored.WriteName("UTC");

        ScheduleRule rule = Checked(ScheduleRules.Read(stored.WrittenSpan));

        Assert.Equal(isLegacy, rule.IsLegacyCron);
        Assert.Equal(next, Text(Recurrence.Of(rule, out _).Next(At("2026-01-30T00:00:00Z"))!.Value));
        Assert.Equal(stored.WrittenSpan.ToArray(), ScheduleRules.Write(rule));
    }

    [Fact]
    public void An_interval_counts_from_its_start_or_from_the_last_run()
    {
        Recurrence recurrence = Recurrence.Of(Checked(new ScheduleRule { EveryMillis = 600_000 }), out _);
        Assert.Equal(601_000, recurrence.Next(new UnixMillis(1000))!.Value.Value);
        Assert.Equal(1_801_000, recurrence.Newest(new UnixMillis(1000), new UnixMillis(2_000_000)).Value);

        recurrence = Recurrence.Of(Checked(new ScheduleRule { EveryMillis = 600_000, StartAt = new UnixMillis(5_000_000) }), out _);
        Assert.Equal(5_000_000, recurrence.Next(new UnixMillis(1000))!.Value.Value);
        Assert.Equal(5_600_000, recurrence.Next(new UnixMillis(5_000_000))!.Value.Value);
        Assert.Equal(6_200_000, recurrence.Next(new UnixMillis(5_600_001))!.Value.Value);
    }

    [Theory]
    [InlineData("0 9 * *", "UTC", "has 4 fields")]
    [InlineData("0 9 * * * * 2026", "UTC", "has 7 fields")]
    [InlineData("0 12 * * ? *", "UTC", "AWS")]
    [InlineData("0 12 ? * 2 *", "UTC", "AWS")]
    [InlineData("cron(0 12 * * ? *)", "UTC", "AWS")]
    [InlineData("0 0 12 ? * 2-6", "UTC", "Quartz")]
    [InlineData("0 0 12 ? * 6#3", "UTC", "Quartz")]
    [InlineData("0 25 * * *", "UTC", "Hours")]
    [InlineData("every day", "UTC", "has 2 fields")]
    [InlineData("@daily\0é", "UTC", "printable ASCII characters")]
    [InlineData("0 0 30 2 *", "UTC", "never matches")]
    [InlineData("0 0 31 2,4 *", "UTC", "never matches")]
    [InlineData("0 9 * * *", "Europe/Berlni", "Europe/Berlin")]
    [InlineData("0 9 * * *", "Berlin", "Europe/Berlin")]
    [InlineData("0 9 * * *", "Middle Earth", "IANA name")]
    [InlineData("0 9 * * *", "../../etc/passwd", "IANA name")]
    [InlineData("", "", "either an interval or a cron expression")]
    public void A_rule_that_makes_no_sense_is_refused_with_what_to_do(string cron, string timeZone, string expected)
    {
        Error refused = Recurrence.Check(new ScheduleRule { Cron = cron, TimeZone = timeZone }, At("2026-01-30T00:00:00Z")).Error;
        Assert.Equal(ErrorCode.InvalidArgument, refused.Code);
        Assert.Contains(expected, refused.Detail, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(999)]
    [InlineData(-1)]
    [InlineData(long.MaxValue)]
    public void An_interval_is_a_second_to_ten_years(long millis) =>
        Assert.Equal(
            ErrorCode.InvalidArgument,
            Recurrence.Check(new ScheduleRule { EveryMillis = millis }, At("2026-01-30T00:00:00Z")).Error.Code
        );

    private static ScheduleRule Checked(ScheduleRule rule)
    {
        Result<ScheduleRule> checkedRule = Recurrence.Check(rule, At("2026-01-30T00:00:00Z"));
        Assert.True(checkedRule.IsOk, checkedRule.Error.ToString());
        return checkedRule.Value;
    }

    private static UnixMillis At(string time) => new(DateTimeOffset.Parse(time, CultureInfo.InvariantCulture).ToUnixTimeMilliseconds());

    private static string Text(UnixMillis time) =>
        DateTimeOffset.FromUnixTimeMilliseconds(time.Value).ToString("yyyy-MM-dd'T'HH:mm:ss'Z'", CultureInfo.InvariantCulture);
}
