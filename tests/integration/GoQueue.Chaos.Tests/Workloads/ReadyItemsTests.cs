using System.Threading.Channels;
using GoQueue.Chaos.Workloads;

namespace GoQueue.Chaos.Tests.Workloads;

/// <summary>Readers that took one batch a look saw a tenth of the log: each look takes all that is there.</summary>
public sealed class ReadyItemsTests : IAsyncDisposable
{
    private const int All = int.MaxValue;
    private readonly Channel<int> channel = Channel.CreateUnbounded<int>();
    private readonly IAsyncEnumerator<int> source;
    private readonly ReadyItems<int> ready;
    private readonly List<int> taken = [];

    public ReadyItemsTests()
    {
        source = channel.Reader.ReadAllAsync().GetAsyncEnumerator();
        ready = new ReadyItems<int>(source);
    }

    public async ValueTask DisposeAsync()
    {
        channel.Writer.TryComplete();
        await ready.EndAsync();
        await source.DisposeAsync();
    }

    [Fact]
    public async Task One_look_takes_all_that_is_there()
    {
        Write(0, 1000);
        Assert.Equal(1000, await TakeAsync());
        Write(1000, 5);
        Assert.Equal(5, await TakeAsync());
        Assert.Equal(Enumerable.Range(0, 1005), taken);
        Assert.Equal(0, await TakeAsync(patience: TimeSpan.Zero));
        Assert.False(ready.HasEnded);
    }

    [Fact]
    public async Task A_look_ends_at_its_bound_and_the_next_one_goes_on()
    {
        Write(0, 30);
        Assert.Equal(20, await TakeAsync(most: 20));
        Assert.Equal(10, await TakeAsync(most: 20));
        Assert.Equal(Enumerable.Range(0, 30), taken);
    }

    [Fact]
    public async Task A_failure_comes_after_what_was_there_before_it()
    {
        Write(0, 3);
        channel.Writer.Complete(new InvalidDataException("lost"));
        Assert.Equal(3, await TakeAsync());
        await Assert.ThrowsAsync<InvalidDataException>(() => TakeAsync());
    }

    [Fact]
    public async Task The_end_is_told()
    {
        Write(0, 3);
        channel.Writer.Complete();
        Assert.Equal(3, await TakeAsync());
        Assert.True(ready.HasEnded);
    }

    private void Write(int from, int count)
    {
        for (int i = 0; i < count; i++)
        {
            Assert.True(channel.Writer.TryWrite(from + i));
        }
    }

    private Task<int> TakeAsync(TimeSpan? patience = null, int most = All) =>
        ready.TakeAsync(
            patience ?? TimeSpan.FromSeconds(30),
            item =>
            {
                taken.Add(item);
                return 1;
            },
            most
        );
}
