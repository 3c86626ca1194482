using System.Net;
using GoQueue.Metadata.Tenants;
using GoQueue.Server.Configuration;
using GoQueue.Server.Security;
using GoQueue.Server.Security.Tenants;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;

namespace GoQueue.Server.Protocols.Connections;

/// <summary>
/// Tracks open client connections and their count per address. Thread-safe; the lock is held briefly when a connection opens or closes.
/// </summary>
internal sealed class OpenConnections(HttpOptions http, TrustedProxies proxies, ConnectionShares shares, TimeProvider time)
{
    private readonly Lock gate = new();
    private readonly HashSet<ClientConnection> open = [];
    private readonly Dictionary<IPAddress, int> byAddress = [];
    private readonly Dictionary<(ClientConnection Proxy, IPAddress Client), int> forwardedRequests = [];
    private long refused;

    /// <summary>The number of connections rejected by the per-address limit or a tenant's share.</summary>
    public long Refused => Volatile.Read(ref refused) + shares.Rejected;

    /// <summary>
    /// Registers a connection. Returns null, with the reason in <paramref name="reason"/>, if its address is at the limit.
    /// </summary>
    public ClientConnection? TryBegin(ConnectionContext connection, out string reason)
    {
        reason = string.Empty;
        ClientConnection begun = new(
            connection.Features.Get<ListenerMark>()?.Kind ?? ListenerKind.Http,
            connection.RemoteEndPoint,
            time.GetUtcNow(),
            connection.Features.Get<IConnectionSocketFeature>()?.Socket
        )
        {
            IsProxy = proxies.Contains(connection.RemoteEndPoint),
        };
        lock (gate)
        {
            if (begun is { IsProxy: false, Address: { } address } && !TryCount(address, out reason))
            {
                return null;
            }

            open.Add(begun);
        }

        shares.Opened(begun);
        connection.Features.Set(begun);
        return begun;
    }

    public void End(ClientConnection connection)
    {
        shares.Closed(connection);
        lock (gate)
        {
            if (open.Remove(connection) && connection is { IsProxy: false, Address: { } address })
            {
                Decrement(byAddress, address);
            }
        }
    }

    /// <summary>Clients share a proxy's connection, so it counts for a client only while it carries a request of that client.</summary>
    public bool TryBeginForwarded(ClientConnection proxy, IPAddress client, out string reason)
    {
        reason = string.Empty;
        lock (gate)
        {
            int requests = forwardedRequests.GetValueOrDefault((proxy, client));
            if (requests == 0 && !TryCount(client, out reason))
            {
                return false;
            }

            forwardedRequests[(proxy, client)] = requests + 1;
            return true;
        }
    }

    public void EndForwarded(ClientConnection proxy, IPAddress client)
    {
        lock (gate)
        {
            if (Decrement(forwardedRequests, (proxy, client)) == 0)
            {
                Decrement(byAddress, client);
            }
        }
    }

    /// <summary>Returns the number of connections per quota subject.</summary>
    public IReadOnlyDictionary<QuotaSubject, int> CountHolders()
    {
        lock (gate)
        {
            return open.SelectMany(static connection => connection.Holders).CountBy(static holder => holder).ToDictionary();
        }
    }

    /// <summary>Returns a snapshot of the connections, oldest first.</summary>
    public IReadOnlyList<ClientConnection> List()
    {
        ClientConnection[] now;
        lock (gate)
        {
            now = [.. open];
        }

        Array.Sort(now, static (left, right) => left.Since.CompareTo(right.Since));
        return now;
    }

    private static int Decrement<TKey>(Dictionary<TKey, int> counts, TKey key)
        where TKey : notnull
    {
        int left = --counts[key];
        if (left == 0)
        {
            counts.Remove(key);
        }

        return left;
    }

    private bool TryCount(IPAddress address, out string reason)
    {
        int count = byAddress.GetValueOrDefault(address);
        int most = http.MaxConnectionsPerAddress;
        if (most > 0 && count >= most)
        {
            refused++;
            reason =
                $"{address} has {count} open connections to this node, the limit set by http.max-connections-per-address; share "
                + "or close connections";
            return false;
        }

        byAddress[address] = count + 1;
        reason = string.Empty;
        return true;
    }
}
