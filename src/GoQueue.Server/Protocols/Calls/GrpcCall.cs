using Google.Protobuf.Reflection;
using GoQueue.Server.Protocols.OpenApi;
using Grpc.Core;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Protocols.Calls;

/// <summary>A gRPC method in the <see cref="CallTable"/>.</summary>
internal class GrpcCall(CallTable table, MethodDescriptor method, ServerServiceDefinition definition) : Declaration
{
    public MethodDescriptor Method => method;

    /// <summary>Whether the request has the <c>dry_run</c> and <c>plan</c> fields.</summary>
    public bool SupportsPlans => method.InputType.ClrType.IsAssignableTo(typeof(V1.IPlannedRequest));

    protected CallTable Table => table;

    /// <summary>Adds a route whose JSON differs from the protobuf messages. <paramref name="adapter"/> reads and writes it.</summary>
    /// <param name="route">The HTTP method and the path template.</param>
    public RestRoute Rest(string route, EndpointDoc doc, RequestDelegate adapter) => table.Add(new CustomRoute(this, route, doc, adapter));

    public void Map(IEndpointRouteBuilder endpoints) => endpoints.MapGrpcService(definition).WithMetadata([.. GrpcMetadata]);
}
