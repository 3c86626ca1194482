using System.Net;
using System.Net.Sockets;

namespace GoQueue.Server.Peers.Formation;

/// <summary>Queries DNS servers over UDP in turn until one responds.</summary>
internal static class NameServers
{
    private static readonly TimeSpan QueryTimeout = TimeSpan.FromSeconds(1);

    /// <summary>Returns the first response, or null if no server responds or the name is invalid.</summary>
    public static async Task<DnsResponse?> QueryAsync(
        IReadOnlyList<IPEndPoint> servers,
        string name,
        DnsType type,
        CancellationToken cancellationToken
    )
    {
        foreach (IPEndPoint server in servers)
        {
            if (await QueryAsync(server, name, type, cancellationToken) is { } response)
            {
                return response;
            }
        }

        return null;
    }

    private static async Task<DnsResponse?> QueryAsync(IPEndPoint server, string name, DnsType type, CancellationToken cancellationToken)
    {
        using CancellationTokenSource timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        timeout.CancelAfter(QueryTimeout);
        try
        {
            ushort id = (ushort)Random.Shared.Next(ushort.MaxValue + 1);
            if (DnsMessage.EncodeQuery(id, name, type) is not { } query)
            {
                return null;
            }

            using Socket socket = new(server.AddressFamily, SocketType.Dgram, ProtocolType.Udp);
            await socket.ConnectAsync(server, timeout.Token); // ignores datagrams from other hosts
            await socket.SendAsync(query, timeout.Token);
            byte[] response = new byte[DnsMessage.MaxBytes];
            while (true)
            {
                int length = await socket.ReceiveAsync(response, timeout.Token);
                if (DnsMessage.TryRead(response.AsSpan(0, length), id, name, out DnsResponse? read))
                {
                    return read;
                }
            }
        }
        catch (SocketException)
        {
            return null;
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            return null;
        }
    }
}
