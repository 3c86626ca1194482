using System.Net;
using System.Net.Sockets;

namespace GoQueue.Client.Transport;

/// <summary>Opens the TCP connections to nodes.</summary>
internal static class NodeSocket
{
    public static async Task<Socket> ConnectAsync(string host, int port, CancellationToken cancellationToken)
    {
        string name = await ExpandOwnPodNameAsync(host, cancellationToken).ConfigureAwait(false);
        Socket socket = new(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            await socket.ConnectAsync(new DnsEndPoint(name, port), cancellationToken).ConfigureAwait(false);

            // This throws after an immediate reset, and otherwise caches the address. SocketsHttpHandler reads it outside its error handling.
            _ = socket.RemoteEndPoint;
            return socket;
        }
        catch (Exception)
        {
            socket.Dispose();
            throw;
        }
    }

    /// <summary>
    /// Lets a process in a Kubernetes pod reach its own pod without DNS. After a restart, the DNS cache returns the previous pod's address
    /// for <c>POD.SERVICE.NAMESPACE.svc</c>. The hosts file has the current address, but only under the full name.
    /// </summary>
    private static async ValueTask<string> ExpandOwnPodNameAsync(string host, CancellationToken cancellationToken)
    {
        if (!host.EndsWith(".svc", StringComparison.Ordinal) || host.Split('.') is not [var pod, _, _, _] || pod != Dns.GetHostName())
        {
            return host;
        }

        string fullName = (await Dns.GetHostEntryAsync(pod, cancellationToken).ConfigureAwait(false)).HostName;
        return fullName.StartsWith(host + ".", StringComparison.Ordinal) ? fullName : host;
    }
}
