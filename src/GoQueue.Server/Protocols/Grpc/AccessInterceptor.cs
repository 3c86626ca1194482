using Google.Protobuf;
using GoQueue.Core;
using GoQueue.Server.Security;
using GoQueue.Server.Security.Audit;
using GoQueue.Server.Security.Tenants;
using Grpc.Core;
using Grpc.Core.Interceptors;

namespace GoQueue.Server.Protocols.Grpc;

/// <summary>
/// Authorizes the names in a unary gRPC request, and removes resources that the caller may not see from the response. Not installed when
/// authentication and auditing are both off.
/// </summary>
internal sealed class AccessInterceptor(AccessGate gate) : Interceptor
{
    public override async Task<TResponse> UnaryServerHandler<TRequest, TResponse>(TRequest request, ServerCallContext context, UnaryServerMethod<TRequest, TResponse> continuation)
    {
        HttpContext http = context.GetHttpContext();
        http.Features.Get<AuditTrail>()?.Take(request.ToString() ?? string.Empty); // protobuf messages print as JSON
        AuditTrail.Attend(http);
        try
        {
            // The message can arrive long after the headers were authorized.
            if ((gate.RefuseAfterWait(http) ?? gate.RefuseBody(http, request)) is { } refusal)
            {
                throw Refusal.Of(refusal);
            }

            TResponse response = await continuation(request, context);
            if (response is IMessage message)
            {
                HiddenNames.Remove(gate, http, message);
            }

            return response;
        }
        catch (RpcException refused) when (http.Caller().Names != TenantNames.Default)
        {
            throw Refusal.Reworded(refused, http.Caller().Names.LeaveText);
        }
        catch (RpcException refused) when (ForeignNames.ForClusterCall(http) is { } foreign)
        {
            throw Refusal.Reworded(refused, foreign.Hide);
        }
    }

    public override async Task ServerStreamingServerHandler<TRequest, TResponse>(
        TRequest request, IServerStreamWriter<TResponse> responseStream, ServerCallContext context, ServerStreamingServerMethod<TRequest, TResponse> continuation)
    {
        try
        {
            await continuation(request, responseStream, context);
        }
        catch (RpcException refused) when (context.GetHttpContext().Caller().Names != TenantNames.Default)
        {
            throw Refusal.Reworded(refused, context.GetHttpContext().Caller().Names.LeaveText);
        }
    }
}
