using System.Collections.Concurrent;
using GoQueue.Core;
using GoQueue.Core.Scheduling;
using GoQueue.Metadata;
using GoQueue.Metadata.Transactions;

namespace GoQueue.Broker.Transactions;

/// <summary>
/// Parks requests that arrive while the producer's previous transaction is still completing. They resume immediately if this node completes
/// it. Otherwise they poll with a backoff, because transaction changes do not wake metadata waiters.
/// </summary>
internal sealed class AwaitedEnds(IMetadataLog metadata, TimeProvider time)
{
    private static readonly TimeSpan InitialBackoff = TimeSpan.FromMilliseconds(2);
    private static readonly TimeSpan MaxBackoff = TimeSpan.FromMilliseconds(50);

    private readonly ConcurrentDictionary<ProducerId, TaskCompletionSource> awaited = new();

    /// <summary>Waits until the producer has no completing transaction. Returns false on timeout.</summary>
    public async Task<bool> WaitAsync(ProducerId producer, TimeSpan atMost, CancellationToken cancellationToken)
    {
        long started = time.GetTimestamp();
        for (
            TimeSpan pause = InitialBackoff;
            time.GetElapsedTime(started) < atMost;
            pause = pause * 2 < MaxBackoff ? pause * 2 : MaxBackoff
        )
        {
            // register before checking, so that no wake-up is missed
            TaskCompletionSource woken = awaited.GetOrAdd(producer, static _ => new(TaskCreationOptions.RunContinuationsAsynchronously));
            bool isEnding = metadata.Image.Transactions.TryGet(producer, out TransactionImage? known) && known.IsEnding;
            await woken.CompletedAsync(isEnding ? pause : TimeSpan.Zero, time, cancellationToken);
            awaited.TryRemove(new KeyValuePair<ProducerId, TaskCompletionSource>(producer, woken));
            cancellationToken.ThrowIfCancellationRequested();
            if (!isEnding)
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Wakes a producer's waiters once the image shows its transaction as complete.</summary>
    public void Wake(ProducerId producer)
    {
        if (awaited.TryRemove(producer, out TaskCompletionSource? woken))
        {
            woken.TrySetResult();
        }
    }
}
