using System.Collections.Concurrent;
using GoQueue.Broker.Operations;
using Fetch = GoQueue.Broker.Operations.FetchRequest;

namespace GoQueue.Kafka.Records;

/// <summary>
/// Prefetches for a lagging consumer while it processes the previous response. A client has only one fetch in flight, so the client and the
/// disk would otherwise wait for each other. Not thread-safe.
/// </summary>
internal sealed class ReadAhead(Func<Fetch, CancellationToken, ValueTask<FetchResult>> fetch, TimeProvider time)
{
    /// <summary>The maximum total size requested by prefetches.</summary>
    public const int MaxBytes = 8 << 20;

    /// <summary>Older prefetches are read again, because their start and end offsets are stale.</summary>
    public static readonly TimeSpan MaxAge = TimeSpan.FromSeconds(1);

    private readonly ConcurrentDictionary<Fetch, Task<FetchResult>> reads = new(concurrencyLevel: 1, capacity: 1);
    private ITimer? expiry;
    private long began;

    /// <summary>The state records that earlier fetches have read beyond the consumer's positions.</summary>
    public SkippedRecords Skipped { get; init; } = new();

    /// <summary>Returns the matching prefetched result, or starts a new read.</summary>
    public async ValueTask<FetchResult> FetchAsync(Fetch request, CancellationToken cancellationToken)
    {
        if (time.GetElapsedTime(began) < MaxAge && reads.TryRemove(request, out Task<FetchResult>? begun))
        {
            FetchResult read = await begun;
            if (read.IsOk)
            {
                return read;
            }

            read.Dispose(); // the error may have cleared by now
        }

        return await fetch(request, cancellationToken);
    }

    /// <summary>Discards unused prefetches and starts as many new ones as fit the size limit.</summary>
    /// <param name="next">The predicted fetches. None of them waits for new data.</param>
    /// <param name="answered">
    /// Completes when the current response is sent. Prefetching starts afterwards, so it does not compete with sending for CPU.
    /// </param>
    public async ValueTask BeginAsync(IEnumerable<Fetch> next, Task answered)
    {
        await DropAsync();
        began = time.GetTimestamp();
        long room = MaxBytes;
        foreach (Fetch request in next.Distinct().TakeWhile(request => (room -= request.MaxBytes) >= 0))
        {
            reads[request] = ReadAsync(request);
        }

        if (!reads.IsEmpty)
        {
            // A paused consumer would otherwise keep the buffers until it disconnects.
            expiry?.Dispose();
            expiry = time.CreateTimer(static self => _ = ((ReadAhead)self!).DropAsync().AsTask(), this, MaxAge, Timeout.InfiniteTimeSpan);
        }

        async Task<FetchResult> ReadAsync(Fetch request)
        {
            await answered;
            return await fetch(request, CancellationToken.None);
        }
    }

    public async ValueTask DropAsync()
    {
        foreach (Fetch request in reads.Keys)
        {
            if (!reads.TryRemove(request, out Task<FetchResult>? read))
            {
                continue;
            }

            await ((Task)read).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing); // the result and any failure are irrelevant
            if (read.IsCompletedSuccessfully)
            {
                (await read).Dispose();
            }
        }
    }
}
