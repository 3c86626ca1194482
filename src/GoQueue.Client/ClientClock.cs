using GoQueue.Core;

namespace GoQueue.Client;

/// <summary>Provides wall-clock time and the elapsed time since the client was created, in 100 ns ticks, from one time provider.</summary>
internal sealed class ClientClock(TimeProvider time)
{
    private readonly long origin = time.GetTimestamp();

    public TimeProvider Time => time;

    /// <summary>Monotonic elapsed time.</summary>
    public long Ticks => time.GetElapsedTime(origin).Ticks;

    public UnixMillis Wall => UnixMillis.From(time);
}
