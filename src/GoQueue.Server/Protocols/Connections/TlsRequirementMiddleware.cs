using GoQueue.Core;
using GoQueue.Server.Configuration;
using GoQueue.Server.Configuration.Credentials;
using GoQueue.Server.Protocols.Grpc;
using GoQueue.Server.Protocols.Rest;
using GoQueue.Server.Protocols.Sqs;
using GoQueue.Sqs.Wire;
using Microsoft.AspNetCore.Http.Features;

namespace GoQueue.Server.Protocols.Connections;

/// <summary>
/// Rejects all requests on connections that lack the required TLS or client certificate. Responds with an error in the client's protocol,
/// because a failed handshake would give no reason.
/// </summary>
internal static class TlsRequirementMiddleware
{
    /// <summary>Paths that need no client certificate, because probes such as the kubelet often have none.</summary>
    private static readonly PathString[] Health = ["/health", "/ready", "/active", "/grpc.health.v1.Health"];

    public static Task PassAsync(HttpContext context, RequestDelegate next)
    {
        if (context.Features.Get<ListenerMark>() is not { IsEncrypted: true } listener)
        {
            return next(context);
        }

        if (context.Features.Get<ITlsConnectionFeature>() is null)
        {
            return RefuseAsync(context, listener, ErrorCode.MalformedRequest, "this port requires TLS; use https:// instead of http://");
        }

        ClientCertificateCheck? check = context.Features.Get<ClientCertificateCheck>();
        if (!listener.AsksForCertificates || check is { RejectionReason: null })
        {
            return next(context);
        }

        context.Connection.ClientCertificate = null; // later middleware must not treat it as verified
        return
            listener.Kind is ListenerKind.Http or ListenerKind.Grpc or ListenerKind.Metrics
            && Health.Any(path => context.Request.Path.StartsWithSegments(path, StringComparison.Ordinal))
            ? next(context)
            : RefuseAsync(
                context,
                listener,
                ErrorCode.Unauthenticated,
                $"this node requires a client certificate issued by tls.client-ca: {check?.RejectionReason ?? "no certificate was verified"}"
            );
    }

    private static Task RefuseAsync(HttpContext context, ListenerMark listener, ErrorCode code, string reason)
    {
        if (listener.Kind == ListenerKind.Sqs)
        {
            return SqsReply.WriteErrorAsync(context, SqsErrorCode.InvalidSecurity, reason);
        }

        if (listener.Kind != ListenerKind.Grpc)
        {
            return Problem.WriteAsync(context, code, reason);
        }

        GrpcMiddleware.Refuse(context, GrpcErrors.Of(code, reason));
        return Task.CompletedTask;
    }
}
