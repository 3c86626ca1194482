namespace GoQueue.Client.Transport.Http2;

/// <summary>
/// The two calls that carry the messages, to one node. Calls for answers share a connection, and take another when the node takes no more on it; a full-duplex call has its own. Any thread.
/// </summary>
internal sealed class Http2Channel(GoQueueClientOptions options, Uri address) : IDisposable
{
    private readonly Http2Connector connector = new(options, address);
    private readonly SemaphoreSlim opening = new(1, 1);
    private readonly Lock gate = new();
    private readonly List<Http2Connection> connections = [];
    private bool isDisposed;

    /// <summary>False when the node, or what stands before it, was not understood: then <see cref="HttpClient"/> may.</summary>
    public bool IsUsable => !connector.WasMisunderstood;

    /// <exception cref="IOException">The call did not get through.</exception>
    /// <exception cref="HttpRequestException">There is no connection.</exception>
    public async Task<Http2AnswerStream> OpenAsync(string path, ReadOnlyMemory<byte> request, int maxMessageBytes, CancellationToken cancellationToken)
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
                return await Http2AnswerStream.OpenAsync(call, messages, request, cancellationToken).ConfigureAwait(false);
            }
            catch (IOException) when (!isFresh && !cancellationToken.IsCancellationRequested)
            {
                // The connection may have ended before, and nobody had noticed. Asking twice does no harm.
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

    /// <summary>On a new connection, unless somebody else has just opened one.</summary>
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
