using System.Collections.Concurrent;
using GoQueue.Core;
using GoQueue.Core.Scheduling;
using GoQueue.Metadata;
using GoQueue.Metadata.Transactions;

namespace GoQueue.Broker.Transactions;

/// <summary>
/// Requests that came while the producer's transaction before was still being ended. They go on at once when this node completes it. When another node does, they see it after a pause: changes of
/// transactions wake nobody who waits for the image.
/// </summary>
internal sealed class AwaitedEnds(IMetadataLog metadata, TimeProvider time)
{
    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(2);
    private static readonly TimeSpan LongestPause = TimeSpan.FromMilliseconds(50);

    private readonly ConcurrentDictionary<ProducerId, TaskCompletionSource> awaited = new();

    /// <summary>True when no transaction of the producer is being ended; false when the time is over first.</summary>
    public async Task<bool> WaitAsync(ProducerId producer, TimeSpan atMost, CancellationToken cancellationToken)
    {
        long started = time.GetTimestamp();
        for (TimeSpan pause = FirstPause; time.GetElapsedTime(started) < atMost; pause = pause * 2 < LongestPause ? pause * 2 : LongestPause)
        {
            TaskCompletionSource woken = awaited.GetOrAdd(producer, static _ => new(TaskCreationOptions.RunContinuationsAsynchronously)); // before the look, so that no end is missed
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

    /// <summary>The image shows that its end is complete.</summary>
    public void Wake(ProducerId producer)
    {
        if (awaited.TryRemove(producer, out TaskCompletionSource? woken))
        {
            woken.TrySetResult();
        }
    }
}
