using System.Runtime.CompilerServices;
using GoQueue.Cli.Consume;
using GoQueue.Cli.Output;

namespace GoQueue.Cli.Tests.Consume;

public sealed class MessageStepsTests
{
    [Fact]
    public async Task What_goes_wrong_while_the_next_message_is_awaited_is_what_is_reported()
    {
        using CancellationTokenSource reading = new();
        await Assert.ThrowsAsync<BrokenPipeException>(async () =>
        {
            await using IAsyncEnumerator<int> messages = Silence(reading.Token).GetAsyncEnumerator(CancellationToken.None);
            await messages.NextAsync(() => throw new BrokenPipeException(), reading);
        });
    }

    private static async IAsyncEnumerable<int> Silence([EnumeratorCancellation] CancellationToken cancel)
    {
        await Task.Delay(Timeout.InfiniteTimeSpan, cancel);
        yield return 1;
    }
}
