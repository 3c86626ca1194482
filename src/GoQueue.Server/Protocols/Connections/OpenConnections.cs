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
internal sealed class OpenConnections(HttpOptions http, ConnectionShares shares, TimeProvider time)
{
    private readonly Lock gate = new();
    private readonly HashSet<ClientConnection> open = [];
    private readonly Dictionary<IPAddress, int> byAddress = [];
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
        );
        lock (gate)
        {
            if (begun.Address is { } address)
            {
                int count = byAddress.GetValueOrDefault(address);
                int most = http.MaxConnectionsPerAddress;
                if (most > 0 && count >= most)
                {
                    refused++;
                    reason =
                        $"{address} has {count} open connections to this node, the limit set by http.max-connections-per-address; share "
                        + "or close connections";
                    return null;
                }

                byAddress[address] = count + 1;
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
            if (!open.Remove(connection) || connection.Address is not { } address)
            {
                return;
            }

            int left = byAddress[address] - 1;
            if (left == 0)
            {
                byAddress.Remove(address);
            }
            else
            {
                byAddress[address] = left;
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
}
