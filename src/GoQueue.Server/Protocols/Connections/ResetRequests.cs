using System.Runtime.CompilerServices;
using GoQueue.Server.Security;

namespace GoQueue.Server.Protocols.Connections;

/// <summary>
/// Drops the HTTP/2 requests that the client has reset before they start (CVE-2023-44487). Kestrel queues two of them per allowed stream,
/// and their handlers would each fail with an exception while the requests of other clients wait.
/// </summary>
/// <param name="maxPerWindow">A connection that exceeds this count is closed. Kestrel closes it only when its queue overflows.</param>
internal sealed class ResetRequests(int maxPerWindow, TimeProvider time)
{
    private static readonly TimeSpan WindowLength = TimeSpan.FromSeconds(10);

    private readonly Lock gate = new();
    private readonly ConditionalWeakTable<ClientConnection, Window> windows = [];

    public Task InvokeAsync(HttpContext http, RequestDelegate next)
    {
        if (!HttpProtocol.IsHttp2(http.Request.Protocol) || !http.RequestAborted.IsCancellationRequested)
        {
            return next(http);
        }

        http.Response.StatusCode = StatusCodes.Status499ClientClosedRequest;
        if (http.Features.Get<ClientConnection>() is { } connection && Count(connection) == maxPerWindow + 1)
        {
            connection.Close();
        }

        return Task.CompletedTask;
    }

    private int Count(ClientConnection connection)
    {
        lock (gate)
        {
            if (!windows.TryGetValue(connection, out Window? window) || time.GetElapsedTime(window.Start) >= WindowLength)
            {
                window = new Window(time.GetTimestamp());
                windows.AddOrUpdate(connection, window);
            }

            return ++window.Resets;
        }
    }

    private sealed record Window(long Start)
    {
        public int Resets { get; set; }
    }
}
