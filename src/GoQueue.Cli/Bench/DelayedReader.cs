using System.Diagnostics;
using GoQueue.Cli.Hosting;
using GoQueue.Client;

namespace GoQueue.Cli.Bench;

/// <summary>Consumes a benchmark's delayed messages, checks that each arrives once and records its lateness.</summary>
internal sealed class DelayedReader : IAsyncDisposable
{
    /// <summary>Due messages count as lost once nothing has arrived for this long.</summary>
    private static readonly TimeSpan IdleTimeout = TimeSpan.FromSeconds(60);

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(10);

    private readonly GoQueueClient client;
    private readonly GoQueueConsumer consumer;
    private readonly OnceCheck check = new(partitions: 1);
    private readonly LatencyHistogram lateness = new();
    private long early;

    /// <param name="session">The CLI session.</param>
    /// <param name="topic">The topic to read.</param>
    /// <param name="offsets">The start offset of each partition.</param>
    public DelayedReader(Session session, BenchTopic topic, IReadOnlyDictionary<int, long> offsets)
    {
        client = Connection.Open(session);
        consumer = client.CreateConsumer(
            new ConsumerOptions
            {
                Topic = topic.Name,
                Start = StartPosition.Earliest,
                StartOffsets = offsets,
            }
        );
    }

    public long Distinct => check.Distinct;

    /// <summary>Reads until cancelled. Cancellation does not throw.</summary>
    public async Task RunAsync(CancellationToken cancel)
    {
        try
        {
            await foreach (MessageBatch batch in consumer.ReadBatchesAsync(cancel))
            {
                long now = DateTime.UtcNow.Ticks;
                foreach (MessageView message in batch)
                {
                    if (StampedPayload.TryRead(message.Value, out StampedPayload stamp))
                    {
                        check.See(0, stamp);
                        lateness.Record((now - stamp.DueTicks) * TimeSpan.NanosecondsPerTick);
                        early += now < stamp.DueTicks ? 1 : 0;
                    }
                }
            }
        }
        catch (OperationCanceledException)
        {
            // Cancellation is the normal way to stop.
        }
    }

    /// <summary>Waits until the given number of messages has arrived or delivery stalls.</summary>
    public async Task ReachAsync(long wanted, DateTimeOffset firstDue, CancellationToken cancel)
    {
        long seen = -1;
        for (
            long since = Stopwatch.GetTimestamp();
            Distinct < wanted && !cancel.IsCancellationRequested && Stopwatch.GetElapsedTime(since) < IdleTimeout;

        )
        {
            if (Distinct != seen || DateTimeOffset.UtcNow < firstDue)
            {
                (seen, since) = (Distinct, Stopwatch.GetTimestamp());
            }

            await Task.Delay(PollInterval, CancellationToken.None);
        }
    }

    /// <summary>Adds the results to the report. Returns true if every message arrived exactly once and none arrived early.</summary>
    public bool AddTo(BenchReport report, long expected)
    {
        report.Latency("latenessMs", lateness);
        bool isComplete = Distinct == expected && check.Repeated == 0 && early == 0;
        report
            .Add("verification")
            .Flag("complete", isComplete)
            .Number("expected", expected, 0)
            .Number("received", Distinct, 0)
            .Number("again", check.Repeated, 0)
            .Number("early", early, 0);
        return isComplete;
    }

    public async ValueTask DisposeAsync()
    {
        await consumer.DisposeAsync();
        await client.DisposeAsync();
    }
}
