using System.Net;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;

namespace GoQueue.Server.Runtime;

/// <summary>
/// Sockets that never take the last handles of the process. A burst of callers is accepted faster than those without a place are told so and closed, and with no handle left the runtime ends the process.
/// The system gives out the lowest free number, so the number of a new socket says how many are in use.
/// </summary>
/// <param name="sockets">Opens them.</param>
/// <param name="highest">The highest number that a connection may have.</param>
internal sealed class SparingTransport(IConnectionListenerFactory sockets, int highest) : IConnectionListenerFactory
{
    public async ValueTask<IConnectionListener> BindAsync(EndPoint endpoint, CancellationToken cancellationToken = default) =>
        new Listener(await sockets.BindAsync(endpoint, cancellationToken), highest);

    private sealed class Listener(IConnectionListener listener, int highest) : IConnectionListener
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

                connection.Abort();
                await connection.DisposeAsync(); // before the next one is accepted
            }

            return null;
        }

        public ValueTask UnbindAsync(CancellationToken cancellationToken = default) => listener.UnbindAsync(cancellationToken);

        public ValueTask DisposeAsync() => listener.DisposeAsync();
    }
}
