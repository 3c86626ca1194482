using Google.Protobuf;
using GoQueue.Core;
using GoQueue.Server.Configuration;
using GoQueue.Server.Protocols.Calls;
using GoQueue.Server.Protocols.Connections;
using GoQueue.Server.Protocols.Rest;
using GoQueue.Server.Runtime;
using GoQueue.Server.Security;
using GoQueue.Server.Security.Tenants;
using Grpc.AspNetCore.Server;
using Grpc.Core;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;

namespace GoQueue.Server.Protocols.Grpc;

/// <summary>
/// Middleware around the gRPC library. Validates headers, limits waits for the client, ends calls on shutdown, and adds error reasons to
/// the library's own failures.
/// </summary>
internal sealed class GrpcMiddleware(
    GrpcLimits limits,
    NodeServing serving,
    NodeState node,
    AccessMiddleware access,
    QuotaGate quotas,
    StaleMetadataGuard stale,
    CallWatchdog watchdog,
    RequestMemory requests,
    ResponseMemory responses,
    OpenCalls calls,
    NodeShortages shortages,
    IHostApplicationLifetime host,
    ILoggerFactory logging
)
{
    private static readonly string DeadlineExceeded = ((int)StatusCode.DeadlineExceeded).ToString();

    private readonly ILogger log = logging.CreateLogger("GoQueue.Server.Grpc.GrpcFrontDoor");

    public async Task InvokeAsync(HttpContext http, RequestDelegate next)
    {
        Endpoint? endpoint = http.GetEndpoint();
        GrpcMethodMetadata? method = endpoint?.Metadata.GetMetadata<GrpcMethodMetadata>();
        if (endpoint is not null && method is null)
        {
            await next(http); // routing matched the path and rejects the HTTP method
            return;
        }

        RpcException? rejection =
            method is null ? new RpcException(new Status(StatusCode.Unimplemented, "there is no such method"))
            : !serving.IsServing && !method.Method.ServiceName.StartsWith("grpc.", StringComparison.Ordinal) ? NotServing()
            : CallHeaders.Validate(http.Request.Headers, limits)
                ?? (
                    (await access.CheckAsync(http) ?? await quotas.AdmitAsync(http) ?? stale.Admit(http)) is { } denied
                        ? GrpcErrors.Of(denied)
                        : null
                );
        string tenant =
            rejection is null && endpoint!.Metadata.GetMetadata<IAllowAnonymous>() is null ? http.Caller().Tenant : string.Empty;
        OpenCalls.OpenCall? call = null;
        rejection ??= calls.Enter(tenant, MayWait(endpoint!, method!.Method), out call) is { } full ? GrpcErrors.Of(full) : null;
        if (rejection is not null)
        {
            PublishRecorder.Failed(http, GrpcErrors.CodeOf(rejection.Trailers));
            Refuse(http, rejection);
            return;
        }

        using (call)
        {
            await RunAsync(http, next, method!.Method, call!);
        }

        await access.EndedAsync(http, ResultOf(http));
    }

    /// <summary>Rejects a call before it reaches the gRPC library.</summary>
    public static void Refuse(HttpContext http, RpcException rejection)
    {
        http.Response.ContentType = "application/grpc";
        Write(http, rejection);
    }

    private static bool MayWait(Endpoint endpoint, IMethod method) =>
        method.Type != MethodType.Unary
        || (
            endpoint.Metadata.GetMetadata<CancelOnShutdownAttribute>() is not null
            && endpoint.Metadata.GetMetadata<IAllowAnonymous>() is null
        );

    private RpcException NotServing() =>
        node.Phase == NodePhase.Starting
            ? GrpcErrors.Of(ErrorCode.ShuttingDown, $"{node.StartupStep}; retry shortly, or use another node")
            : GrpcErrors.ShuttingDown();

    private async Task RunAsync(HttpContext http, RequestDelegate next, IMethod method, OpenCalls.OpenCall open)
    {
        bool takesOneMessage = method.Type is MethodType.Unary or MethodType.ServerStreaming;
        ClientConnection? connection = http.Features.Get<ClientConnection>();
        connection?.RequestBegan(http);
        LiftBodyLimits(http);
        CallBody body = new(http, takesOneMessage, limits, watchdog, requests, open) { Scanner = RequestScanner.For(method) };
        http.Features.Set<IRequestBodyPipeFeature>(body);
        if (!takesOneMessage && http.Request.Headers.ContainsKey("grpc-timeout"))
        {
            http.Features.Set<IHttpResetFeature>(new DeadlineReset(http.Features, http.Features.GetRequiredFeature<IHttpResetFeature>()));
        }

        CancellationToken clientGone = http.RequestAborted;
        using CancellationTokenSource? ending = http.GetEndpoint()!.Metadata.GetMetadata<CancelOnShutdownAttribute>() is null
            ? null
            : CancellationTokenSource.CreateLinkedTokenSource(clientGone, host.ApplicationStopping);
        if (ending is not null)
        {
            http.RequestAborted = ending.Token;
        }

        await using CancellationTokenRegistration stopping = takesOneMessage
            ? default
            : host.ApplicationStopping.UnsafeRegister(static body => ((CallBody)body!).End(GrpcErrors.ShuttingDown()), body);
        try
        {
            await next(http);
            bool isEndedWithTheNode = ending is { IsCancellationRequested: true };
            if (
                !clientGone.IsCancellationRequested
                && !IsPastDeadline(http)
                && http.Features.Get<IServerCallContextFeature>() is { ServerCallContext: { Status.StatusCode: not StatusCode.OK } call }
            )
            {
                RpcException? reason = Reason(call, isEndedWithTheNode) ?? await UnconfirmedAsync(http, call);
                ErrorCode code = GrpcErrors.CodeOf(reason?.Trailers ?? call.ResponseTrailers);
                if (takesOneMessage || code != ErrorCode.ShuttingDown) // an idle stream has no rejected publish
                {
                    PublishRecorder.Failed(http, code);
                }

                if (reason is not null)
                {
                    Write(http, reason);
                }
            }

            WriteTimeout response = new(http, limits, watchdog, responses);
            if (http.Features.Get<LateTrailer>() is { } late && !IsPastDeadline(http))
            {
                await response.FlushAsync();
                Trailers(http)[late.Name] = await late.ValueAsync();
            }

            await response.CompleteAsync();
        }
        catch (RpcException)
        {
            Log.ClientGone(log, http.Request.Path);
        }
        finally
        {
            connection?.RequestEnded(http);
            body.Close();
        }
    }

    /// <summary>Returns the error that replaces a not-found status that may be due to stale metadata.</summary>
    private async ValueTask<RpcException?> UnconfirmedAsync(HttpContext http, ServerCallContext call) =>
        call.Status.StatusCode == StatusCode.NotFound
        && StaleMetadataGuard.NotFoundCode(call.ResponseTrailers.GetValue(GrpcErrors.ReasonTrailer)) is { } code
        && await stale.ConfirmAsync(http, new Error(code, call.Status.Detail)) is { } unconfirmed
            ? GrpcErrors.Of(unconfirmed)
            : null;

    /// <summary>Returns the error that replaces the library's status, or null if the call already has a reason.</summary>
    private RpcException? Reason(ServerCallContext call, bool isEndedWithTheNode)
    {
        switch (call.Status)
        {
            case { DebugException: OperationCanceledException } when host.ApplicationStopping.IsCancellationRequested:
            case var _ when isEndedWithTheNode:
                return GrpcErrors.ShuttingDown();
            case { DebugException: InvalidProtocolBufferException or InvalidDataException or { Source: "Grpc.AspNetCore.Server" } }:
                return GrpcErrors.Of(ErrorCode.MalformedRequest, "the request is not a valid message for this method");
            case { DebugException: OutOfMemoryException }:
                shortages.Record(Shortage.Heap);
                return GrpcErrors.Of(
                    ErrorCode.Overloaded,
                    "the node ran out of memory during this call; the call may or may not have taken effect"
                );
            case { DebugException: { } failure }:
                Log.CallFailed(log, failure, call.Method);
                return GrpcErrors.Of(ErrorCode.Internal, "internal server error; see the server log");
            case { StatusCode: StatusCode.ResourceExhausted } when call.ResponseTrailers.Count == 0:

                return GrpcErrors.TooLarge(limits.MaxMessageBytes);
            case { StatusCode: StatusCode.Internal } when call.ResponseTrailers.Count == 0:
                return GrpcErrors.Of(new Error(ErrorCode.MalformedRequest, call.Status.Detail), status: StatusCode.Internal);
            default:
                return call.GetHttpContext().ShowsServerPaths() ? null : GrpcErrors.WithoutPaths(call);
        }
    }

    /// <summary>
    /// Returns whether the library ended the call with DEADLINE_EXCEEDED. Kestrel may still be sending that status, so it must not be
    /// modified.
    /// </summary>
    private static bool IsPastDeadline(HttpContext http) =>
        http.Response.Headers.GrpcStatus == DeadlineExceeded || Trailers(http).GrpcStatus == DeadlineExceeded;

    private static IHeaderDictionary Trailers(HttpContext http) =>
        http.Features.GetRequiredFeature<IHttpResponseTrailersFeature>().Trailers;

    private static void Write(HttpContext http, RpcException rejection)
    {
        IHeaderDictionary target = http.Response.HasStarted ? Trailers(http) : http.Response.Headers;
        target["grpc-status"] = ((int)rejection.StatusCode).ToString();
        target["grpc-message"] = rejection.Status.Detail;
        foreach (global::Grpc.Core.Metadata.Entry entry in rejection.Trailers)
        {
            target[entry.Key] = entry.IsBinary ? Convert.ToBase64String(entry.ValueBytes) : entry.Value;
        }
    }

    private static string ResultOf(HttpContext http)
    {
        string status = http.Response.Headers.GrpcStatus.ToString() is { Length: > 0 } early ? early : Trailers(http).GrpcStatus.ToString();
        return status is "0" or "" ? "ok"
            : int.TryParse(status, out int code) ? $"refused: {(StatusCode)code}"
            : "refused";
    }

    /// <summary>
    /// Disables Kestrel's body limits. A streaming body is unbounded, so this layer enforces per-message limits and its own timeouts.
    /// </summary>
    private static void LiftBodyLimits(HttpContext http)
    {
        if (http.Features.Get<IHttpMaxRequestBodySizeFeature>() is { IsReadOnly: false } size)
        {
            size.MaxRequestBodySize = null;
        }

        if (http.Features.Get<IHttpMinRequestBodyDataRateFeature>() is { } rate)
        {
            rate.MinDataRate = null;
        }
    }
}
