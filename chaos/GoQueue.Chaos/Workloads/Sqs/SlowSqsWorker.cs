using GoQueue.Harness;
using GoQueue.History.Events;

namespace GoQueue.Chaos.Workloads.Sqs;

/// <summary>An SQS consumer that holds messages for longer than a failover takes, or settles them after their visibility timeout.</summary>
internal sealed class SlowSqsWorker(RecordingSqsClient client, Random random)
{
    private const double ReceivesPerSecond = 2;
    private const int MaxMessages = 2;
    private const int LongSeconds = 12;
    private const int ShortSeconds = 2;
    private static readonly TimeSpan Work = TimeSpan.FromSeconds(LongSeconds - 2);

    /// <summary>Beyond the short timeout and the clock error bound.</summary>
    private static readonly TimeSpan Late = TimeSpan.FromSeconds(ShortSeconds + 1);

    public Task RunAsync(CancellationToken stop) =>
        new Pace(ReceivesPerSecond).RunAsync(() => random.Next(2) == 0 ? HoldAsync(stop) : SettleLateAsync(stop), stop);

    private async Task HoldAsync(CancellationToken stop)
    {
        bool extends = random.Next(2) == 0;
        IReadOnlyList<Delivery> messages = await client.ReceiveAsync(MaxMessages, extends ? ShortSeconds : LongSeconds);
        if (messages.Count == 0)
        {
            return;
        }

        if (extends)
        {
            await client.ChangeVisibilityAsync(messages, LongSeconds);
        }

        await Task.Delay(Work, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await client.DeleteAsync(messages);
    }

    private async Task SettleLateAsync(CancellationToken stop)
    {
        IReadOnlyList<Delivery> messages = await client.ReceiveAsync(MaxMessages, ShortSeconds);
        if (messages.Count == 0)
        {
            return;
        }

        await Task.Delay(Late, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await (random.Next(2) == 0 ? client.DeleteAsync(messages) : client.ChangeVisibilityAsync(messages, random.Next(2) * ShortSeconds));
    }
}
