using GoQueue.Server.Security;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http;

namespace GoQueue.Server.Protocols.Connections;

/// <summary>
/// Lets only a few new connections start their work each time that the thread pool passes through its queue. Peer messages use the same
/// queue, so thousands of clients that reconnect together would otherwise delay heartbeats until the quorum is lost. Thread-safe.
/// </summary>
internal sealed class ConnectionPacer
{
    private readonly SemaphoreSlim turns = new(Environment.ProcessorCount);

    public ConnectionDelegate Connections(ConnectionDelegate next) => connection => AfterTurnAsync(() => next(connection));

    /// <summary>Paces the first request of an HTTP connection, which can arrive long after the connection. Probes do not wait.</summary>
    public RequestDelegate FirstRequests(RequestDelegate next) =>
        context =>
        {
            if (
                context.Features.Get<ClientConnection>() is not { IsPaced: false } client
                || context.Request.Path.Value is "/ready" or "/active" or "/health"
            )
            {
                return next(context);
            }

            client.IsPaced = true;
            return PaceAsync(next, context);
        };

    private Task PaceAsync(RequestDelegate next, HttpContext context) => AfterTurnAsync(() => next(context));

    private async Task AfterTurnAsync(Func<Task> start)
    {
        await turns.WaitAsync();
        await Task.Yield();
        turns.Release();
        await start();
    }
}
