using System.Diagnostics;
using GoQueue.Cli.Hosting;
using GoQueue.Client;

namespace GoQueue.Cli.Bench;

/// <summary>A benchmark worker that receives a group's messages and acknowledges each one.</summary>
internal sealed class QueueWorker : IAsyncDisposable
{
    /// <summary>One in this many acknowledgements is awaited to measure its latency.</summary>
    private const int Sampled = 32;

    private static readonly double NanosPerTick = 1e9 / Stopwatch.Frequency;

    private readonly GoQueueClient client;
    private readonly GoQueueGroupConsumer consumer;
    private readonly OnceCheck check;
    private readonly Lock gate = new();
    private long messages;
    private long measureFrom;

    public QueueWorker(Session session, GroupConsumerOptions options, OnceCheck check)
    {
        this.check = check;
        client = Connection.Open(session);
        consumer = client.CreateGroupConsumer(options with { OnSettleFailed = failure => Failures += failure.Count });
    }

    /// <summary>The time from acknowledging a measured message until the broker confirms that the acknowledgement is durable.</summary>
    public LatencyHistogram Acknowledged { get; } = new();

    /// <summary>The time from a message's scheduled send until it was received.</summary>
    public LatencyHistogram Received { get; } = new();

    public long Messages => Interlocked.Read(ref messages);

    /// <summary>The number of failed acknowledgements.</summary>
    public long Failures { get; private set; }

    public long Bytes { get; private set; }

    /// <summary>
    /// The arrival time of the first message, in Stopwatch ticks. <c>LastTicks</c> is the time of the last acknowledgement response.
    /// </summary>
    public long FirstTicks { get; private set; }

    public long LastTicks { get; private set; }

    /// <summary>Only messages due from here on are measured (Stopwatch ticks).</summary>
    public long MeasureFrom
    {
        set => Interlocked.Exchange(ref measureFrom, value);
    }

    /// <summary>Consumes until cancelled. Cancellation does not throw.</summary>
    public async Task RunAsync(CancellationToken cancel)
    {
        try
        {
            await foreach (GroupMessage message in consumer.ReadAsync(cancel))
            {
                See(message);
            }
        }
        catch (OperationCanceledException)
        {
            // Cancellation is the normal way to stop.
        }

        await consumer.FlushAsync(CancellationToken.None);
    }

    public async ValueTask DisposeAsync()
    {
        await consumer.DisposeAsync();
        await client.DisposeAsync();
    }

    private void See(GroupMessage message)
    {
        long now = Stopwatch.GetTimestamp();
        FirstTicks = FirstTicks == 0 ? now : FirstTicks;
        Bytes += message.Value?.Length ?? 0;
        long from = Interlocked.Read(ref measureFrom);
        bool isMeasured = from == 0;
        if (StampedPayload.TryRead(message.Value, out StampedPayload stamp))
        {
            check.See(message.Partition, stamp);
            if (from > 0 && stamp.DueTicks >= from)
            {
                isMeasured = true;
                Received.Record((long)((now - stamp.DueTicks) * NanosPerTick));
            }
        }

        if (Interlocked.Increment(ref messages) % Sampled == 0)
        {
            _ = MeasureAsync(message, now, isMeasured);
        }
        else
        {
            message.Ack();
        }
    }

    private async Task MeasureAsync(GroupMessage message, long start, bool isMeasured)
    {
        try
        {
            await message.AckAsync();
        }
        catch (GoQueueException)
        {
            return; // counted by OnSettleFailed
        }

        long now = Stopwatch.GetTimestamp();
        lock (gate)
        {
            if (isMeasured)
            {
                Acknowledged.Record((long)((now - start) * NanosPerTick));
            }

            LastTicks = Math.Max(LastTicks, now);
        }
    }
}
