namespace GoQueue.Client.Transport.Http2;

/// <summary>
/// Carries the publish and subscribe streams to one node. Server-streaming calls share a connection up to the node's stream limit. Each
/// full-duplex call has its own connection. Thread-safe.
/// </summary>
internal sealed class Http2Channel(GoQueueClientOptions options, Uri address, KeepAlive? keepAlive = null) : IDisposable
{
    private readonly Http2Connector connector = new(options, address, keepAlive);
    private readonly SemaphoreSlim opening = new(1, 1);
    private readonly Lock gate = new();
    private readonly List<Http2Connection> connections = [];
    private bool isDisposed;

    /// <summary>False after a protocol error with the node or a proxy. The client then falls back to <see cref="HttpClient"/>.</summary>
    public bool IsUsable => !connector.HadProtocolError;

    /// <exception cref="IOException">The call did not get through.</exception>
    /// <exception cref="HttpRequestException">There is no connection.</exception>
    public async Task<Http2ResponseStream> OpenAsync(
        string path,
        ReadOnlyMemory<byte> request,
        int maxMessageBytes,
        CancellationToken cancellationToken
    )
    {
        byte[] head = RequestHead.Write(address, path, options.ClientId, options.Credential?.ToHeader());
        for (bool isRetry = false; ; isRetry = true)
        {
            MessageQueue messages = new(maxMessageBytes);
            Http2Call? call = isRetry ? null : BeginOnPresent(messages, head);
            bool isFresh = call is null;
            try
            {
                call ??= await BeginAsync(messages, head, isRetry, cancellationToken).ConfigureAwait(false);
                return await Http2ResponseStream.OpenAsync(call, messages, request, cancellationToken).ConfigureAwait(false);
            }
            catch (IOException) when (!isFresh && !cancellationToken.IsCancellationRequested)
            {
                // The pooled connection may have closed unnoticed. The request is safe to retry.
            }
        }
    }

    public Http2DuplexCall NewDuplexCall(string path, int maxAnswerBytes, Action<ReadOnlyMemory<byte>> take, Action wake) =>
        new(connector, RequestHead.Write(address, path, options.ClientId, options.Credential?.ToHeader()), maxAnswerBytes, take, wake);

    public void Dispose()
    {
        lock (gate)
        {
            isDisposed = true;
            connections.ForEach(connection => connection.Dispose());
            connections.Clear();
        }
    }

    private Http2Call? BeginOnPresent(MessageQueue messages, ReadOnlySpan<byte> head)
    {
        lock (gate)
        {
            connections.RemoveAll(connection => connection.Failure is not null);
            foreach (Http2Connection connection in connections)
            {
                if (messages.BeginOn(connection, head) is { } call)
                {
                    return call;
                }
            }
        }

        return null;
    }

    /// <summary>Starts a call on a new connection, unless another caller has just opened one.</summary>
    private async Task<Http2Call> BeginAsync(MessageQueue messages, byte[] head, bool isRetry, CancellationToken cancellationToken)
    {
        await opening.WaitAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            if (!isRetry && BeginOnPresent(messages, head) is { } present)
            {
                return present;
            }

            Http2Connection connection = await connector.OpenAsync(cancellationToken).ConfigureAwait(false);
            lock (gate)
            {
                if (isDisposed)
                {
                    connection.Dispose();
                }

                connections.Add(connection);
            }

            return messages.BeginOn(connection, head) ?? throw new IOException("the server is not accepting calls");
        }
        finally
        {
            opening.Release();
        }
    }
}
