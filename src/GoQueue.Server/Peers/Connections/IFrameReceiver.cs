using GoQueue.Core;
using GoQueue.Server.Peers.Protocol;

namespace GoQueue.Server.Peers.Connections;

/// <summary>Receives a connection's frames one at a time, in order.</summary>
internal interface IFrameReceiver
{
    /// <summary>
    /// Handles a frame and takes ownership of its payload. Returns false if the frame type is not allowed on this connection, which is then
    /// closed.
    /// </summary>
    bool Receive(PeerConnection connection, in FrameHeader header, SharedBuffer payload);
}
