using System.Diagnostics;
using GoQueue.Core;
using GoQueue.Server.Configuration;
using GoQueue.Server.Observability;
using GoQueue.Server.Runtime;
using GoQueue.Server.Security;
using GoQueue.Server.Security.Tenants;

namespace GoQueue.Server.Protocols.Rest;

/// <summary>
/// The outer middleware of the HTTP listener. Records request metrics, rejects requests while the node is not serving, and converts
/// failures into problem responses.
/// </summary>
internal sealed class HttpMiddleware(
    NodeState node,
    ServerOptions options,
    HttpMetrics metrics,
    NodeShortages shortages,
    TimeProvider time,
    ILoggerFactory logging
)
{
    private const string UnmatchedRoute = "unmatched";

    private readonly ILogger log = logging.CreateLogger("GoQueue.Server.Hosting.HttpFrontDoor");

    public async Task InvokeAsync(HttpContext context, RequestDelegate next)
    {
        long started = time.GetTimestamp();
        metrics.Began();
        ClientConnection? connection = context.Features.Get<ClientConnection>();
        connection?.RequestBegan(context);
        if (ActivityContext.TryParse(context.Request.Headers.TraceParent, null, out ActivityContext caller))
        {
            context.TraceIdentifier = caller.TraceId.ToHexString(); // lets the caller correlate responses and logs
        }

        try
        {
            context.Response.Headers.XContentTypeOptions = "nosniff";
            await ServeAsync(context, next);
        }
        finally
        {
            connection?.RequestEnded(context);
            TimeSpan took = time.GetElapsedTime(started) - TimeSpan.FromMilliseconds(QuotaGate.WaitedMillis(context));
            metrics.Ended(
                context.Request.Method,
                RouteOf(context),
                context.Response.StatusCode,
                took > TimeSpan.Zero ? took : TimeSpan.Zero
            );
        }
    }

    private async Task ServeAsync(HttpContext context, RequestDelegate next)
    {
        try
        {
            PathString path = context.Request.Path;
            if (
                !node.IsReady
                && (
                    path.StartsWithSegments("/v1", StringComparison.Ordinal)
                    || path.StartsWithSegments("/schemas", StringComparison.Ordinal)
                )
            )
            {
                await Problem.WriteAsync(
                    context,
                    ErrorCode.ShuttingDown,
                    node.Phase == NodePhase.Starting
                        ? $"{node.StartupStep}; retry shortly"
                        : "the node is stopping; retry shortly, or use another node"
                );
                return;
            }

            if (node.IsWithdrawn() && NeedsDisk(context.Request))
            {
                await Problem.WriteAsync(
                    context,
                    ErrorCode.ShuttingDown,
                    "this node has a stalled disk, has been replaced or cannot reach the controller; use another node"
                );
                return;
            }

            await next(context);
            if (
                !context.Response.HasStarted
                && context.Response.StatusCode >= 400
                && context.Response.ContentLength is null
                && context.Response.ContentType is null
            )
            {
                await Problem.WriteAsync(context, ErrorForStatus(context), context.Response.StatusCode);
            }

            await SlowCaller.WaitForWriteAsync(context, context.Response.CompleteAsync(), options.Http.WriteTimeout, time);
        }
        catch (BadHttpRequestException bad)
        {
            ErrorCode code =
                bad.StatusCode == StatusCodes.Status413PayloadTooLarge ? ErrorCode.MessageTooLarge : ErrorCode.MalformedRequest;
            await Problem.WriteAsync(context, new Error(code, bad.Message), bad.StatusCode);
        }
        catch (Exception gone)
            when (gone is OperationCanceledException
                || (context.RequestAborted.IsCancellationRequested && gone is IOException or ObjectDisposedException)
            )
        {
            // The client has disconnected; the status is only for metrics.
            if (!context.Response.HasStarted)
            {
                context.Response.StatusCode = StatusCodes.Status499ClientClosedRequest;
            }
        }
        catch (OutOfMemoryException)
        {
            shortages.Record(Shortage.Heap);
            await Problem.WriteAsync(
                context,
                ErrorCode.Overloaded,
                "the node ran out of memory during this request; the request may or may not have taken effect"
            );
        }
        catch (Exception failure)
        {
            Log.RequestFailed(log, context.Request.Method, RouteOf(context), context.TraceIdentifier, failure);
            await Problem.WriteAsync(context, ErrorCode.Internal, "internal server error; search the server log for the trace id");
        }
    }

    /// <summary>An operator can still read the state of a node whose disk is stalled.</summary>
    private static bool NeedsDisk(HttpRequest request) =>
        request.Path.StartsWithSegments("/schemas", StringComparison.Ordinal)
        || (
            request.Path.StartsWithSegments("/v1", StringComparison.Ordinal)
            && !(HttpMethods.IsGet(request.Method) && request.Path.StartsWithSegments("/v1/admin", StringComparison.Ordinal))
        );

    private static Error ErrorForStatus(HttpContext context) =>
        new(
            ErrorCode.MalformedRequest,
            context.Response.StatusCode switch
            {
                StatusCodes.Status404NotFound => "no endpoint exists at this path; GET / lists the endpoints",
                StatusCodes.Status405MethodNotAllowed =>
                    $"method {ServerLogging.OneLine(context.Request.Method)} is not allowed for this path; use {context.Response.Headers.Allow}",
                _ => "the request cannot be processed",
            }
        );

    private static string RouteOf(HttpContext context) => (context.GetEndpoint() as RouteEndpoint)?.RoutePattern.RawText ?? UnmatchedRoute;
}
