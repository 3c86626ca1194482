using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Server.Peers.Connections;
using GoQueue.Server.Peers.Links;
using GoQueue.Server.Peers.Protocol;
using Microsoft.Extensions.Logging.Abstractions;

namespace GoQueue.Server.Tests.Peers;

public sealed class KeepAliveTests
{
    /// <summary>The listener admits a connection before it sends the welcome. The caller would take a frame for a foreign protocol.</summary>
    [Fact]
    public async Task No_keep_alive_precedes_the_end_of_the_handshake()
    {
        CountingWire wire = new();
        PeerIdentity peer = new(new NodeId("n2"), Guid.NewGuid(), null, 0, "localhost", 7000);
        await using PeerConnection connection = new(wire, PeerChannel.Control, peer, true, ReplyReceiver.Instance, NullLogger.Instance);

        connection.Tick(ticksOfSilence: 4);
        Assert.Equal(0, wire.Sends);

        connection.Run();
        connection.Tick(ticksOfSilence: 4);
        Assert.Equal(1, wire.Sends);
    }

    [Theory]
    [InlineData(PeerChannel.Control, PeerIdentity.SparseKeepAlivesFeature, 8)]
    [InlineData(PeerChannel.Request, PeerIdentity.SparseKeepAlivesFeature, 2)]
    [InlineData(PeerChannel.Bulk, PeerIdentity.SparseKeepAlivesFeature, 2)]
    [InlineData(PeerChannel.Bulk, 0UL, 8)]
    public async Task Only_the_control_channel_and_older_peers_get_a_keep_alive_per_tick(PeerChannel channel, ulong features, int expected)
    {
        CountingWire wire = new();
        PeerIdentity peer = new(new NodeId("n2"), Guid.NewGuid(), null, features, "localhost", 7000);
        await using PeerConnection connection = new(wire, channel, peer, true, ReplyReceiver.Instance, NullLogger.Instance);
        connection.Run();

        for (int tick = 0; tick < 8; tick++)
        {
            connection.Tick(ticksOfSilence: int.MaxValue);
        }

        Assert.Equal(expected, wire.Sends);
    }

    private sealed class CountingWire() : PeerWire("test")
    {
        private readonly TaskCompletionSource<int> closed = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public int Sends { get; private set; }

        public override ValueTask<int> ReceiveAsync(Memory<byte> destination, CancellationToken cancellationToken) => new(closed.Task);

        public override ValueTask SendAsync(List<ArraySegment<byte>> parts)
        {
            Sends++;
            return ValueTask.CompletedTask;
        }

        public override void Abort() => closed.TrySetResult(0);

        public override ValueTask DisposeAsync() => ValueTask.CompletedTask;
    }
}
