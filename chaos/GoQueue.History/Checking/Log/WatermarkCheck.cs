using GoQueue.History.Checking.Facts;
using GoQueue.History.Events;

namespace GoQueue.History.Checking.Log;

/// <summary>
/// Checks reported offsets. L11: an end offset exceeds every offset acknowledged before the request. L12: the offsets reported to one
/// client never decrease, except that a stale leader may include an older end offset with its messages. T10: the last stable offset does
/// not stall below the end for longer than a transaction may stay open.
/// </summary>
internal sealed class WatermarkCheck(CheckContext context) : Check(context)
{
    private readonly Dictionary<int, List<(int Partition, long Acknowledged)>> asked = [];
    private readonly Dictionary<(int Process, int Partition), ReportedMarks> reported = [];
    private readonly Dictionary<int, Stuck> stuck = [];
    private readonly List<Back> back = [];

    public override void Invoked(HistoryEvent invocation)
    {
        switch (invocation.Value)
        {
            case EndOffsetValue end:
                asked[invocation.Process] = [Acknowledged(end.Topic, end.Partition)];
                break;
            case AssignValue { IsFromEnd: true } assign:
                asked[invocation.Process] = [.. assign.Partitions.Select(at => Acknowledged(at.Topic, at.Partition))];
                break;
            default:
                break;
        }
    }

    public override void Completed(HistoryEvent invocation, HistoryEvent outcome)
    {
        bool isOk = outcome.Type == EventType.Ok;
        switch (outcome.Value)
        {
            case EndOffsetValue end:
                if (isOk)
                {
                    int partition = Context.Partitions.Number(end.Topic, end.Partition);
                    CheckEnd(invocation, outcome, partition, end.End);
                    CheckBack(outcome, partition, end.End, end.Start, end.LastStable, isProved: true);
                    CheckStable(outcome, partition, end.End, end.LastStable);
                }

                asked.Remove(outcome.Process);
                break;
            case AssignValue { IsFromEnd: true } assign:
                foreach (PartitionPosition at in isOk ? assign.Partitions : [])
                {
                    CheckEnd(invocation, outcome, Context.Partitions.Number(at.Topic, at.Partition), at.Offset);
                }

                asked.Remove(outcome.Process);
                break;
            case PollValue { IsFollower: false } poll when isOk:
                foreach (PolledPartition polled in poll.Partitions)
                {
                    int partition = Context.Partitions.Number(polled.Topic, polled.Partition);
                    CheckBack(outcome, partition, polled.HighWatermark, polled.Start, polled.LastStable, isProved: false);
                    CheckStable(outcome, partition, polled.HighWatermark, polled.LastStable);
                }

                break;
            default:
                break;
        }
    }

    private (int Partition, long Acknowledged) Acknowledged(string topic, int index)
    {
        int partition = Context.Partitions.Number(topic, index);
        return (partition, Context.Partitions[partition].MaxAcknowledged);
    }

    private void CheckEnd(HistoryEvent invocation, HistoryEvent outcome, int partition, long? end)
    {
        if (end is null || !asked.TryGetValue(outcome.Process, out List<(int Partition, long Acknowledged)>? before))
        {
            return;
        }

        long acknowledged = before.Find(entry => entry.Partition == partition).Acknowledged;
        if (end <= acknowledged && before.Exists(entry => entry.Partition == partition))
        {
            Report(
                "L11",
                $"the end offset is {end}, but {acknowledged} was acknowledged before the request",
                [invocation.Index, outcome.Index],
                partition,
                end
            );
        }
    }

    public override void Finish()
    {
        foreach (Back one in back)
        {
            long late = CheckContext.Nanos(Context.Configuration.ObservationBoundMillis);
            bool isExcused =
                !one.IsProved
                && (
                    Context.Leaders.MayHaveChanged(one.Partition, one.Since, one.Until, late)
                    || Context.Leaders.MayBeDeposed(one.Partition, one.Since, one.Until, late)
                );
            Report("L12", one.Text, one.Events, one.Partition, one.To, isExcused ? AnomalyLevel.Information : AnomalyLevel.Error);
        }
    }

    /// <param name="isProved">The leader has proved that it still leads.</param>
    private void CheckBack(HistoryEvent at, int partition, long? end, long? start, long? stable, bool isProved)
    {
        ReportedMarks before = reported.GetValueOrDefault((at.Process, partition));
        reported[(at.Process, partition)] = new ReportedMarks(
            Highest(at, partition, before.End, "end", end, isProved),
            Highest(at, partition, before.Start, "start", start, isProved: true), // every eligible leader has promised this start offset
            Highest(at, partition, before.Stable, "last stable offset", stable, isProved)
        );
    }

    private Mark Highest(HistoryEvent at, int partition, Mark before, string what, long? now, bool isProved)
    {
        if (now < before.Offset)
        {
            back.Add(
                new Back(
                    $"process {at.Process} observed that the {what} went from {before.Offset} back to {now}",
                    [before.Event, at.Index],
                    partition,
                    now.Value,
                    before.Time,
                    at.Time,
                    isProved
                )
            );
        }

        return now >= before.Offset ? new Mark(now.Value, at.Index, at.Time) : before;
    }

    private void CheckStable(HistoryEvent at, int partition, long? end, long? stable)
    {
        if (end is null || stable is null)
        {
            return;
        }

        if (stable >= end)
        {
            stuck.Remove(partition);
            return;
        }

        if (!stuck.TryGetValue(partition, out Stuck since) || since.At != stable)
        {
            stuck[partition] = new Stuck(stable.Value, at.Time, at.Index, IsReported: false);
            return;
        }

        long bound = CheckContext.Nanos(Context.Configuration.TransactionTimeoutMillis + Context.Configuration.RecoveryBoundMillis);
        if (!since.IsReported && at.Time - since.Time > bound && Context.Faults.WasQuietFor(bound, at.Time))
        {
            stuck[partition] = since with { IsReported = true };
            Report(
                "T10",
                $"the last stable offset stalled at {stable} below the end offset {end} for {(at.Time - since.Time) / 1_000_000} ms",
                [since.Event, at.Index],
                partition,
                stable
            );
        }
    }

    private readonly record struct ReportedMarks(Mark End, Mark Start, Mark Stable);

    /// <summary>The highest offset reported to a client, and when it was last reported.</summary>
    private readonly record struct Mark(long Offset, long Event, long Time);

    /// <param name="Since">When the higher offset was reported, in nanoseconds.</param>
    private readonly record struct Back(string Text, long[] Events, int Partition, long To, long Since, long Until, bool IsProved);

    private readonly record struct Stuck(long At, long Time, long Event, bool IsReported);
}
