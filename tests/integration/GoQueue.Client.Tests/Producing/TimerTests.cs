using System.Collections.Concurrent;
using GoQueue.Client.Tests.Fixtures;
using GoQueue.Testing;

namespace GoQueue.Client.Tests.Producing;

public sealed class TimerTests
{
    /// <summary>
    /// Goal: a producer sleeps until a linger ends. The system's timers drop fractions of a millisecond, so one set to less fires at once,
    /// and the loop would go round until the time has come. Method: drafts that begin and end between the milliseconds, every due time
    /// noted.
    /// </summary>
    [Fact]
    [Trait("Speed", "Slow")]
    public async Task The_loop_waits_in_whole_milliseconds()
    {
        await using ScriptedServer server = await ScriptedServer.StartAsync();
        ScriptedPartition[] stored = server.AddTopic("t");
        TestClock time = new();
        NotingTime noting = new(time);
        await using GoQueueClient client = GoQueueClient.Connect(new GoQueueClientOptions { Address = server.Address, Time = noting });
        await using GoQueueProducer producer = client.CreateProducer(new ProducerOptions { Linger = TimeSpan.FromMilliseconds(2) });
        for (int i = 0; i < 20; i++)
        {
            await producer.EnqueueAsync("t", ProducerMessage.OfText("k", "v"));
            await Eventually.TrueAsync(
                () =>
                {
                    time.Advance(TimeSpan.FromMicroseconds(300));
                    return stored[0].End.Value == i + 1;
                },
                "it is sent when its linger is over"
            );
        }

        Assert.NotEmpty(noting.DueTimes);
        Assert.All(noting.DueTimes, due => Assert.Equal(0, due.Ticks % TimeSpan.TicksPerMillisecond));
    }

    private sealed class NotingTime(TimeProvider inner) : TimeProvider
    {
        public ConcurrentQueue<TimeSpan> DueTimes { get; } = new();

        public override long TimestampFrequency => inner.TimestampFrequency;

        public override DateTimeOffset GetUtcNow() => inner.GetUtcNow();

        public override long GetTimestamp() => inner.GetTimestamp();

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
            new NotingTimer(inner.CreateTimer(callback, state, dueTime, period), DueTimes);
    }

    private sealed class NotingTimer(ITimer inner, ConcurrentQueue<TimeSpan> dueTimes) : ITimer
    {
        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            dueTimes.Enqueue(dueTime);
            return inner.Change(dueTime, period);
        }

        public void Dispose() => inner.Dispose();

        public ValueTask DisposeAsync() => inner.DisposeAsync();
    }
}
