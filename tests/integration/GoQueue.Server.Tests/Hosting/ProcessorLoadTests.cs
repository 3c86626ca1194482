using GoQueue.Server.Runtime;
using GoQueue.Testing;

namespace GoQueue.Server.Tests.Hosting;

public sealed class ProcessorLoadTests
{
    [Theory]
    [InlineData("cpu  1080 0 110 5010 100 0 0 0 0 0", true)]
    [InlineData("cpu  1040 0 100 5010 100 0 0 50 0 0", true)] // withheld by the host
    [InlineData("cpu  1050 0 100 5050 100 0 0 0 0 0", false)]
    [InlineData("cpu  1040 0 100 5000 160 0 0 0 0 0", false)] // waiting for the disk
    [InlineData("cpu  1000 0 100 5000 100 0 0 0 0 0", false)] // a sandbox whose numbers stand still
    [InlineData("cpu", false)]
    [InlineData(null, false)]
    public void The_machine_is_busy_when_little_was_idle_since_the_last_look(string? second, bool isBusy)
    {
        TestClock time = new();
        Queue<string?> lines = new(["cpu  1000 0 100 5000 100 0 0 0 0 0", second]);
        CpuLoad load = new(time, lines.Dequeue);
        time.Advance(TimeSpan.FromSeconds(1));
        Assert.False(load.IsBusy());

        time.Advance(TimeSpan.FromSeconds(1));
        Assert.Equal(isBusy, load.IsBusy());
        Assert.Equal(isBusy, load.IsBusy()); // without another look
    }
}
