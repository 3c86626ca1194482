using GoQueue.Core;

namespace GoQueue.Client.Transport;

/// <summary>The response stream of a call made through <see cref="HttpClient"/>.</summary>
internal sealed class HttpClientResponseStream : IResponseStream
{
    private readonly Stream body;
    private readonly MessageStream messages;

    private HttpClientResponseStream(HttpResponseMessage response, Stream body, int maxMessageBytes)
    {
        Response = response;
        this.body = body;
        messages = new MessageStream(body, maxMessageBytes);
    }

    public HttpResponseMessage Response { get; }

    public static async Task<HttpClientResponseStream> OverAsync(
        HttpResponseMessage response,
        int maxMessageBytes,
        CancellationToken cancellationToken
    ) => new(response, await response.Content.ReadAsStreamAsync(cancellationToken).ConfigureAwait(false), maxMessageBytes);

    public ValueTask<SharedBuffer?> ReadAsync(
        Func<int, CancellationToken, ValueTask> admit,
        Action<int> dismiss,
        CancellationToken cancellationToken
    ) => messages.ReadAsync(admit, dismiss, cancellationToken);

    public async ValueTask DisposeAsync()
    {
        messages.Dispose();
        await body.DisposeAsync().ConfigureAwait(false);
        Response.Dispose();
    }
}
