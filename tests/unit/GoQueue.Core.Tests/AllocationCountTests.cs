using System.Runtime;

namespace GoQueue.Core.Tests;

public sealed class AllocationCountTests
{
    /// <summary>Every allocation test relies on this setting of tests/Directory.Build.props.</summary>
    [Fact]
    public void Test_hosts_run_no_background_collections() => Assert.Equal(GCLatencyMode.Batch, GCSettings.LatencyMode);
}
