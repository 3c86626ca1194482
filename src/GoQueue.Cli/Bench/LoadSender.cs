using System.Diagnostics;
using GoQueue.Client;
using GoQueue.Platform;

namespace GoQueue.Cli.Bench;

/// <summary>
/// One sender of a load on a thread of its own. Per message it stamps a reused value and calls the client's enqueue path, which copies it
/// into a batch: nothing is allocated and nothing awaited, so the generator costs far less than what it measures.
/// </summary>
internal sealed class LoadSender
{
    /// <summary>Tag of messages that are not measured.</summary>
    public const long Unmeasured = -1;

    // Sleep time when the producer's buffer is full. The buffer takes much longer than this to drain.
    private const long BufferFullBackoffNanos = 100_000;

    // After this many failed attempts, the sender calls EnqueueAsync, which reports the cause.
    private const int MaxEnqueueAttempts = 20_000;

    // Hex digits of the per-partition sequence number in a message ID.
    private const int IdDigits = 10;

    private readonly LoadPlan plan;
    private readonly int number;
    private readonly GoQueueProducer producer;
    private readonly CancellationToken cancel;
    private readonly TaskCompletionSource finished = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly byte[] value;
    private readonly long[] sequences;
    private readonly string[] idsOf; // message ID prefix per partition
    private readonly AckRecorder recorder;
    private readonly long measureFrom;
    private long sent;
    private bool accepted;

    /// <param name="plan">The whole load; this sender does its share.</param>
    /// <param name="number">Number of the sender, from 0.</param>
    /// <param name="producer">The producer that publishes the messages.</param>
    /// <param name="recorder">Receives the delivery reports. The load ends early if a message fails permanently.</param>
    /// <param name="measureFrom">The start of the measurement, in Stopwatch ticks.</param>
    /// <param name="cancel">Ends the load early.</param>
    public LoadSender(LoadPlan plan, int number, GoQueueProducer producer, AckRecorder recorder, long measureFrom, CancellationToken cancel)
    {
        this.plan = plan;
        this.number = number;
        this.producer = producer;
        this.recorder = recorder;
        this.measureFrom = measureFrom;
        this.cancel = cancel;
        value = StampedPayload.NewValue(plan.Size, number + 1);
        sequences = new long[plan.Partitions];
        idsOf = [.. Enumerable.Range(0, plan.HasIds ? plan.Partitions : 0).Select(partition => $"{measureFrom:x}-{number}-{partition}-")];
    }

    /// <summary>Measured messages handed to the client so far.</summary>
    public long Sent => Volatile.Read(ref sent);

    private long StartTicks => measureFrom - (long)(plan.WarmUp.TotalSeconds * Stopwatch.Frequency);

    /// <summary>Starts the thread; the task ends when everything is handed to the client.</summary>
    public Task Start()
    {
        Thread thread = new(Run) { IsBackground = true, Name = $"load {number}" };
        thread.Start();
        return finished.Task;
    }

    private void Run()
    {
        try
        {
            if (plan.Rate is { } rate)
            {
                SendOpenLoop(rate / plan.Producers);
            }
            else
            {
                SendSaturated();
            }

            finished.SetResult();
        }
        catch (Exception e)
        {
            finished.SetException(e);
        }
    }

    // Each message has a fixed send time. Any delay in sending counts toward its latency.
    private void SendOpenLoop(double perSecond)
    {
        // Senders take turns instead of all sending in the same instant.
        OpenLoopPacer pacer = new(StartTicks + (long)(Stopwatch.Frequency / perSecond * number / plan.Producers), perSecond);
        for (long n = 0; ; n++)
        {
            long due = pacer.DueAt(n);
            if (IsOver(due))
            {
                return;
            }

            OpenLoopPacer.WaitUntil(due);
            Send((int)(n % plan.Partitions), due);
        }
    }

    private void SendSaturated()
    {
        OpenLoopPacer.WaitUntil(StartTicks);
        for (long n = 0; ; n++)
        {
            long now = Stopwatch.GetTimestamp();
            if (IsOver(now))
            {
                return;
            }

            Send((int)(n % plan.Partitions), now);
        }
    }

    private bool IsOver(long due)
    {
        if (cancel.IsCancellationRequested || recorder.Tally.Failed > 0)
        {
            return true;
        }

        if (plan.Messages is { } total)
        {
            long share = (total / plan.Producers) + (number < total % plan.Producers ? 1 : 0);
            return sent >= share;
        }

        return due >= measureFrom + (long)(plan.Duration!.Value.TotalSeconds * Stopwatch.Frequency);
    }

    private void Send(int partition, long due)
    {
        bool measured = due >= measureFrom;
        ProducerMessage message = Next(partition, due);
        int rejections = 0;
        while (!producer.TryEnqueue(plan.Topic, message, measured ? due : Unmeasured))
        {
            if (cancel.IsCancellationRequested || recorder.Tally.Failed > 0)
            {
                return;
            }

            // The first message must wait for topic metadata. The non-blocking path reports failure without a reason.
            if (accepted && ++rejections < MaxEnqueueAttempts)
            {
                NativeProcess.Pause(BufferFullBackoffNanos);
                continue;
            }

            WaitForBufferSpace(message, measured ? due : Unmeasured);
            break;
        }

        accepted = true;
        sent += measured ? 1 : 0;
    }

    // Polling is acceptable because this is a dedicated thread.
    private void WaitForBufferSpace(in ProducerMessage message, long tag)
    {
        Task waiting = producer.EnqueueAsync(plan.Topic, message, tag, cancel).AsTask();
        while (!waiting.IsCompleted)
        {
            NativeProcess.Pause(BufferFullBackoffNanos);
        }

        if (waiting.Exception is { } failure)
        {
            throw failure.GetBaseException();
        }
    }

    private ProducerMessage Next(int partition, long due)
    {
        long sequence = sequences[partition]++;
        new StampedPayload(number, sequence, due).WriteTo(value);
        return new ProducerMessage
        {
            Value = value,
            Partition = partition,
            MessageId = plan.HasIds ? IdOf(partition, sequence) : null,
        };
    }

    private string IdOf(int partition, long sequence) =>
        string.Create(idsOf[partition].Length + IdDigits, (Start: idsOf[partition], Sequence: sequence), static (text, id) =>
        {
            id.Start.CopyTo(text);
            for (int digit = 0; digit < IdDigits; digit++)
            {
                text[^(digit + 1)] = "0123456789abcdef"[(int)(id.Sequence >> (4 * digit)) & 15];
            }
        });
}
