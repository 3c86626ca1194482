using System.Globalization;
using System.Net;
using System.Net.Http.Headers;
using System.Net.Sockets;
using Google.Protobuf;
using GoQueue.Client.Consuming;
using GoQueue.Client.Transport.Http2;
using GoQueue.Client.Transport.Tls;
using GoQueue.Core;

namespace GoQueue.Client.Transport;

/// <summary>
/// gRPC calls to one node over HTTP/2. A channel uses one connection until it reaches the node's stream limit, so producers and consumers
/// have their own channels. Thread-safe. The owner disposes the channel.
/// </summary>
internal sealed class GrpcChannel : IDisposable
{
    /// <summary>
    /// The stream flow-control window. A smaller one stalls a fast reader on window updates (docs/internals/rules.md, performance rule 9).
    /// </summary>
    private const int CallWindowBytes = 4 << 20;

    /// <summary>
    /// The maximum unary response size. It fits a Fetch response with one maximum-size message (64 MiB) plus its key, headers and envelope.
    /// A list of 10,000 topics is far smaller.
    /// </summary>
    private const int MaxResponseBytes = 80 << 20;

    private const string ServicePath = "/goqueue.v1.GoQueue/";

    private readonly GoQueueClientOptions options;
    private readonly Uri address;
    private readonly HttpMessageInvoker invoker;
    private readonly Http2Channel streams;

    /// <param name="failsFast">Whether calls fail within seconds if the node freezes, because the caller can use another node.</param>
    public GrpcChannel(GoQueueClientOptions options, Uri address, bool failsFast = false)
    {
        KeepAlive keepAlive = failsFast ? KeepAlive.Fast : KeepAlive.Default;
        this.options = options;
        this.address = address;
        streams = new Http2Channel(options, address, keepAlive);
        SocketsHttpHandler handler = new()
        {
            ConnectCallback = async (_, cancellationToken) =>
                new NetworkStream(
                    await NodeSocket.ConnectAsync(address.IdnHost, address.Port, cancellationToken).ConfigureAwait(false),
                    ownsSocket: true
                ),
            ConnectTimeout = options.ConnectTimeout,
            EnableMultipleHttp2Connections = true,
            InitialHttp2StreamWindowSize = CallWindowBytes,
            KeepAlivePingDelay = keepAlive.Delay, // detects a dead node on an idle stream
            KeepAlivePingTimeout = keepAlive.Timeout,
            KeepAlivePingPolicy = HttpKeepAlivePingPolicy.WithActiveRequests,
            PooledConnectionIdleTimeout = TimeSpan.FromMinutes(5),
            AllowAutoRedirect = false,
            UseCookies = false,
            UseProxy = false,
            ActivityHeadersPropagator = null,
            AutomaticDecompression = DecompressionMethods.None,
        };
        if (options.Tls is not null)
        {
            handler.SslOptions = options.Tls;
        }

        invoker = new HttpMessageInvoker(handler, disposeHandler: true);
    }

    /// <summary>Makes a unary call within the request timeout.</summary>
    /// <exception cref="GoQueueException">The call was rejected, timed out or could not connect.</exception>
    public Task<TResponse> CallAsync<TResponse>(
        string method,
        IMessage request,
        MessageParser<TResponse> parser,
        CancellationToken cancellationToken
    )
        where TResponse : IMessage<TResponse> =>
        CallAsync(method, request, response => parser.ParseFrom(response.Span), options.RequestTimeout, cancellationToken);

    /// <summary>
    /// Makes a unary call and parses the response in place. <paramref name="read"/> must take its own reference to keep the buffer.
    /// </summary>
    /// <exception cref="GoQueueException">The call was rejected, timed out or could not connect.</exception>
    public Task<T> CallAsync<T>(
        string method,
        IMessage request,
        Func<SharedBuffer, T> read,
        TimeSpan longest,
        CancellationToken cancellationToken
    ) => CallAsync(method, request, read, longest, onHeaders: null, cancellationToken);

    /// <summary>Like the overload without <paramref name="onHeaders"/>, which is invoked when the response headers arrive.</summary>
    /// <exception cref="GoQueueException">The call was rejected, timed out or could not connect.</exception>
    public async Task<T> CallAsync<T>(
        string method,
        IMessage request,
        Func<SharedBuffer, T> read,
        TimeSpan longest,
        Action<HttpHeaders>? onHeaders,
        CancellationToken cancellationToken
    )
    {
        string? credential = CurrentCredential();
        try
        {
            return await CallOnceAsync(method, request, read, longest, onHeaders, cancellationToken).ConfigureAwait(false);
        }
        catch (GoQueueException failure) when (IsCredentialReplaced(failure.Code, credential))
        {
            return await CallOnceAsync(method, request, read, longest, onHeaders, cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>The credential that a call would send now; null if there is none or it cannot be read.</summary>
    public string? CurrentCredential()
    {
        try
        {
            return options.Credential?.ToHeader();
        }
        catch (Exception)
        {
            return null; // the call reads the credential again and reports the failure
        }
    }

    /// <summary>Whether a call or stream outlived its credential, and the application has a new one to retry with.</summary>
    public bool IsCredentialReplaced(ErrorCode code, string? used) =>
        code == ErrorCode.Unauthenticated && CurrentCredential() is { } current && current != used;

    private async Task<T> CallOnceAsync<T>(
        string method,
        IMessage request,
        Func<SharedBuffer, T> read,
        TimeSpan longest,
        Action<HttpHeaders>? onHeaders,
        CancellationToken cancellationToken
    )
    {
        using CancellationTokenSource timeout = new(longest, options.Time);
        using CancellationTokenSource both = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellationToken);
        try
        {
            using HttpRequestMessage message = NewRequest(method, FramedContent(request));
            message.Headers.TryAddWithoutValidation("grpc-timeout", TimeoutText(longest));
            using HttpResponseMessage response = await SendAsync(message, onHeaders, both.Token).ConfigureAwait(false);
            Stream body = await response.Content.ReadAsStreamAsync(both.Token).ConfigureAwait(false);
            await using (body.ConfigureAwait(false))
            {
                using MessageStream messages = new(body, MaxResponseBytes);
                using SharedBuffer? reply = await messages.ReadAsync(both.Token).ConfigureAwait(false);
                await ReadToEndAsync(messages, response, both.Token).ConfigureAwait(false);
                return reply is not null
                    ? read(reply)
                    : throw new GoQueueException(ErrorCode.Internal, $"{method} succeeded without a response");
            }
        }
        catch (Exception failure) when (failure is not GoQueueException)
        {
            cancellationToken.ThrowIfCancellationRequested();
            throw timeout.IsCancellationRequested
                ? new GoQueueException(
                    ErrorCode.Timeout,
                    $"{method} at {address.Authority} did not finish within {longest.TotalSeconds} s",
                    failure
                )
                : Translate(failure);
        }
    }

    /// <summary>
    /// Whether streaming calls use <see cref="Http2Channel"/>. False if it is disabled or has hit a protocol error with this node.
    /// </summary>
    private bool UsesBuiltInHttp2 => !options.UsesHttpClient && streams.IsUsable;

    /// <summary>Opens a server-streaming call. Completes when the response headers arrive.</summary>
    /// <param name="method">Name of the method.</param>
    /// <param name="request">The request.</param>
    /// <param name="maxMessageBytes">The size limit of a response; a larger one fails the call.</param>
    /// <param name="cancellationToken">Cancels the call, even after it has opened.</param>
    /// <exception cref="GoQueueException">The call was rejected immediately or could not connect.</exception>
    public async Task<IResponseStream> OpenStreamAsync(
        string method,
        IMessage request,
        int maxMessageBytes,
        CancellationToken cancellationToken
    )
    {
        if (!UsesBuiltInHttp2)
        {
            HttpResponseMessage response = await OpenAsync(method, FramedContent(request), cancellationToken).ConfigureAwait(false);
            return await HttpClientResponseStream.OverAsync(response, maxMessageBytes, cancellationToken).ConfigureAwait(false);
        }

        Http2ResponseStream? stream = null;
        try
        {
            stream = await streams
                .OpenAsync(ServicePath + method, Framed(request), maxMessageBytes, cancellationToken)
                .ConfigureAwait(false);
            Check(address, stream.Response);
            return stream;
        }
        catch (Exception failure)
        {
            if (stream is not null)
            {
                await stream.DisposeAsync().ConfigureAwait(false);
            }

            cancellationToken.ThrowIfCancellationRequested();
            throw Translate(failure);
        }
    }

    /// <summary>Creates a full-duplex call without starting it.</summary>
    /// <param name="method">Name of the method.</param>
    /// <param name="maxAnswerBytes">The size limit of a response; a larger one fails the call.</param>
    /// <param name="take">Processes a response in place. Must return quickly.</param>
    /// <param name="wake">Invoked when the call opens, and once after each burst of responses.</param>
    public IDuplexCall NewDuplexCall(string method, int maxAnswerBytes, Action<ReadOnlyMemory<byte>> take, Action wake) =>
        UsesBuiltInHttp2
            ? streams.NewDuplexCall(ServicePath + method, maxAnswerBytes, take, wake)
            : new HttpDuplexCall(this, method, maxAnswerBytes, take, wake);

    /// <summary>
    /// Opens a call with a streamed response and completes when the headers arrive. The caller disposes the response, which ends the call.
    /// </summary>
    /// <exception cref="GoQueueException">The call was rejected immediately or could not connect.</exception>
    public async Task<HttpResponseMessage> OpenAsync(string method, HttpContent content, CancellationToken cancellationToken)
    {
        // disposing it would dispose the content, which is in use as long as the call
        HttpRequestMessage message = NewRequest(method, content);
        try
        {
            return await SendAsync(message, onHeaders: null, cancellationToken).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is not GoQueueException)
        {
            cancellationToken.ThrowIfCancellationRequested();
            throw Translate(failure);
        }
    }

    /// <summary>Returns whether the call certainly reached no node.</summary>
    public static bool NeverConnected(GoQueueException failure) =>
        failure.InnerException
            is HttpRequestException
            {
                HttpRequestError: HttpRequestError.ConnectionError
                    or HttpRequestError.NameResolutionError
                    or HttpRequestError.SecureConnectionError
            };

    /// <summary>Returns the leader hint of a fully read response, if any.</summary>
    public static LeaderHint? LeaderAfter(HttpResponseMessage response) =>
        LeaderHint.Read(response.TrailingHeaders) ?? LeaderHint.Read(response.Headers);

    /// <summary>Returns the log divergence reported in a fully read response, if any.</summary>
    public static Divergence? DivergenceAfter(HttpResponseMessage response) =>
        DivergenceTrailers.Read(response.TrailingHeaders) ?? DivergenceTrailers.Read(response.Headers);

    /// <summary>Returns the status of a fully read response.</summary>
    public static Error EndOf(HttpResponseMessage response) =>
        GrpcStatusReader.Read(response.TrailingHeaders)
        ?? GrpcStatusReader.Read(response.Headers)
        ?? new Error(ErrorCode.Unreachable, "the connection closed before the call returned a status");

    /// <summary>A request with one message and nothing after it.</summary>
    public static HttpContent FramedContent(IMessage request)
    {
        ByteArrayContent content = new(Framed(request));
        content.Headers.ContentType = new MediaTypeHeaderValue("application/grpc");
        return content;
    }

    /// <summary>Translates a transport failure into a client exception.</summary>
    public GoQueueException Translate(Exception failure) => Translate(address, failure);

    /// <summary>Translates a transport failure of a call to the given address, which is null if no node was chosen yet.</summary>
    public static GoQueueException Translate(Uri? address, Exception failure)
    {
        if (failure is GoQueueException ours)
        {
            return ours;
        }

        if (failure is not (HttpRequestException or IOException or HttpProtocolException or OperationCanceledException))
        {
            return new GoQueueException(
                ErrorCode.Internal,
                $"a call to {address?.Authority ?? "a node"} failed: {failure.Message}",
                failure
            );
        }

        Exception innermost = failure;
        bool isAboutTls = false;
        for (Exception? cause = failure; cause is not null; cause = cause.InnerException)
        {
            innermost = cause;
            isAboutTls |= cause is HttpRequestException { HttpRequestError: HttpRequestError.SecureConnectionError };
        }

        if (innermost is CertificateRefusedException refused)
        {
            return new GoQueueException(ErrorCode.Unreachable, refused.Message, failure);
        }

        if (isAboutTls)
        {
            return new GoQueueException(
                ErrorCode.Unreachable,
                $"{address?.Authority} did not respond with TLS: use http://{address?.Authority} if the node has TLS disabled ({innermost.Message.TrimEnd('.')})",
                failure
            );
        }

        return new GoQueueException(
            ErrorCode.Unreachable,
            $"no response from {address?.Authority ?? "any node"}: {innermost.Message}",
            failure
        );
    }

    public void Dispose()
    {
        streams.Dispose();
        invoker.Dispose();
    }

    /// <summary>Throws if a response is not gRPC or is a trailers-only error.</summary>
    /// <exception cref="GoQueueException">The response is not gRPC or reports an error.</exception>
    public static HttpResponseMessage Check(Uri address, HttpResponseMessage response)
    {
        if (
            response.StatusCode != HttpStatusCode.OK
            || response.Content.Headers.ContentType?.MediaType?.StartsWith("application/grpc", StringComparison.Ordinal) != true
        )
        {
            throw new GoQueueException(
                ErrorCode.Unreachable,
                $"{address.Authority} returned HTTP {(int)response.StatusCode} with content type '{response.Content.Headers.ContentType}', which is not gRPC"
            );
        }

        return GrpcStatusReader.Read(response.Headers) is { Code: not ErrorCode.None } rejection
            ? throw new GoQueueException(rejection.Code, rejection.Detail)
            {
                Leader = LeaderHint.Read(response.Headers),
                Divergence = DivergenceTrailers.Read(response.Headers),
            }
            : response;
    }

    private static byte[] Framed(IMessage request)
    {
        int size = request.CalculateSize();
        byte[] bytes = new byte[GrpcFrame.PrefixBytes + size];
        GrpcFrame.WritePrefix(bytes, size);
        request.WriteTo(bytes.AsSpan(GrpcFrame.PrefixBytes));
        return bytes;
    }

    private HttpRequestMessage NewRequest(string method, HttpContent content)
    {
        HttpRequestMessage message = new(HttpMethod.Post, new Uri(address, method[0] == '/' ? method : ServicePath + method))
        {
            Version = HttpVersion.Version20,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
            Content = content,
        };
        message.Headers.TryAddWithoutValidation("te", "trailers");
        message.Headers.TryAddWithoutValidation("user-agent", options.ClientId);
        if (ForwardingAddress.Matches(address))
        {
            message.Headers.TryAddWithoutValidation(ForwardingAddress.HeaderName, "true");
        }

        if (options.Credential is { } credential)
        {
            message.Headers.TryAddWithoutValidation("authorization", credential.ToHeader());
        }

        return message;
    }

    private async Task<HttpResponseMessage> SendAsync(
        HttpRequestMessage message,
        Action<HttpHeaders>? onHeaders,
        CancellationToken cancellationToken
    )
    {
        HttpResponseMessage response = await invoker.SendAsync(message, cancellationToken).ConfigureAwait(false);
        try
        {
            onHeaders?.Invoke(response.Headers);
            return Check(address, response);
        }
        catch (Exception)
        {
            response.Dispose();
            throw;
        }
    }

    private static async Task ReadToEndAsync(MessageStream messages, HttpResponseMessage response, CancellationToken cancellationToken)
    {
        using SharedBuffer? extra = await messages.ReadAsync(cancellationToken).ConfigureAwait(false);
        Error end = extra is null ? EndOf(response) : new Error(ErrorCode.Internal, "the server sent two responses to a unary call");
        if (end.Code != ErrorCode.None)
        {
            throw new GoQueueException(end.Code, end.Detail);
        }
    }

    /// <summary>At most eight digits; whole milliseconds up to a day fit.</summary>
    private static string TimeoutText(TimeSpan timeout) =>
        ((long)Math.Ceiling(timeout.TotalMilliseconds)).ToString(CultureInfo.InvariantCulture) + "m";
}
