using System.Collections.Concurrent;

namespace GoQueue.Client.Tests;

public sealed class ResultWaitsTests
{
    [Fact]
    public async Task Many_result_waits_take_short_turns()
    {
        ResultWaits waits = new();
        ConcurrentQueue<int> polls = new();
        TaskCompletionSource<bool> ended = new();

        Task all = Task.WhenAll(Enumerable.Range(0, 1000).Select(_ => waits.TakeTurnAsync(LookUpAsync, CancellationToken.None)));

        Assert.Equal((ResultWaits.MaxLookups, 30_000, ResultWaits.TurnMillis), (polls.Count, polls.First(), polls.Last()));
        ended.SetResult(true);
        await all;

        Task<bool> LookUpAsync(int millis)
        {
            polls.Enqueue(millis);
            return ended.Task;
        }
    }
}
