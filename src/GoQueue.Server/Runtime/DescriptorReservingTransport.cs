using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;

namespace GoQueue.Server.Runtime;

/// <summary>
/// A socket transport that keeps file descriptors in reserve. A burst of connections is accepted faster than the excess can be rejected,
/// and the runtime aborts when no descriptor is left. The OS assigns the lowest free number, so a new socket's descriptor shows how many
/// are in use. A <see cref="RejectingEndPoint"/> sends the reason before such a connection closes. Other listeners reset it.
/// </summary>
/// <param name="sockets">The underlying transport.</param>
/// <param name="highest">The highest descriptor number that a connection may have.</param>
internal sealed class DescriptorReservingTransport(IConnectionListenerFactory sockets, int highest) : IConnectionListenerFactory
{
    public async ValueTask<IConnectionListener> BindAsync(EndPoint endpoint, CancellationToken cancellationToken = default) =>
        new Listener(
            await LoopbackListener.BindAsync(sockets, endpoint, cancellationToken),
            highest,
            (endpoint as RejectingEndPoint)?.Reject
        );

    private sealed class Listener(IConnectionListener listener, int highest, ConnectionDelegate? reject) : IConnectionListener
    {
        public EndPoint EndPoint => listener.EndPoint;

        public async ValueTask<ConnectionContext?> AcceptAsync(CancellationToken cancellationToken = default)
        {
            while (await listener.AcceptAsync(cancellationToken) is { } connection)
            {
                if (connection.Features.Get<IConnectionSocketFeature>() is not { } its || its.Socket.Handle <= highest)
                {
                    return connection;
                }

                await RejectAsync(connection);
                await connection.DisposeAsync(); // before the next one is accepted
            }

            return null;
        }

        public ValueTask UnbindAsync(CancellationToken cancellationToken = default) => listener.UnbindAsync(cancellationToken);

        public ValueTask DisposeAsync() => listener.DisposeAsync();

        private async Task RejectAsync(ConnectionContext connection)
        {
            if (reject is null)
            {
                connection.Abort();
                return;
            }

            try
            {
                await reject(connection);
            }
            catch (Exception lost) when (lost is IOException or SocketException or OperationCanceledException)
            {
                connection.Abort(); // an exception from AcceptAsync would stop the listener
            }
        }
    }
}
