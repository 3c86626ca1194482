using Google.Protobuf;
using GoQueue.Core;
using GoQueue.Server.Protocols.Grpc;
using GoQueue.Server.Protocols.OpenApi;
using Grpc.Core;

namespace GoQueue.Server.Protocols.Calls;

/// <summary>Handles a call for both protocols. It returns an error, or ends early with <c>OrRefuse()</c>.</summary>
/// <param name="http">Identifies the caller. The handler does not read the body or write the response.</param>
internal delegate ValueTask<Result<TResponse>> CallHandler<in TRequest, TResponse>(
    TRequest request,
    HttpContext http,
    CancellationToken cancellationToken
);

/// <summary>A unary gRPC method whose handler can also serve REST routes.</summary>
internal sealed class UnaryCall<TRequest, TResponse> : GrpcCall
    where TRequest : class, IMessage<TRequest>, new()
    where TResponse : class, IMessage
{
    private readonly CallHandler<TRequest, TResponse> handler;

    public UnaryCall(CallTable table, CallHandler<TRequest, TResponse> handler)
        : this(table, new EffectGuard<TRequest, TResponse>(handler)) { }

    private UnaryCall(CallTable table, EffectGuard<TRequest, TResponse> guard)
        : base(table, ProtobufMethod.Find<TRequest>(), Bind(WithCurrentMetadata(table.RestContext.Stale, guard.HandleAsync)))
    {
        handler = WithCurrentMetadata(table.RestContext.Stale, guard.HandleAsync);
        guard.Declared = GrpcMetadata;
    }

    /// <summary>Adds a route that calls the handler and returns the response message as JSON.</summary>
    /// <param name="route">The HTTP method and the path template, such as <c>DELETE /v1/tenants/{tenant}</c>.</param>
    /// <param name="status">The status of a success. A 204 response has no body.</param>
    public MessageRoute<TRequest, TResponse> Rest(string route, EndpointDoc doc, int status = StatusCodes.Status200OK) =>
        Table.Add(new MessageRoute<TRequest, TResponse>(this, route, doc, Table.RestContext, handler, status));

    private static CallHandler<TRequest, TResponse> WithCurrentMetadata(
        StaleMetadataGuard stale,
        CallHandler<TRequest, TResponse> handler
    ) =>
        (request, http, token) =>
            stale.ServeAsync(http, (handler, request, http, token), static call => call.handler(call.request, call.http, call.token));

    private static ServerServiceDefinition Bind(CallHandler<TRequest, TResponse> handler)
    {
        return ServerServiceDefinition.CreateBuilder().AddMethod(ProtobufMethod.Unary<TRequest, TResponse>(), ServeAsync).Build();

        async Task<TResponse> ServeAsync(TRequest request, ServerCallContext call) =>
            (await handler(request, call.GetHttpContext(), call.CancellationToken)).OrThrowRpc();
    }
}
