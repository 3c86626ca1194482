using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Server.Peers.Connections;
using GoQueue.Server.Peers.Links;
using GoQueue.Server.Peers.Protocol;
using Microsoft.Extensions.Logging.Abstractions;

namespace GoQueue.Server.Tests.Peers;

public sealed class BrokenConnectionTests
{
    /// <summary>Another thread ends the connection after a failed write. The rounds let a call arrive before that thread.</summary>
    [Fact]
    public async Task A_call_after_a_failed_write_is_unreachable_instead_of_overloaded()
    {
        PeerIdentity peer = new(new NodeId("n2"), Guid.NewGuid(), null, 0, "localhost", 1);
        for (int round = 0; round < 100; round++)
        {
            await using PeerConnection connection = new(
                new BrokenWire(),
                PeerChannel.Request,
                peer,
                true,
                ReplyReceiver.Instance,
                NullLogger.Instance
            );
            connection.TrySend(new OutgoingFrame(FrameType.KeepAlive, PeerMessageKind.None, 0, null));

            Result<SharedBuffer> reply = await connection.CallAsync(
                PeerMessageKind.ForwardedPublish,
                SharedBuffer.Rent(1),
                TimeProvider.System,
                TimeSpan.FromMinutes(1),
                default
            );

            Assert.Equal(ErrorCode.Unreachable, reply.Error.Code);
        }
    }

    private sealed class BrokenWire() : PeerWire("n2")
    {
        public override ValueTask<int> ReceiveAsync(Memory<byte> destination, CancellationToken cancellationToken) => new(0);

        public override ValueTask SendAsync(List<ArraySegment<byte>> parts) => throw new IOException("broken pipe");

        public override void Abort() { }

        public override ValueTask DisposeAsync() => default;
    }
}
