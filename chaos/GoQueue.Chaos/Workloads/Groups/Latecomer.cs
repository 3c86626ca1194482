using GoQueue.History.Events;

namespace GoQueue.Chaos.Workloads.Groups;

/// <summary>
/// A worker that always settles after its lease has expired, when another worker may hold or have finished the message. It settles one
/// message per request, so that each response refers to one receipt.
/// </summary>
internal sealed class Latecomer(RecordingQueueClient client, Random random)
{
    private const int MaxMessages = 6;
    private static readonly TimeSpan Wait = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan Visibility = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan Late = TimeSpan.FromMilliseconds(1_200); // the lease, the clock error bound and a margin

    public async Task RunAsync(CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            IReadOnlyList<Delivery> messages = await client.PollAsync(MaxMessages, Wait, Visibility);
            await Task.Delay(Late, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            foreach (Delivery message in messages)
            {
                await client.SettleAsync(
                    random.Next(6) switch
                    {
                        0 => Operation.Nack,
                        1 => Operation.Reject,
                        _ => Operation.Ack,
                    },
                    [message]
                );
            }
        }
    }
}
