using GoQueue.Broker.Quotas;

namespace GoQueue.Broker.Tests.Quotas;

public sealed class WritingTenantsTests
{
    [Fact]
    public void A_tenant_writes_in_pieces_until_others_have_written_nothing_for_a_while()
    {
        StoppedTime time = new();
        WritingTenants writing = new(time);
        Assert.Equal(int.MaxValue, writing.RecordWrite("loud"));
        Assert.Equal(int.MaxValue, writing.RecordWrite("loud"));
        Assert.False(writing.AreSeveral);

        Assert.Equal(WritingTenants.PieceBytes, writing.RecordWrite("quiet"));
        Assert.Equal(WritingTenants.PieceBytes, writing.RecordWrite("loud"));
        Assert.True(writing.AreSeveral);

        time.Now += WritingTenants.SharedWindow.Ticks;
        Assert.False(writing.AreSeveral);
        Assert.Equal(int.MaxValue, writing.RecordWrite("loud"));
    }

    private sealed class StoppedTime : TimeProvider
    {
        public long Now { get; set; } = 1;

        public override long TimestampFrequency => TimeSpan.TicksPerSecond;

        public override long GetTimestamp() => Now;
    }
}
