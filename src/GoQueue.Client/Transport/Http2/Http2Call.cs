using System.Net;
using GoQueue.Threading;

namespace GoQueue.Client.Transport.Http2;

/// <summary>One HTTP/2 stream. <see cref="SendAsync"/> sends the request, and the response arrives as headers, body and trailers.</summary>
/// <param name="connection">The stream's connection.</param>
/// <param name="body">Receives the response body.</param>
internal sealed class Http2Call(Http2Connection connection, IResponseBody body)
{
    private readonly TaskCompletionSource<HttpResponseMessage> opened = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly AsyncSignal windowGrew = new();
    private HttpResponseMessage? response;
    private volatile Exception? ending;

    /// <summary>The stream ID; 0 until the call has started.</summary>
    public int Id { get; set; }

    public IResponseBody Body => body;

    /// <summary>The response with its headers, as soon as they are there, and its trailers once the body has ended.</summary>
    public Task<HttpResponseMessage> Opened => opened.Task;

    /// <summary>The stream's send window in bytes. Guarded by the connection's lock.</summary>
    public long SendWindow { get; set; }

    /// <summary>Sends request data, split only as flow control requires. One caller at a time.</summary>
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
        } while (!data.IsEmpty);
    }

    /// <summary>Cancels the call and sends RST_STREAM, unless the server has already ended the stream.</summary>
    public void Cancel(Exception because)
    {
        connection.Forget(this);
        Stop(because);
    }

    /// <summary>Grants the server more flow-control credit.</summary>
    public void GiveWindow(int bytes) => connection.GiveWindow(this, bytes);

    /// <summary>Wakes a sender that is waiting for flow-control credit.</summary>
    public void WindowGrew() => windowGrew.Set();

    /// <summary>Handles headers or trailers. Called only by the receive loop.</summary>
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

        if (
            headers.Count == 0
            || headers[0].Name != ":status"
            || !int.TryParse(headers[0].Value, out int status)
            || status is < 100 or > 999
        )
        {
            throw new Http2Violation(Http2Error.Protocol, "the headers of a response do not begin with its status");
        }

        if (status < 200)
        {
            return; // informational response; the final headers follow
        }

        HttpResponseMessage came = new((HttpStatusCode)status) { Content = new ByteArrayContent([]) };
        foreach ((string name, string value) in headers)
        {
            _ =
                name[0] == ':'
                || came.Headers.TryAddWithoutValidation(name, value)
                || came.Content.Headers.TryAddWithoutValidation(name, value);
        }

        response = came;
        opened.TrySetResult(came);
    }

    /// <summary>Ends the call. Called only by the receive loop.</summary>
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
            _ = opened.Task.Exception; // marks the exception as observed
        }

        windowGrew.Set();
    }
}
