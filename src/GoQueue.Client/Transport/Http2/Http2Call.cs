using System.Net;
using GoQueue.Threading;

namespace GoQueue.Client.Transport.Http2;

/// <summary>One call on a connection: its request goes out by <see cref="SendAsync"/>, its answer comes as headers, a body and trailers.</summary>
/// <param name="connection">Carries it.</param>
/// <param name="body">Takes what comes.</param>
internal sealed class Http2Call(Http2Connection connection, IResponseBody body)
{
    private readonly TaskCompletionSource<HttpResponseMessage> opened = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly AsyncSignal windowGrew = new();
    private HttpResponseMessage? response;
    private volatile Exception? ending;

    /// <summary>Its number on the connection, from 1; 0 before it was begun.</summary>
    public int Id { get; set; }

    public IResponseBody Body => body;

    /// <summary>The response with its headers, as soon as they are there, and its trailers once the body has ended.</summary>
    public Task<HttpResponseMessage> Opened => opened.Task;

    /// <summary>Bytes that the server takes of this call; the connection's lock guards it.</summary>
    public long SendWindow { get; set; }

    /// <summary>Sends a part of the request: one caller at a time, in one piece as far as the server has room.</summary>
    /// <exception cref="IOException">The call is over.</exception>
    public async ValueTask SendAsync(ReadOnlyMemory<byte> data, bool isLast)
    {
        do
        {
            if (ending is { } over)
            {
                throw new IOException($"the call ended before its request was sent: {over.Message}", over);
            }

            int count = connection.TakeWindow(this, data.Length);
            if (count == 0 && !data.IsEmpty)
            {
                await windowGrew.WaitAsync().ConfigureAwait(false);
                continue;
            }

            await connection.SendAsync(this, data[..count], isLast && count == data.Length).ConfigureAwait(false);
            data = data[count..];
        }
        while (!data.IsEmpty);
    }

    /// <summary>Gives the call up. The server is told, unless it has ended it already.</summary>
    public void Cancel(Exception because)
    {
        connection.Forget(this);
        Stop(because);
    }

    /// <summary>The server may send so many bytes more.</summary>
    public void GiveWindow(int bytes) => connection.GiveWindow(this, bytes);

    /// <summary>There may be room to send again.</summary>
    public void WindowGrew() => windowGrew.Set();

    /// <summary>Headers or trailers came. The receiving loop alone.</summary>
    public void TakeHeaders(List<(string Name, string Value)> headers, bool isEnd)
    {
        if (response is not null)
        {
            if (!isEnd)
            {
                throw new Http2Violation(Http2Error.Protocol, "trailers do not end their stream");
            }

            foreach ((string name, string value) in headers)
            {
                response.TrailingHeaders.TryAddWithoutValidation(name, value);
            }

            return;
        }

        if (headers.Count == 0 || headers[0].Name != ":status" || !int.TryParse(headers[0].Value, out int status) || status is < 100 or > 999)
        {
            throw new Http2Violation(Http2Error.Protocol, "the headers of a response do not begin with its status");
        }

        if (status < 200)
        {
            return; // the real ones follow
        }

        HttpResponseMessage came = new((HttpStatusCode)status) { Content = new ByteArrayContent([]) };
        foreach ((string name, string value) in headers)
        {
            _ = name[0] == ':' || came.Headers.TryAddWithoutValidation(name, value) || came.Content.Headers.TryAddWithoutValidation(name, value);
        }

        response = came;
        opened.TrySetResult(came);
    }

    /// <summary>Nothing more comes. The receiving loop alone.</summary>
    /// <param name="failure">Null when the server ended the call.</param>
    public void End(Exception? failure)
    {
        Stop(failure ?? new IOException("the server ended the call"));
        body.End(failure);
    }

    private void Stop(Exception because)
    {
        ending ??= because;
        if (opened.TrySetException(because))
        {
            _ = opened.Task.Exception; // seen, whoever looks
        }

        windowGrew.Set();
    }
}
