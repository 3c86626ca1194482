using System.Reflection;
using DotNext.IO.Log;
using DotNext.Net.Cluster.Consensus.Raft;
using GoQueue.Consensus.DotNext;

namespace GoQueue.Consensus.Tests.DotNextEngine;

public sealed class TrailTests
{
    /// <summary>
    /// Nodes with different versions of DotNext talk to each other while a cluster is updated. What they say has no version of its own.
    /// </summary>
    [Fact]
    public void Another_version_of_DotNext_comes_with_a_look_at_its_protocol()
    {
        Version used = typeof(RaftCluster).Assembly.GetName().Version!;

        Assert.True(
            used is { Major: 6, Minor: 12 },
            $"DotNext.Net.Cluster is at {used}: raise PeerStreams.Version if its messages differ from those of 6.12, then name the new version here"
        );
    }

    /// <summary>
    /// A member that a later version adds would be answered by the dormant base class, which has no log and was never constructed.
    /// </summary>
    [Theory]
    [InlineData(typeof(IPersistentState))]
    [InlineData(typeof(IAuditTrail))]
    [InlineData(typeof(IAuditTrail<IRaftLogEntry>))]
    public void Only_the_storage_of_members_is_left_to_the_base_class(Type port)
    {
        InterfaceMapping map = typeof(DotNextLogAdapter).GetInterfaceMap(port);

        string[] inherited =
        [
            .. map
                .InterfaceMethods.Zip(map.TargetMethods)
                .Where(pair => !pair.First.IsStatic && pair.Second?.DeclaringType != typeof(DotNextLogAdapter))
                .Select(pair => pair.First.Name)
                .Where(name => name is not ("get_ConfigurationStorage" or "set_ConfigurationStorage")),
        ];

        Assert.Equal(port == typeof(IAuditTrail<IRaftLogEntry>) ? ["DotNext.IO.Log.IAuditTrail.ReadAsync"] : [], inherited);
    }
}
