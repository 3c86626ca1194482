using GoQueue.Metadata.Brokers;
using GoQueue.Server.Protocols.OpenApi;
using GoQueue.Server.Protocols.Rest;

namespace GoQueue.Server.Protocols.Calls;

/// <summary>A REST route in the <see cref="CallTable"/>.</summary>
/// <param name="call">The gRPC method whose permissions the route inherits; null if there is none.</param>
internal abstract class RestRoute(GrpcCall? call, string route, EndpointDoc? doc) : Declaration
{
    protected bool SupportsPlans => call is { SupportsPlans: true };

    protected abstract RequestDelegate Endpoint { get; }

    public void Map(IEndpointRouteBuilder endpoints)
    {
        IEndpointConventionBuilder mapped = route.Split(' ') switch
        {
            ["*", string path] => endpoints.Map(path, Endpoint),
            [string method, string path] => endpoints.MapMethods(path, [method], Endpoint),
            _ => throw new InvalidOperationException($"'{route}' is not an HTTP method followed by a path"),
        };
        if (doc is not null)
        {
            mapped.Documented(SupportsPlans ? doc.WithPlan() : doc).WithMetadata(SupportsPlans ? PlanSupport.Full : PlanSupport.None);
        }

        mapped.WithMetadata([.. call?.RestMetadata ?? [], .. RestMetadata]);
    }
}

/// <summary>A route that reads its request and writes its response itself. The table adds nothing to its request path.</summary>
internal sealed class CustomRoute(GrpcCall? call, string route, EndpointDoc? doc, RequestDelegate endpoint) : RestRoute(call, route, doc)
{
    protected override RequestDelegate Endpoint => endpoint;
}
