using GoQueue.Core;

namespace GoQueue.Client.Transport.Http2;

/// <summary>The response stream of a call on a shared connection.</summary>
internal sealed class Http2ResponseStream : IResponseStream
{
    private readonly Http2Call call;
    private readonly MessageQueue messages;
    private readonly CancellationTokenRegistration ending;

    private Http2ResponseStream(Http2Call call, MessageQueue messages, CancellationToken cancellationToken)
    {
        this.call = call;
        this.messages = messages;
        ending = cancellationToken.UnsafeRegister(static stream => ((Http2ResponseStream)stream!).End(), this);
    }

    public HttpResponseMessage Response { get; private set; } = null!;

    /// <summary>Sends the request of a call that was begun, and waits for the headers of its response.</summary>
    public static async Task<Http2ResponseStream> OpenAsync(
        Http2Call call,
        MessageQueue messages,
        ReadOnlyMemory<byte> request,
        CancellationToken cancellationToken
    )
    {
        Http2ResponseStream stream = new(call, messages, cancellationToken);
        try
        {
            await call.SendAsync(request, isLast: true).ConfigureAwait(false);
            stream.Response = await call.Opened.ConfigureAwait(false);
            return stream;
        }
        catch (Exception)
        {
            await stream.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    public ValueTask<SharedBuffer?> ReadAsync(
        Func<int, CancellationToken, ValueTask> admit,
        Action<int> dismiss,
        CancellationToken cancellationToken
    ) => messages.ReadAsync(admit, dismiss, cancellationToken);

    public async ValueTask DisposeAsync()
    {
        await ending.DisposeAsync().ConfigureAwait(false);
        End();
    }

    private void End()
    {
        IOException because = new("the client ended the call");
        call.Cancel(because);
        messages.Abandon(because);
    }
}
