using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Kafka.Records;
using GoQueue.Testing;
using Fetch = GoQueue.Broker.Operations.FetchRequest;

namespace GoQueue.Server.Tests.Kafka;

public sealed class ReadAheadTests
{
    private readonly Reads broker = new();
    private readonly TestClock time = new();
    private readonly ReadAhead ahead;

    public ReadAheadTests()
    {
        ahead = new ReadAhead((request, _) => broker.FetchAsync(request), time);
    }

    [Fact]
    public async Task The_prefetch_of_a_paused_consumer_is_released()
    {
        await ahead.BeginAsync([From(5)], Task.CompletedTask);
        time.Advance(ReadAhead.MaxAge);

        Assert.False(Assert.Single(broker.Results).Slices[0].Buffer.TryRetain());
    }

    [Fact]
    public async Task Nothing_is_read_before_the_answer_has_left()
    {
        int begun = 0;
        TaskCompletionSource left = new();
        ReadAhead waiting = new((_, _) => throw new IOException($"read {++begun}"), time);

        await waiting.BeginAsync([From(5)], left.Task);
        Assert.Equal(0, begun);

        left.SetResult();
        await waiting.DropAsync();
        Assert.Equal(1, begun);
    }

    [Fact]
    public async Task What_was_read_ahead_is_given_once_and_only_for_the_same_request()
    {
        await ahead.BeginAsync([From(5), From(5)], Task.CompletedTask);
        FetchResult begun = Assert.Single(broker.Results);

        Assert.NotSame(begun, await ahead.FetchAsync(From(4), default));
        Assert.NotSame(begun, await ahead.FetchAsync(From(5) with { MayReadUncommitted = true }, default));
        Assert.Same(begun, await ahead.FetchAsync(From(5), default));
        Assert.NotSame(begun, await ahead.FetchAsync(From(5), default));
    }

    [Fact]
    public async Task An_old_read_and_a_refused_one_are_made_again()
    {
        await ahead.BeginAsync([From(5)], Task.CompletedTask);
        time.Advance(ReadAhead.MaxAge);
        Assert.NotSame(broker.Results[0], await ahead.FetchAsync(From(5), default));

        broker.Refusal = new Error(ErrorCode.Overloaded, "not now");
        await ahead.BeginAsync([From(6)], Task.CompletedTask);
        broker.Refusal = default;
        Assert.True((await ahead.FetchAsync(From(6), default)).IsOk);
    }

    [Fact]
    public async Task Little_is_held_and_what_nobody_asks_for_is_released()
    {
        await ahead.BeginAsync(Enumerable.Range(0, 100).Select(static offset => From(offset)), Task.CompletedTask);
        Assert.Equal(ReadAhead.MaxBytes >> 20, broker.Results.Count);

        await ahead.BeginAsync([From(200)], Task.CompletedTask);
        await ahead.DropAsync();
        Assert.All(broker.Results, static result => Assert.False(result.Slices[0].Buffer.TryRetain()));
    }

    private static Fetch From(long offset) => new(default, new Offset(offset), 1 << 20, TimeSpan.Zero);

    private sealed class Reads
    {
        public List<FetchResult> Results { get; } = [];

        public Error Refusal { get; set; }

        public ValueTask<FetchResult> FetchAsync(Fetch request)
        {
            Results.Add(
                new FetchResult
                {
                    Error = Refusal,
                    Slices = [new BufferSlice(SharedBuffer.Rent(1), 0, 1)],
                    NextOffset = request.From.Next,
                    HighWatermark = request.From.Next,
                    LogStartOffset = Offset.Zero,
                }
            );
            return new(Results[^1]);
        }
    }
}
