using GoQueue.Server.Configuration;
using GoQueue.Server.Security;
using Microsoft.AspNetCore.Connections;

namespace GoQueue.Server.Protocols.Connections;

/// <summary>
/// Limits the total connections of all listeners and closes excess ones immediately. Kestrel's own limit counts a connection until its
/// handler ends, and under a flood of resets some handlers never do (see <see cref="Observability.LostConnectionLines"/>), which would leak
/// slots. Here a slot is released when the handler ends, the socket closes or the slot is finalized, whichever comes first.
/// </summary>
/// <param name="open">Tracks the connections and enforces the per-address limit.</param>
/// <param name="max">The connection limit.</param>
/// <param name="whyNoMore">The reason given to rejected clients and kept for the node's health.</param>
/// <param name="onRefusal">Called on each rejection. Must not block.</param>
internal sealed class ConnectionLimiter(OpenConnections open, int max, string whyNoMore = "", Action? onRefusal = null)
{
    private const int MaxPendingRejections = 32;

    private readonly OpenConnections open = open;
    private int max = max;
    private string whyNoMore = whyNoMore;
    private int taken;
    private int pendingRejections;

    /// <summary>The current number of connections.</summary>
    public int Taken => Volatile.Read(ref taken);

    /// <summary>Changes the limit. Existing connections stay open even if they exceed it.</summary>
    public void Change(int places, string reason)
    {
        Volatile.Write(ref whyNoMore, reason);
        Volatile.Write(ref max, places);
    }

    /// <summary>Connection middleware that calls the next handler if a slot is free.</summary>
    public async Task AdmitAsync(ConnectionContext connection, ConnectionDelegate next)
    {
        if (Interlocked.Increment(ref taken) > Volatile.Read(ref max))
        {
            Interlocked.Decrement(ref taken);
            onRefusal?.Invoke();
            await RefuseAsync(connection, next, whyNoMore);
            return; // closes the connection after the reason is sent
        }

        if (open.TryBegin(connection, out string tooMany) is not { } client)
        {
            Interlocked.Decrement(ref taken);
            await RefuseAsync(connection, next, tooMany);
            return;
        }

        using Place position = new(this, client);
        await using CancellationTokenRegistration closing = connection.ConnectionClosed.UnsafeRegister(
            static place => ((Place)place!).Dispose(),
            position
        );
        await next(connection);
    }

    /// <summary>
    /// Rejects a connection. Sending the reason over TLS requires a handshake, so only a few clients at a time receive it.
    /// </summary>
    private async Task RefuseAsync(ConnectionContext connection, ConnectionDelegate next, string reason)
    {
        ListenerMark? listener = connection.Features.Get<ListenerMark>();
        if (listener is { IsEncrypted: false })
        {
            await ConnectionRejection.RejectAsync(connection, reason);
            return;
        }

        bool isTold = Interlocked.Increment(ref pendingRejections) <= MaxPendingRejections && listener is not null;
        if (isTold)
        {
            connection.Features.Set(new PendingRejection(reason));
            await next(connection);
        }

        Interlocked.Decrement(ref pendingRejections);
        if (!isTold)
        {
            connection.Abort(new ConnectionAbortedException(reason));
        }
    }

    /// <summary>One connection's slot. Only the connection and its handler reference it, so it is collected with them.</summary>
    private sealed class Place(ConnectionLimiter limiter, ClientConnection client) : IDisposable
    {
        private int isBack;

#pragma warning disable MA0055 // only a finalizer can detect an abandoned connection
        ~Place() => GiveBack();
#pragma warning restore MA0055

        public void Dispose()
        {
            GiveBack();
            GC.SuppressFinalize(this);
        }

        private void GiveBack()
        {
            if (Interlocked.Exchange(ref isBack, 1) == 0)
            {
                Interlocked.Decrement(ref limiter.taken);
                limiter.open.End(client);
            }
        }
    }
}
