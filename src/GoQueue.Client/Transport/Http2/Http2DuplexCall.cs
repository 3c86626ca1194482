namespace GoQueue.Client.Transport.Http2;

/// <summary>A full-duplex call on a connection of its own, which ends with it: what is cut in the middle of a write leaves nothing to go on with.</summary>
/// <param name="connector">To the node.</param>
/// <param name="head">The headers of the request.</param>
/// <param name="maxAnswerBytes">A larger answer breaks the call.</param>
/// <param name="take">Looks at an answer in place; on the receiving loop, so it is quick.</param>
/// <param name="wake">Told once after the answers that came together, and when the call is open.</param>
internal sealed class Http2DuplexCall(Http2Connector connector, byte[] head, int maxAnswerBytes, Action<ReadOnlyMemory<byte>> take, Action wake) : IDuplexCall
{
    private volatile Http2Call? call;

    public bool IsOpen => call is not null;

    public async Task<HttpResponseMessage> RunAsync(CancellationToken cancellationToken)
    {
        using Http2Connection connection = await connector.OpenAsync(cancellationToken).ConfigureAwait(false);
        CancellationTokenRegistration ending = cancellationToken.UnsafeRegister(static connection => ((Http2Connection)connection!).Dispose(), connection);
        await using (ending.ConfigureAwait(false))
        {
            AnswerBody answers = new(maxAnswerBytes, take, wake);
            Http2Call begun = answers.BeginOn(connection, head) ?? throw new IOException("the server is not accepting calls");
            connection.Flush();
            call = begun;
            wake();
            HttpResponseMessage response = GrpcChannel.Check(connector.Address, await begun.Opened.ConfigureAwait(false));
            await answers.Ended.ConfigureAwait(false);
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
            // It is over already, which shows where it runs.
        }
    }
}
