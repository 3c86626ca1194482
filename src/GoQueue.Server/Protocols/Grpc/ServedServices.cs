using GoQueue.Contracts.Rpc;
using Grpc.Reflection;
using ServiceDescriptor = Google.Protobuf.Reflection.ServiceDescriptor;

namespace GoQueue.Server.Protocols.Grpc;

/// <summary>The gRPC services of a node, as server reflection and the health service report them.</summary>
internal sealed class ServedServices
{
    /// <param name="declared">The services of the call table.</param>
    public ServedServices(IEnumerable<ServiceDescriptor> declared)
    {
        All =
        [
            .. declared,
            global::Grpc.Health.V1.Health.Descriptor,
            global::Grpc.Reflection.V1.ServerReflection.Descriptor,
            global::Grpc.Reflection.V1Alpha.ServerReflection.Descriptor,
        ];
        Names = [.. All.Select(static service => service.FullName)];

        // Reflection also describes the error details in trailers.
        SymbolRegistry symbols = SymbolRegistry.FromFiles([
            .. All.Select(static service => service.File),
            StatusReflection.Descriptor,
            ErrorDetailsReflection.Descriptor,
        ]);
        ReflectionV1 = new ReflectionV1ServiceImpl(Names, symbols);
        ReflectionV1Alpha = new ReflectionServiceImpl(Names, symbols);
    }

    public IReadOnlyList<ServiceDescriptor> All { get; }

    public IReadOnlyList<string> Names { get; }

    public ReflectionV1ServiceImpl ReflectionV1 { get; }

    public ReflectionServiceImpl ReflectionV1Alpha { get; }
}
