using GoQueue.Broker.Operations;
using Fetch = GoQueue.Broker.Operations.FetchRequest;

namespace GoQueue.Kafka.Records;

/// <summary>
/// What a connection that is behind will ask for next, read while it works on the last answer. A client has one fetch under way, so it and the disk would wait for each other in turns. One user at a time.
/// </summary>
internal sealed class ReadAhead(Func<Fetch, CancellationToken, ValueTask<FetchResult>> fetch, TimeProvider time)
{
    /// <summary>Asked for by all reads that are held; a connection that pauses keeps that much.</summary>
    public const int MaxBytes = 8 << 20;

    /// <summary>After so long a read is made again: it tells the ends of the partition as they were.</summary>
    public static readonly TimeSpan MaxAge = TimeSpan.FromSeconds(1);

    private readonly Dictionary<Fetch, Task<FetchResult>> reads = [];
    private long began;

    /// <summary>The read that was begun for just this, or a new one.</summary>
    public async ValueTask<FetchResult> FetchAsync(Fetch request, CancellationToken cancellationToken)
    {
        if (time.GetElapsedTime(began) < MaxAge && reads.Remove(request, out Task<FetchResult>? begun))
        {
            FetchResult read = await begun;
            if (read.IsOk)
            {
                return read;
            }

            read.Dispose(); // it may be mended by now
        }

        return await fetch(request, cancellationToken);
    }

    /// <summary>Begins the first of them, and drops what was read before and not asked for.</summary>
    /// <param name="next">None of them waits.</param>
    /// <param name="answered">They begin behind it: before, they would take processors from sending the answer that the client waits for.</param>
    public async ValueTask BeginAsync(IEnumerable<Fetch> next, Task answered)
    {
        await DropAsync();
        began = time.GetTimestamp();
        long room = MaxBytes;
        foreach (Fetch request in next.Distinct().TakeWhile(request => (room -= request.MaxBytes) >= 0))
        {
            reads.Add(request, ReadAsync(request));
        }

        async Task<FetchResult> ReadAsync(Fetch request)
        {
            await answered;
            return await fetch(request, CancellationToken.None);
        }
    }

    public async ValueTask DropAsync()
    {
        foreach (Task<FetchResult> read in reads.Values)
        {
            await ((Task)read).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing); // nobody wants it, nor to know why it failed
            if (read.IsCompletedSuccessfully)
            {
                (await read).Dispose();
            }
        }

        reads.Clear();
    }
}
