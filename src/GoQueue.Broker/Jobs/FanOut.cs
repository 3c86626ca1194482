using GoQueue.Core.Scheduling;

namespace GoQueue.Broker.Jobs;

/// <summary>Sends requests to many partitions, with a bounded number in flight.</summary>
internal static class FanOut
{
    private const int MaxConcurrentRequests = 64;

    public static async Task<TResult[]> EachAsync<T, TResult>(T[] items, Func<T, Task<TResult>> run)
    {
        TResult[] results = new TResult[items.Length];
        foreach (int[] some in Enumerable.Range(0, items.Length).Chunk(MaxConcurrentRequests))
        {
            await TaskWaiting.AllAsync(some.Select(async i => results[i] = await run(items[i])));
        }

        return results;
    }
}
