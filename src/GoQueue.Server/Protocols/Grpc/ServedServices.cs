using ServiceDescriptor = Google.Protobuf.Reflection.ServiceDescriptor;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Protocols.Grpc;

/// <summary>
/// The gRPC services of a node, as server reflection and the health service report them. The list is explicit because the
/// library does not discover services with custom marshallers. A test compares it with the services in <c>proto/</c>.
/// </summary>
internal static class ServedServices
{
    public static IReadOnlyList<ServiceDescriptor> All { get; } =
    [
        V1.GoQueue.Descriptor,
        V1.Access.Descriptor,
        V1.Cluster.Descriptor,
        V1.Delayed.Descriptor,
        V1.Groups.Descriptor,
        V1.Nodes.Descriptor,
        V1.Redrives.Descriptor,
        V1.Schedules.Descriptor,
        V1.Schemas.Descriptor,
        V1.Tenants.Descriptor,
        V1.Traces.Descriptor,
        V1.Transactions.Descriptor,
        global::Grpc.Health.V1.Health.Descriptor,
        global::Grpc.Reflection.V1.ServerReflection.Descriptor,
        global::Grpc.Reflection.V1Alpha.ServerReflection.Descriptor,
    ];

    public static IReadOnlyList<string> Names { get; } = [.. All.Select(static service => service.FullName)];
}
