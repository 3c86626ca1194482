using Google.Protobuf;
using GoQueue.Core;
using GoQueue.Server.Protocols.Grpc;
using GoQueue.Server.Protocols.OpenApi;
using GoQueue.Server.Protocols.Rest;
using Grpc.Core;
using ServiceDescriptor = Google.Protobuf.Reflection.ServiceDescriptor;

namespace GoQueue.Server.Protocols.Calls;

/// <summary>
/// Every call of the REST and gRPC interfaces. The endpoints, their permissions and audit flags, the OpenAPI document, server
/// reflection and the health service all come from this table. See "Adding a call" in docs/internals/development.md.
/// </summary>
internal sealed class CallTable
{
    private readonly List<GrpcCall> methods = [];
    private readonly List<RestRoute> routes = [];

    public CallTable(IEnumerable<ICallSource> sources, RestContext rest)
    {
        RestContext = rest;
        foreach (ICallSource source in sources)
        {
            source.Declare(this);
        }
    }

    public RestContext RestContext { get; }

    /// <summary>The gRPC services that have at least one declared method.</summary>
    public IEnumerable<ServiceDescriptor> Services => methods.Select(static call => call.Method.Service).Distinct();

    /// <summary>Declares the unary method of <c>proto/</c> that takes <typeparamref name="TRequest"/>.</summary>
    public UnaryCall<TRequest, TResponse> Unary<TRequest, TResponse>(CallHandler<TRequest, TResponse> handler)
        where TRequest : class, IMessage<TRequest>, new()
        where TResponse : class, IMessage
    {
        UnaryCall<TRequest, TResponse> call = new(this, handler);
        methods.Add(call);
        return call;
    }

    /// <summary>Declares a unary method whose handler does not depend on the caller.</summary>
    public UnaryCall<TRequest, TResponse> Unary<TRequest, TResponse>(
        Func<TRequest, CancellationToken, ValueTask<Result<TResponse>>> handler
    )
        where TRequest : class, IMessage<TRequest>, new()
        where TResponse : class, IMessage => Unary<TRequest, TResponse>((request, _, token) => handler(request, token));

    /// <summary>Declares a unary method with a synchronous handler.</summary>
    public UnaryCall<TRequest, TResponse> Unary<TRequest, TResponse>(Func<TRequest, HttpContext, Result<TResponse>> handler)
        where TRequest : class, IMessage<TRequest>, new()
        where TResponse : class, IMessage => Unary<TRequest, TResponse>((request, http, _) => new(handler(request, http)));

    /// <summary>Declares a unary method with a synchronous handler that does not depend on the caller.</summary>
    public UnaryCall<TRequest, TResponse> Unary<TRequest, TResponse>(Func<TRequest, Result<TResponse>> handler)
        where TRequest : class, IMessage<TRequest>, new()
        where TResponse : class, IMessage => Unary<TRequest, TResponse>((request, _, _) => new(handler(request)));

    /// <summary>Declares a gRPC method that brings its own marshallers, such as a hot path or a stream.</summary>
    public GrpcCall Grpc<TRequest>(ServerServiceDefinition definition)
        where TRequest : IMessage, new()
    {
        GrpcCall call = new(this, ProtobufMethod.Find<TRequest>(), definition);
        methods.Add(call);
        return call;
    }

    /// <summary>Declares a REST route that has no gRPC method.</summary>
    /// <param name="route">The HTTP method and the path template, such as <c>GET /v1/session</c>. The method <c>*</c> matches all.</param>
    /// <param name="doc">Null omits the route from the OpenAPI document.</param>
    public RestRoute Rest(string route, EndpointDoc? doc, RequestDelegate endpoint) => Add(new CustomRoute(null, route, doc, endpoint));

    public TRoute Add<TRoute>(TRoute route)
        where TRoute : RestRoute
    {
        routes.Add(route);
        return route;
    }

    public void MapGrpc(IEndpointRouteBuilder endpoints) => methods.ForEach(call => call.Map(endpoints));

    public void MapRest(IEndpointRouteBuilder endpoints) => routes.ForEach(route => route.Map(endpoints));
}
