using System.Net.Sockets;

namespace GoQueue.Harness.Clusters;

/// <summary>
/// Sends one request at a time on a dedicated connection, and blocks a second connection for the same request. The runtime otherwise
/// retries when the server closes without responding, and a failed reconnect would wrongly suggest that nothing was sent.
/// </summary>
internal sealed class SingleAttempt : IDisposable
{
    private readonly HttpMessageInvoker invoker;

    public SingleAttempt(TimeSpan connectTimeout)
    {
        invoker = new HttpMessageInvoker(
            new SocketsHttpHandler
            {
                ConnectTimeout = connectTimeout,
                ConnectCallback = ConnectAsync,
                SslOptions = ClusterAccess.Tls(),
            }
        );
    }

    /// <summary>Whether the last request has established a connection or written to one.</summary>
    public bool MayHaveSent { get; private set; }

    /// <summary>Call this again only after a complete response.</summary>
    public Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        MayHaveSent = false;
        return invoker.SendAsync(request, cancellationToken);
    }

    public void Dispose() => invoker.Dispose();

    private async ValueTask<Stream> ConnectAsync(SocketsHttpConnectionContext context, CancellationToken cancellationToken)
    {
        if (MayHaveSent)
        {
            throw new IOException("the connection ended without an answer");
        }

        Socket socket = new(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            await socket.ConnectAsync(context.DnsEndPoint, cancellationToken);
            MayHaveSent = true;
            return new ObservedStream(socket, this);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    private sealed class ObservedStream(Socket socket, SingleAttempt owner) : NetworkStream(socket, ownsSocket: true)
    {
        public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
        {
            owner.MayHaveSent = true;
            return base.WriteAsync(buffer, cancellationToken);
        }
    }
}
