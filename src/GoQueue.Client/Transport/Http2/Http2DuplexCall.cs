namespace GoQueue.Client.Transport.Http2;

/// <summary>
/// A full-duplex call on a dedicated connection. The connection closes with the call, because an interrupted write makes it unusable.
/// </summary>
/// <param name="connector">Opens the connection.</param>
/// <param name="head">The headers of the request.</param>
/// <param name="maxAnswerBytes">The size limit of a response; a larger one fails the call.</param>
/// <param name="take">Processes a response in place. Runs on the receive loop and must return quickly.</param>
/// <param name="wake">Invoked when the call opens, and once after each burst of responses.</param>
internal sealed class Http2DuplexCall(
    Http2Connector connector,
    byte[] head,
    int maxAnswerBytes,
    Action<ReadOnlyMemory<byte>> take,
    Action wake
) : IDuplexCall
{
    private volatile Http2Call? call;

    public bool IsOpen => call is not null;

    public async Task<HttpResponseMessage> RunAsync(CancellationToken cancellationToken)
    {
        using Http2Connection connection = await connector.OpenAsync(cancellationToken).ConfigureAwait(false);
        CancellationTokenRegistration ending = cancellationToken.UnsafeRegister(
            static connection => ((Http2Connection)connection!).Dispose(),
            connection
        );
        await using (ending.ConfigureAwait(false))
        {
            CallbackResponseBody responses = new(maxAnswerBytes, take, wake);
            Http2Call begun = responses.BeginOn(connection, head) ?? throw new IOException("the server is not accepting calls");
            connection.Flush();
            call = begun;
            wake();
            HttpResponseMessage response = GrpcChannel.Check(connector.Address, await begun.Opened.ConfigureAwait(false));
            await responses.Ended.ConfigureAwait(false);
            return response;
        }
    }

    public ValueTask WriteAsync(ReadOnlyMemory<byte> bytes, CancellationToken cancellationToken) => call!.SendAsync(bytes, isLast: false);

    public async Task FinishAsync()
    {
        try
        {
            if (call is { } open)
            {
                await open.SendAsync(default, isLast: true).ConfigureAwait(false);
            }
        }
        catch (Exception)
        {
            // The call has already ended; RunAsync reports why.
        }
    }
}
