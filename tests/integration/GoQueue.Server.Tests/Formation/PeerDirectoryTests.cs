using GoQueue.Consensus;
using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Metadata.Quorum;
using GoQueue.Server.Peers;
using GoQueue.Server.Peers.Formation;
using GoQueue.Server.Tests.Fixtures;
using GoQueue.Server.Tests.Forwarding;
using GoQueue.Server.Tests.Peers;
using GoQueue.Testing;

namespace GoQueue.Server.Tests.Formation;

public sealed class PeerDirectoryTests
{
    /// <summary>
    /// The leader of a cluster whose first members are all gone or follow is none of those that a new node was told of, and waits for an
    /// answer to its first message.
    /// </summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_node_with_an_empty_log_makes_a_link_to_whoever_of_its_cluster_calls_it(bool callsFirst)
    {
        await using PeerNodes nodes = new();
        PeerTransport joining = await nodes.StartAsync("n1", cluster: "c");
        PeerTransport leader = await nodes.StartAsync("n7", cluster: "c");
        Func<NodeId, PeerLinkState?> links = PeerNodes.Watch(joining);
        FoundingMembers quorum = new(new QuorumMember(joining.Self, Guid.NewGuid(), "127.0.0.1", joining.Endpoint.Port));
        PeerDirectory directory = new(
            joining,
            [],
            new Genesis("c", quorum.Voters, []),
            new ShownMetadata(),
            quorum,
            Guid.NewGuid(),
            () => joining.Callers,
            TimeProvider.System
        );
        using CancellationTokenSource stop = new();
        Task? running = callsFirst ? null : directory.RunAsync(stop.Token);
        leader.SetPeers([PeerNodes.AddressOf(joining)]);
        await Eventually.TrueAsync(() => joining.Callers.Count == 1, "the leader has called");
        running ??= directory.RunAsync(stop.Token);
        await Eventually.TrueAsync(() => links(leader.Self) == PeerLinkState.Up, "it is called back");
        await stop.CancelAsync();
        await running;
    }
}
