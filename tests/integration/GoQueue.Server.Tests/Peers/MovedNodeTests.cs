using GoQueue.Consensus.Formation;
using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Server.Hosting;
using GoQueue.Server.Peers;
using GoQueue.Server.Peers.Formation;
using GoQueue.Server.Tests.Fixtures;
using GoQueue.Testing;
using Microsoft.Extensions.Logging.Abstractions;

namespace GoQueue.Server.Tests.Peers;

/// <summary>Nodes come back with other addresses, and what others know of them is old.</summary>
public sealed class MovedNodeTests : IAsyncDisposable
{
    private readonly PeerNodes nodes = new();

    public ValueTask DisposeAsync() => nodes.DisposeAsync();

    [Fact]
    public async Task All_addresses_that_are_known_are_tried_in_turn()
    {
        (PeerTransport a, PeerTransport b, Func<NodeId, PeerLinkState?> links) = await PairAsync();
        a.SetPeers([Old(b), PeerNodes.AddressOf(b)]);
        await Eventually.TrueAsync(() => links(b.Self) == PeerLinkState.Up, "it is reached where it is now");
    }

    [Fact]
    public async Task A_node_that_calls_is_called_back_where_it_says_it_is()
    {
        (PeerTransport a, PeerTransport b, Func<NodeId, PeerLinkState?> links) = await PairAsync();
        a.SetPeers([Old(b)]);
        await Eventually.TrueAsync(() => links(b.Self) == PeerLinkState.Refused, "nobody is there any more");
        b.SetPeers([PeerNodes.AddressOf(a)]);
        await Eventually.TrueAsync(() => links(b.Self) == PeerLinkState.Up, "it is called back");
        a.SetPeers([Old(b)]);
        Assert.Equal(PeerLinkState.Up, links(b.Self)); // saying the old address again disturbs nothing
    }

    [Fact]
    public async Task Nodes_that_are_found_by_a_name_are_looked_up_again_while_one_is_missing()
    {
        (PeerTransport a, PeerTransport b, Func<NodeId, PeerLinkState?> links) = await PairAsync();
        a.SetPeers([Old(b)]);
        TestClock time = new();
        PeerRediscovery moved = new(new KnowsAll(a, b), a, time, NullLogger.Instance);
        Assert.Equal(PeerNodes.AddressOf(a), await moved.FindSelfAsync(CancellationToken.None));
        using CancellationTokenSource stop = new();
        Task running = moved.RunAsync(static () => Assert.Fail("the node has not moved"), stop.Token);
        await Eventually.TrueAsync(
            () =>
            {
                time.Advance(TimeSpan.FromSeconds(1));
                return links(b.Self) == PeerLinkState.Up;
            },
            "it is reached where the name has it"
        );
        await stop.CancelAsync();
        await running;
    }

    [Theory]
    [InlineData("0.0.0.0", "127.0.0.1")]
    [InlineData("127.0.0.7", "127.0.0.7")]
    public void A_node_that_dns_does_not_list_advertises_the_address_that_faces_its_peers(string bind, string expected) =>
        Assert.Equal(
            expected,
            NodeAddresses.HostFacing(
                TestNode.Options("unused", [$"bind={bind}", "insecure-public=true"]),
                [new(new NodeId("a"), "a.invalid", 7000), new(new NodeId("b"), "127.0.0.1", 7000)]
            )
        );

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_copy_gives_up_although_it_also_tries_an_old_address_of_its_peer()
    {
        (PeerTransport a, PeerTransport b, Func<NodeId, PeerLinkState?> links) = await PairAsync();
        a.SetPeers([PeerNodes.AddressOf(b)]);
        await Eventually.TrueAsync(() => links(b.Self) == PeerLinkState.Up, "the original is linked");
        PeerTransport copy = await nodes.StartAsync("a", cluster: "c");

        copy.SetPeers([Old(b), PeerNodes.AddressOf(b)]);

        await Eventually.TrueAsync(() => copy.Conflicts.IsDisplaced, "the copy turns clients away");
        Assert.False(a.Conflicts.IsDisplaced);
        await Eventually.TrueAsync(() => copy.IsDuplicate, "the copy gives up");
    }

    [Fact]
    public async Task A_missing_member_that_has_formed_its_own_cluster_at_a_new_address_is_called_there()
    {
        PeerTransport a = await nodes.StartAsync("a", cluster: "c");
        PeerTransport alone = await nodes.StartAsync("b", cluster: "other");
        a.IsMember = static _ => true;
        a.SetPeers([Old(alone)]);

        await a.ProbeAsync("127.0.0.1", alone.Endpoint.Port, CancellationToken.None);

        Assert.Contains(a.Conflicts.Warnings(), static one => one.Contains("another cluster", StringComparison.Ordinal));
        await Eventually.TrueAsync(() => alone.Conflicts.Claimed.IsCompleted, "it is called as a member");
    }

    [Fact]
    public async Task A_node_restarts_when_its_name_has_an_address_that_it_does_not_advertise()
    {
        (PeerTransport a, _, _) = await PairAsync();
        TestClock time = new();
        PeerRediscovery moved = new(new KnowsAll(a), a, time, NullLogger.Instance) { Advertised = Old(a) };
        using CancellationTokenSource restart = new();

        Task running = moved.RunAsync(restart.Cancel, restart.Token);

        await Eventually.TrueAsync(
            () =>
            {
                time.Advance(TimeSpan.FromSeconds(1));
                return restart.IsCancellationRequested;
            },
            "the node restarts"
        );
        await running;
    }

    private async Task<(PeerTransport A, PeerTransport B, Func<NodeId, PeerLinkState?> LinksOfA)> PairAsync()
    {
        PeerTransport a = await nodes.StartAsync("a", cluster: "c");
        PeerTransport b = await nodes.StartAsync("b", cluster: "c");
        return (a, b, PeerNodes.Watch(a));
    }

    private static PeerAddress Old(PeerTransport node) => new(node.Self, "127.0.0.1", 1);

    private sealed class KnowsAll(params PeerTransport[] all) : IPeerFinder
    {
        public ValueTask<IReadOnlyList<PeerAddress>> FindAsync(CancellationToken cancellationToken) =>
            ValueTask.FromResult<IReadOnlyList<PeerAddress>>([.. all.Select(node => PeerNodes.AddressOf(node))]);
    }
}
