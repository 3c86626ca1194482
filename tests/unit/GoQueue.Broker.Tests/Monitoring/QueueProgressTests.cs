using GoQueue.Broker.Monitoring;

namespace GoQueue.Broker.Tests.Monitoring;

/// <summary>A step is one minute: the lag and the failed messages at its end, and its acknowledgements, failures and dead letters.</summary>
public sealed class QueueProgressTests
{
    [Theory]
    [InlineData("an outage", true, "0 0 60 0 0", "60 60 0 60 0", "60 60 0 0 0")]
    [InlineData("an outage during a batch", true, "90 90 10 90 0", "90 90 0 0 0*2")]
    [InlineData("an outage with long backoffs", true, "9 9 0 9 0", "9 9 0 0 0*20")]
    [InlineData("an outage that blocks two keys", true, "0 0 12 0 0", "12 2 0 4 0", "12 2 0 0 0")]
    [InlineData("an outage without retries", true, "0 0 12 0 0", "0 0 0 9 9*2")]
    [InlineData("dead letters of the past", false, "0 0 0 9 9", "0 0 0 0 0*5")]
    [InlineData("a recovery", false, "60 60 0 60 0", "59 59 1 5 0", "59 59 0 5 0")]
    [InlineData("one bad job", false, "1 1 0 9 0*20")]
    [InlineData("three bad jobs in a batch", false, "3 3 97 3 0", "3 3 0 3 0*20", "0 0 0 3 3")]
    [InlineData("the first minute of failures in an idle queue", false, "0 0 0 0 0*20", "3 3 0 3 0")]
    [InlineData("a backlog without failures", false, "50 0 0 0 0*20")]
    public void A_queue_is_failing_if_new_messages_fail_and_none_succeeds(string situation, bool isFailing, params string[] steps) =>
        Assert.True(isFailing == After(steps).IsFailing, situation);

    [Fact]
    public void A_paused_queue_is_not_failing()
    {
        QueueProgress progress = After("9 9 0 9 0*2");

        progress.Add(new(20, 0, 0, 0, 9) { Failed = 9 }, default, isPaused: true, waitsOnlyForKeys: false, MonitoringHistory.Window);

        Assert.False(progress.IsFailing);
    }

    [Theory]
    [InlineData(true, 0, true)]
    [InlineData(true, 1, false)] // a long job
    [InlineData(false, 0, false)] // a rate limit
    public void A_backlog_behind_retries_is_failing_without_a_further_failure(bool waitsOnlyForKeys, int inFlight, bool isFailing)
    {
        QueueProgress progress = new();

        progress.Add(new(26, 0, 0, inFlight, 2) { Failed = 2 }, default, isPaused: false, waitsOnlyForKeys, TimeSpan.FromMinutes(2));

        Assert.Equal(isFailing, progress.IsFailing);
    }

    private static QueueProgress After(params string[] steps)
    {
        QueueProgress progress = new();
        foreach (int[] step in steps.Select(static text => Array.ConvertAll(text.Split(' ', '*'), int.Parse)))
        {
            for (int i = 0; i < Math.Max(1, step.ElementAtOrDefault(5)); i++)
            {
                QueueCounts counts = new(step[0], 0, 0, 0, step[1]) { Failed = step[1] };
                progress.Add(counts, new(0, step[2], step[3], step[4]), isPaused: false, waitsOnlyForKeys: false, MonitoringHistory.Window);
            }
        }

        return progress;
    }
}
