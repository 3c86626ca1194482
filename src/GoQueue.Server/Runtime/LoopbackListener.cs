using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;

namespace GoQueue.Server.Runtime;

/// <summary>
/// Serves a port of 127.0.0.1 on ::1 too, which clients of <c>localhost</c> try first. Windows takes seconds to report a closed port.
/// A client on ::1 appears as 127.0.0.1, so that ACLs and trusted proxies apply to both addresses. One caller accepts at a time.
/// </summary>
internal sealed class LoopbackListener(IConnectionListener v4, IConnectionListener v6) : IConnectionListener
{
    private Task<ConnectionContext?>? fromV4;
    private Task<ConnectionContext?>? fromV6;

    public EndPoint EndPoint => v4.EndPoint;

    /// <summary>
    /// Binds only the given address if it is not 127.0.0.1, if the machine has no ::1, or if another program has the port there.
    /// </summary>
    public static async ValueTask<IConnectionListener> BindAsync(
        IConnectionListenerFactory sockets,
        EndPoint endpoint,
        CancellationToken cancellationToken
    )
    {
        IConnectionListener first = await sockets.BindAsync(endpoint, cancellationToken);
        if (!Socket.OSSupportsIPv6 || first.EndPoint is not IPEndPoint bound || !bound.Address.Equals(IPAddress.Loopback))
        {
            return first;
        }

        try
        {
            return new LoopbackListener(
                first,
                await sockets.BindAsync(new IPEndPoint(IPAddress.IPv6Loopback, bound.Port), cancellationToken)
            );
        }
        catch (Exception unavailable) when (unavailable is SocketException or AddressInUseException)
        {
            return first;
        }
    }

    public async ValueTask<ConnectionContext?> AcceptAsync(CancellationToken cancellationToken = default)
    {
        fromV4 ??= v4.AcceptAsync(cancellationToken).AsTask();
        fromV6 ??= v6.AcceptAsync(cancellationToken).AsTask();
        await Task.WhenAny(fromV4, fromV6);

        // A listener returns null only after both have been unbound, so the other one may still hold a connection.
        if (fromV6.IsCompleted && await fromV6 is not null)
        {
            return await TakeV6Async();
        }

        ConnectionContext? connection = await fromV4;
        fromV4 = null;
        return connection ?? await TakeV6Async();
    }

    public async ValueTask UnbindAsync(CancellationToken cancellationToken = default)
    {
        await v4.UnbindAsync(cancellationToken);
        await v6.UnbindAsync(cancellationToken);
    }

    public async ValueTask DisposeAsync()
    {
        await v4.DisposeAsync();
        await v6.DisposeAsync();
    }

    private async Task<ConnectionContext?> TakeV6Async()
    {
        ConnectionContext? connection = await fromV6!;
        fromV6 = null;
        if (connection?.RemoteEndPoint is IPEndPoint client)
        {
            connection.RemoteEndPoint = new IPEndPoint(IPAddress.Loopback, client.Port);
        }

        return connection;
    }
}
