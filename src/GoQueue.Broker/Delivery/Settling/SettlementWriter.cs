using GoQueue.Broker.Delivery.Leasing;
using GoQueue.Broker.Operations;
using GoQueue.Broker.PartitionLoops;
using GoQueue.Core;
using GoQueue.Metadata.Topics;
using GoQueue.Partitions.Cursors;
using GoQueue.Partitions.Jobs;
using GoQueue.Threading;

namespace GoQueue.Broker.Delivery.Settling;

/// <summary>
/// Appends a delivery's settlement records. Each record also settles the offsets that polls have skipped because their messages were
/// filtered or compacted, so that the committed offset can advance. Thread-safe.
/// </summary>
internal sealed class SettlementWriter(
    GroupId group,
    ILeaderPartition partition,
    LeaderEpoch leadership,
    DeliveryServices services,
    TaskObserver tasks
)
{
    private const int MaxSkippedPerRecord = 8192;

    private readonly Lock gate = new();
    private readonly List<OffsetRange> skipped = [];
    private int writing; // appends in flight that contain skipped offsets
    private TaskCompletionSource? closed;

    /// <summary>Queues the offsets that a poll skipped. With a filter they wait for the next record or flush, to save writes.</summary>
    /// <param name="keepsOrder">
    /// If set, compacted offsets are settled before any later record. A new leader can still have their messages, and would deliver an
    /// older value after the newer one.
    /// </param>
    public void Skip(Poll poll, bool keepsOrder)
    {
        if (poll.Skipped.Count > 0)
        {
            Merge(poll.Skipped);
            lock (gate)
            {
                skipped.AddRange(poll.Skipped);
            }
        }

        if (poll is { Filter: not null, Skipped.Count: > 0 })
        {
            services.Metrics.Filtered(services.NameOf(group), poll.Skipped.Sum(static range => range.Count));
        }

        if (poll is { Filter: null, Messages: 0 } || (keepsOrder && poll.Skipped.Count > 0 && partition.Topic.CleanupPolicy.Compacts()))
        {
            Flush();
        }
    }

    /// <summary>For the simulator's audit. Not thread-safe.</summary>
    public bool MayHaveSkipped(Offset message) =>
        writing > 0 || closed is not null || skipped.Exists(range => range.First <= message && message < range.End);

    /// <summary>Settles the skipped offsets in the background.</summary>
    public void Flush()
    {
        int left;
        lock (gate)
        {
            left = skipped.Count;
        }

        for (; left > 0; left -= MaxSkippedPerRecord)
        {
            tasks.Observe(AppendAsync([], partition.Topic.JobHistoryMillis > 0 ? [] : null), "settling skipped offsets");
        }
    }

    /// <summary>
    /// Stops settling skipped offsets, and waits for the appends in flight. After an offset reset, such a record would hide messages that
    /// match a new filter.
    /// </summary>
    public Task CloseAsync()
    {
        lock (gate)
        {
            closed ??= new(TaskCreationOptions.RunContinuationsAsynchronously);
            return writing == 0 ? Task.CompletedTask : closed.Task;
        }
    }

    /// <summary>Appends the settlement and waits for the commit.</summary>
    public async ValueTask<Error> AppendAsync(List<MessageRun> runs, List<JobEnd>? ends, bool sharesCommit = false)
    {
        List<OffsetRange> ranges = runs.ConvertAll(static run => new OffsetRange(run.First, run.End));
        List<OffsetRange>? taken = TakeSkipped();
        if (taken is not null)
        {
            ranges.AddRange(taken);
            Merge(ranges);
        }

        bool isSettled = false;
        try
        {
            PublishReceipt settled =
                ranges.Count == 0
                    ? default
                    : await partition.AppendStateAsync(
                        CursorRecords.Settled(group, ranges, UnixMillis.From(services.Time), ends: ends),
                        leadership,
                        sharesCommit
                    );
            isSettled = settled.IsOk;
            return settled.Error;
        }
        finally
        {
            if (taken is not null)
            {
                lock (gate)
                {
                    skipped.AddRange(isSettled ? [] : taken);
                    if (--writing == 0)
                    {
                        closed?.TrySetResult();
                    }
                }
            }
        }
    }

    private static void Merge(List<OffsetRange> ranges)
    {
        ranges.Sort(static (one, other) => one.First.CompareTo(other.First));
        int last = 0;
        for (int i = 1; i < ranges.Count; i++)
        {
            if (ranges[i].First <= ranges[last].End)
            {
                ranges[last] = ranges[last] with { End = Offset.Max(ranges[last].End, ranges[i].End) };
            }
            else
            {
                ranges[++last] = ranges[i];
            }
        }

        ranges.RemoveRange(last + 1, ranges.Count - last - 1);
    }

    private List<OffsetRange>? TakeSkipped()
    {
        lock (gate)
        {
            if (skipped.Count == 0 || closed is not null)
            {
                return null;
            }

            List<OffsetRange> taken = skipped.GetRange(0, Math.Min(skipped.Count, MaxSkippedPerRecord));
            skipped.RemoveRange(0, taken.Count);
            writing++;
            return taken;
        }
    }
}
