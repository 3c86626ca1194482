namespace GoQueue.Server.Tests.Fixtures;

/// <summary>Timestamps that move when the test says so.</summary>
internal sealed class StoppedTime : TimeProvider
{
    private long now = 1;

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    public override long GetTimestamp() => now;

    public void Pass(TimeSpan span) => now += span.Ticks;
}
