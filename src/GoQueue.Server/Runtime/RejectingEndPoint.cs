using System.Net;
using Microsoft.AspNetCore.Connections;

namespace GoQueue.Server.Runtime;

/// <summary>A listener address that tells <see cref="DescriptorReservingTransport"/> how to reject a connection.</summary>
/// <param name="address">The address to bind.</param>
/// <param name="port">The port to bind.</param>
/// <param name="reject">Writes the reason. Must not wait for the client, because the listener accepts nothing meanwhile.</param>
internal sealed class RejectingEndPoint(IPAddress address, int port, ConnectionDelegate reject) : IPEndPoint(address, port)
{
    public ConnectionDelegate Reject => reject;
}
