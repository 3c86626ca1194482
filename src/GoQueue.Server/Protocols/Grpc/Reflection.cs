using GoQueue.Contracts.Rpc;
using Grpc.Reflection;

namespace GoQueue.Server.Protocols.Grpc;

/// <summary>Server reflection, v1 and v1alpha. It describes the <see cref="ServedServices"/> and the error details in trailers.</summary>
internal static class Reflection
{
    private static readonly SymbolRegistry Symbols = SymbolRegistry.FromFiles(
        [.. ServedServices.All.Select(static service => service.File), StatusReflection.Descriptor, ErrorDetailsReflection.Descriptor]);

    public static ReflectionV1ServiceImpl V1Service { get; } = new(ServedServices.Names, Symbols);

    public static ReflectionServiceImpl V1AlphaService { get; } = new(ServedServices.Names, Symbols);
}
