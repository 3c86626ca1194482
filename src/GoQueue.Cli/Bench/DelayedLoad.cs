using System.Runtime.InteropServices;
using GoQueue.Client;

namespace GoQueue.Cli.Bench;

/// <summary>
/// Assigns delayed messages to publish calls. Each call contains due times from across the whole range. The stamp holds the due time in UTC
/// ticks, because delivery uses that clock.
/// </summary>
internal sealed class DelayedLoad(long messages, int perCall, DateTimeOffset first, double duePerSecond, int size)
{
    public DateTimeOffset First => first;

    public double DuePerSecond => duePerSecond;

    public long Calls { get; } = (messages + perCall - 1) / perCall;

    /// <summary>Allocates the message buffer for one producer.</summary>
    public (ProducerMessage Message, DateTimeOffset DeliverAt)[] NewCall()
    {
        byte[] values = StampedPayload.NewValue(size * perCall, seed: 1);
        return [.. Enumerable.Range(0, perCall).Select(i => (new ProducerMessage(null, values.AsMemory(i * size, size)), first))];
    }

    public ArraySegment<(ProducerMessage Message, DateTimeOffset DeliverAt)> Fill(
        (ProducerMessage Message, DateTimeOffset DeliverAt)[] call,
        long number
    )
    {
        int count = 0;
        for (long n = number; n < messages; n += Calls, count++)
        {
            DateTimeOffset dueAt = DateTimeOffset.FromUnixTimeMilliseconds(
                first.ToUnixTimeMilliseconds() + (long)(n / duePerSecond * 1000)
            );
            new StampedPayload(0, n, dueAt.Ticks).WriteTo(MemoryMarshal.AsMemory(call[count].Message.Value!.Value).Span);
            call[count].DeliverAt = dueAt;
        }

        return new(call, 0, count);
    }
}
