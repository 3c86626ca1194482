using System.Globalization;
using System.Net.Security;
using System.Net.Sockets;

namespace GoQueue.Client.Transport.Http2;

/// <summary>Opens connections to one node, as <see cref="HttpClient"/> would with the same options.</summary>
internal sealed class Http2Connector(GoQueueClientOptions options, Uri address, KeepAlive? keepAlive = null)
{
    private static readonly TimeSpan SecondAttemptDelay = TimeSpan.FromSeconds(1);

    private volatile bool hadProtocolError;

    public Uri Address => address;

    /// <summary>Whether a connection has ended with an HTTP/2 protocol error.</summary>
    public bool HadProtocolError => hadProtocolError;

    /// <exception cref="HttpRequestException">The connection could not be opened.</exception>
    public async Task<Http2Connection> OpenAsync(CancellationToken cancellationToken)
    {
        using CancellationTokenSource ending = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        ending.CancelAfter(options.ConnectTimeout);
        try
        {
            return await (ForwardingAddress.Matches(address) ? ConnectToAnyAsync(ending.Token) : ConnectAsync(ending.Token)).ConfigureAwait(
                false
            );
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            string time = options.ConnectTimeout.TotalSeconds.ToString(CultureInfo.InvariantCulture);
            throw new HttpRequestException(HttpRequestError.ConnectionError, $"could not connect within {time} s");
        }
        catch (SocketException refused)
        {
            HttpRequestError error = refused.SocketErrorCode is SocketError.HostNotFound or SocketError.TryAgain or SocketError.NoData
                ? HttpRequestError.NameResolutionError
                : HttpRequestError.ConnectionError;
            throw new HttpRequestException(error, refused.Message, refused);
        }
    }

    /// <summary>A load balancer can route a connection to a frozen node, so a second connection competes with a slow first one.</summary>
    private async Task<Http2Connection> ConnectToAnyAsync(CancellationToken cancellationToken)
    {
        using CancellationTokenSource racing = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        Task<Http2Connection> first = ConnectAsync(racing.Token);
        await ((Task)first).WaitAsync(SecondAttemptDelay, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (first.IsCompleted || cancellationToken.IsCancellationRequested)
        {
            return await first.ConfigureAwait(false);
        }

        Task<Http2Connection> second = ConnectAsync(racing.Token);
        Task<Http2Connection> earlier = await Task.WhenAny(first, second).ConfigureAwait(false);
        Task<Http2Connection> later = earlier == first ? second : first;
        if (!earlier.IsCompletedSuccessfully)
        {
            await ((Task)earlier).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return await later.ConfigureAwait(false);
        }

        await racing.CancelAsync().ConfigureAwait(false);
        await ((Task)later).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (later.IsCompletedSuccessfully)
        {
            (await later.ConfigureAwait(false)).Dispose();
        }

        return await earlier.ConfigureAwait(false);
    }

    private async Task<Http2Connection> ConnectAsync(CancellationToken cancellationToken)
    {
        Socket socket = await NodeSocket.ConnectAsync(address.IdnHost, address.Port, cancellationToken).ConfigureAwait(false);
        Stream? stream = null;
        Http2Connection? connection = null;
        try
        {
            bool isEncrypted = address.Scheme == Uri.UriSchemeHttps;
            stream = isEncrypted ? new GatheringStream(socket) : new NetworkStream(socket, ownsSocket: true);
            if (isEncrypted)
            {
                stream = await EncryptAsync(stream, cancellationToken).ConfigureAwait(false);
            }

            connection = new Http2Connection(
                stream,
                isEncrypted ? null : socket,
                TimeProvider.System,
                () => hadProtocolError = true,
                keepAlive
            );
            await connection.StartAsync(cancellationToken).ConfigureAwait(false);
            return connection;
        }
        catch (Exception)
        {
            connection?.Dispose();
            stream?.Dispose();
            socket.Dispose();
            throw;
        }
    }

    private async Task<Stream> EncryptAsync(Stream stream, CancellationToken cancellationToken)
    {
        SslStream encrypted = new(stream);
        try
        {
            await encrypted
                .AuthenticateAsClientAsync(TlsOptions.ForHttp2(options.Tls, address.IdnHost), cancellationToken)
                .ConfigureAwait(false);
        }
        catch (Exception refused) when (refused is not OperationCanceledException)
        {
            await encrypted.DisposeAsync().ConfigureAwait(false);
            throw new HttpRequestException(HttpRequestError.SecureConnectionError, $"the TLS handshake failed: {refused.Message}", refused);
        }

        return encrypted.NegotiatedApplicationProtocol == SslApplicationProtocol.Http2
            ? encrypted
            : throw new HttpRequestException(HttpRequestError.SecureConnectionError, "the server does not support HTTP/2 over TLS");
    }
}
