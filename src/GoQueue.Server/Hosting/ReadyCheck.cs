using System.Net;
using System.Net.Sockets;
using System.Text;
using GoQueue.Server.Configuration;
using GoQueue.Server.Runtime;

namespace GoQueue.Server.Hosting;

/// <summary>
/// Checks the readiness of the local node, for container health checks in images without curl. Finds the port from the same flags,
/// variables and file as the node.
/// </summary>
internal static class ReadyCheck
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    public static async Task<int> RunAsync(ServerOptions options)
    {
        ListenerOptions listeners = options.Listeners;
        bool isEncrypted = options.Tls.Http is not null;
        if (listeners.HttpPort == 0)
        {
            await Console.Error.WriteLineAsync("goqueue-server: --check-ready requires a fixed http-port");
            return ExitCodes.BadConfiguration;
        }

        IPAddress address =
            listeners.Bind.Equals(IPAddress.Any) ? IPAddress.Loopback
            : listeners.Bind.Equals(IPAddress.IPv6Any) ? IPAddress.IPv6Loopback
            : listeners.Bind;
        IPEndPoint node = new(address, listeners.HttpPort);
        try
        {
            using SocketsHttpHandler handler = new()
            {
                UseProxy = false,
                ConnectCallback = (_, token) => ConnectAsync(node, options.Proxies, token),
            };
            // The node is local and its certificate is for other names. The request contains no secrets.
            handler.SslOptions.RemoteCertificateValidationCallback = static (_, shown, _, _) => shown is not null;
            using HttpClient http = new(handler) { Timeout = Timeout };
            using HttpResponseMessage response = await http.GetAsync(new Uri($"{(isEncrypted ? "https" : "http")}://{node}/ready"));
            byte[] text = await response.Content.ReadAsByteArrayAsync();
            await Console.Out.WriteLineAsync(Encoding.UTF8.GetString(text));
            return response.IsSuccessStatusCode ? ExitCodes.Stopped : ExitCodes.Failed;
        }
        catch (Exception failure) when (failure is HttpRequestException or TaskCanceledException)
        {
            await Console.Error.WriteLineAsync($"goqueue-server: no response from {node}: {failure.Message}");
            return ExitCodes.Failed;
        }
    }

    /// <summary>Sends the PROXY header of a health check if the node takes this machine for a proxy.</summary>
    private static async ValueTask<Stream> ConnectAsync(IPEndPoint node, TrustedProxies proxies, CancellationToken cancellationToken)
    {
        Socket socket = new(node.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            await socket.ConnectAsync(node, cancellationToken);
            if (proxies.UsesProtocolOn(new ListenerMark(ListenerKind.Http, false, false)) && proxies.Contains(socket.LocalEndPoint))
            {
                await socket.SendAsync("PROXY UNKNOWN\r\n"u8.ToArray(), cancellationToken);
            }

            return new NetworkStream(socket, ownsSocket: true);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }
}
