using GoQueue.History.Events;

namespace GoQueue.Chaos.Workloads.Groups;

/// <summary>
/// A shared group worker that acknowledges most messages. The rest it nacks, rejects, extends, releases, drops or settles late. It also
/// reuses settled or superseded receipts.
/// </summary>
internal sealed class Worker(RecordingQueueClient client, Random random)
{
    private const int MaxMessages = 100;
    private const int MaxOld = 100;
    private static readonly TimeSpan Wait = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan Between = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(1);

    private readonly List<Delivery> old = [];

    public async Task RunAsync(CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            TimeSpan visibility = TimeSpan.FromSeconds(random.Next(3) == 0 ? 2 : 5);
            IReadOnlyList<Delivery> messages = await client.PollAsync(1 + random.Next(MaxMessages), Wait, visibility);
            for (int done = 0; done < messages.Count && !stop.IsCancellationRequested; )
            {
                // Unusual settlements use one message per request, so that the response refers to that message.
                bool isUsual = random.Next(5) > 0;
                Delivery[] some = [.. messages.Skip(done).Take(isUsual ? messages.Count : 1)];
                done += some.Length;
                await (isUsual ? client.SettleAsync(Operation.Ack, some) : DoOtherwiseAsync(some, visibility, stop));
            }

            if (messages.Count > 0)
            {
                Remember(messages[random.Next(messages.Count)]);
            }

            await PauseAsync(Between, stop);
        }
    }

    private Task DoOtherwiseAsync(Delivery[] message, TimeSpan visibility, CancellationToken stop) =>
        random.Next(9) switch
        {
            0 or 1 => client.SettleAsync(Operation.Nack, message, random.Next(2) == 0 ? null : random.Next(1_000)),
            2 => client.SettleAsync(Operation.Reject, message),
            3 => client.SettleAsync(Operation.Extend, message, 0),
            4 => TakeLongerAsync(message, visibility, stop),
            5 => Task.CompletedTask, // never settled
            6 => ComeLateAsync(message, visibility, stop),
            7 => AcknowledgeTwiceAsync(message),
            _ => UseAgainAsync(message),
        };

    /// <summary>Extends the lease and acknowledges after the original lease would have expired.</summary>
    private async Task TakeLongerAsync(Delivery[] message, TimeSpan visibility, CancellationToken stop)
    {
        await client.SettleAsync(Operation.Extend, message, (int)(2 * visibility).TotalMilliseconds);
        await PauseAsync(visibility, stop);
        await client.SettleAsync(Operation.Ack, message);
    }

    private async Task ComeLateAsync(Delivery[] message, TimeSpan visibility, CancellationToken stop)
    {
        await PauseAsync(visibility + Grace, stop);
        await client.SettleAsync(Operation.Ack, message);
    }

    private async Task AcknowledgeTwiceAsync(Delivery[] message)
    {
        await client.SettleAsync(Operation.Ack, message);
        await client.SettleAsync(Operation.Ack, message);
    }

    /// <summary>Settles with a stale receipt, then acknowledges the current message.</summary>
    private async Task UseAgainAsync(Delivery[] message)
    {
        if (old.Count > 0)
        {
            Operation settlement = random.Next(4) switch
            {
                0 => Operation.Nack,
                1 => Operation.Extend,
                _ => Operation.Ack,
            };
            await client.SettleAsync(settlement, [old[random.Next(old.Count)]], settlement == Operation.Ack ? null : 1_000);
        }

        await client.SettleAsync(Operation.Ack, message);
    }

    private void Remember(Delivery message)
    {
        if (old.Count < MaxOld)
        {
            old.Add(message);
        }
        else
        {
            old[random.Next(old.Count)] = message;
        }
    }

    private static async Task PauseAsync(TimeSpan time, CancellationToken stop) =>
        await Task.Delay(time, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
}
