namespace GoQueue.Client.Transport;

/// <summary>A full-duplex call by <see cref="HttpClient"/>.</summary>
/// <param name="channel">The call's channel.</param>
/// <param name="method">Name of the method.</param>
/// <param name="maxAnswerBytes">The size limit of a response; a larger one fails the call.</param>
/// <param name="take">Processes a response in place.</param>
/// <param name="wake">Invoked when the call opens, and once after each burst of responses.</param>
internal sealed class HttpDuplexCall(GrpcChannel channel, string method, int maxAnswerBytes, Action<ReadOnlyMemory<byte>> take, Action wake)
    : IDuplexCall
{
    private readonly DuplexContent content = new();
    private volatile Stream? request;

    public bool IsOpen => request is not null;

    public async Task<HttpResponseMessage> RunAsync(CancellationToken cancellationToken)
    {
        try
        {
            Task<HttpResponseMessage> opening = channel.OpenAsync(method, content, cancellationToken);
            _ = AcceptStreamAsync(); // never throws, and ends at the latest with the content
            HttpResponseMessage response = await opening.ConfigureAwait(false);
            Stream body = await response.Content.ReadAsStreamAsync(cancellationToken).ConfigureAwait(false);
            await using (body.ConfigureAwait(false))
            {
                await ReadResponsesAsync(body, cancellationToken).ConfigureAwait(false);
            }

            return response;
        }
        finally
        {
            content.Finish();
        }
    }

    public async ValueTask WriteAsync(ReadOnlyMemory<byte> bytes, CancellationToken cancellationToken)
    {
        Stream stream = request!;
        await stream.WriteAsync(bytes, cancellationToken).ConfigureAwait(false);
        await stream.FlushAsync(cancellationToken).ConfigureAwait(false);
    }

    public Task FinishAsync()
    {
        content.Finish();
        return Task.CompletedTask;
    }

    private async Task ReadResponsesAsync(Stream body, CancellationToken cancellationToken)
    {
        using MessageStream messages = new(body, maxAnswerBytes);
        while (await messages.VisitAsync(take, cancellationToken).ConfigureAwait(false))
        {
            if (!messages.HasBuffered)
            {
                wake();
            }
        }
    }

    private async Task AcceptStreamAsync()
    {
        try
        {
            request = await content.Opened.ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            return; // the call ended before it was open
        }

        wake();
    }
}
