using GoQueue.Server.Configuration;
using GoQueue.Server.Security;
using Microsoft.AspNetCore.Connections;

namespace GoQueue.Server.Protocols.Connections;

/// <summary>
/// How many connections the listeners hold together; more are closed at once. Kestrel's own limit counts a connection until its handler has ended,
/// and a flood of resets makes it lose that end now and then (see <see cref="Observability.LostConnectionLines"/>): each would take one place for
/// ever. Here a place is given back by whichever comes first: the end of the handler, the close of the socket, or the garbage collector.
/// </summary>
/// <param name="open">Knows who has them, and who has too many.</param>
/// <param name="max">Places.</param>
/// <param name="whyNoMore">Told to callers for whom there is none, and kept for the health of the node.</param>
/// <param name="onRefusal">Called then. Must be quick.</param>
internal sealed class ConnectionPlaces(OpenConnections open, int max, string whyNoMore = "", Action? onRefusal = null)
{
    private const int MaxBeingTold = 32;

    private readonly OpenConnections open = open;
    private int max = max;
    private string whyNoMore = whyNoMore;
    private int taken;
    private int beingTold;

    /// <summary>Connections now.</summary>
    public int Taken => Volatile.Read(ref taken);

    /// <summary>Another number of places. Connections that are open stay, however many they are.</summary>
    public void Change(int places, string why)
    {
        Volatile.Write(ref whyNoMore, why);
        Volatile.Write(ref max, places);
    }

    /// <summary>A connection handler that lets the others have it while there are places.</summary>
    public async Task AdmitAsync(ConnectionContext connection, ConnectionDelegate next)
    {
        if (Interlocked.Increment(ref taken) > Volatile.Read(ref max))
        {
            Interlocked.Decrement(ref taken);
            onRefusal?.Invoke();
            await RefuseAsync(connection, next, whyNoMore);
            return; // which closes it, once the reason is sent
        }

        if (open.TryBegin(connection, out string tooMany) is not { } client)
        {
            Interlocked.Decrement(ref taken);
            await RefuseAsync(connection, next, tooMany);
            return;
        }

        using Place place = new(this, client);
        await using CancellationTokenRegistration closing = connection.ConnectionClosed.UnsafeRegister(static place => ((Place)place!).Dispose(), place);
        await next(connection);
    }

    /// <summary>Over TLS the reason takes a handshake, so only a few at one time are told.</summary>
    private async Task RefuseAsync(ConnectionContext connection, ConnectionDelegate next, string why)
    {
        ListenerMark? listener = connection.Features.Get<ListenerMark>();
        if (listener is { IsEncrypted: false })
        {
            await LastWords.TurnAwayAsync(connection, why);
            return;
        }

        bool isTold = Interlocked.Increment(ref beingTold) <= MaxBeingTold && listener is not null;
        if (isTold)
        {
            connection.Features.Set(new TurnedAway(why));
            await next(connection);
        }

        Interlocked.Decrement(ref beingTold);
        if (!isTold)
        {
            connection.Abort(new ConnectionAbortedException(why));
        }
    }

    /// <summary>One connection's place. Reachable only from the connection and its handler, so it is collected with them.</summary>
    private sealed class Place(ConnectionPlaces places, ClientConnection client) : IDisposable
    {
        private int isBack;

#pragma warning disable MA0055 // a finalizer is the one notice of a connection that nobody holds any more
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
                Interlocked.Decrement(ref places.taken);
                places.open.End(client);
            }
        }
    }
}
