using System.Text;
using GoQueue.Core;
using GoQueue.Core.Peers;

namespace GoQueue.Metadata.Brokers;

/// <summary>A broker's advertised endpoints.</summary>
/// <param name="Peer">The endpoint for other brokers.</param>
/// <param name="Http">The endpoint for REST clients.</param>
/// <param name="Grpc">The endpoint for gRPC clients.</param>
public sealed record BrokerEndpoints(Endpoint Peer, Endpoint Http, Endpoint Grpc)
{
    /// <summary>The endpoint for Kafka clients; null if the broker has no Kafka listener.</summary>
    public Endpoint? Kafka { get; init; }

    /// <summary>The endpoint of the second Kafka listener, or null. Requires format level 4.</summary>
    public Endpoint? KafkaExternal { get; init; }

    public Error? Validate() => Peer.Validate() ?? Http.Validate() ?? Grpc.Validate() ?? Kafka?.Validate() ?? KafkaExternal?.Validate();
}

/// <param name="Host">A DNS name or IP address, 1 to 253 ASCII characters.</param>
/// <param name="Port">1 to 65535, or 0 if there is no listener.</param>
public sealed record Endpoint(string Host, int Port)
{
    public const int MaxHostLength = 253;

    public Error? Validate() =>
        Host is { Length: >= 1 and <= MaxHostLength } && Ascii.IsValid(Host) && Port is >= 0 and <= 65535
            ? null
            : new Error(
                ErrorCode.InvalidArgument,
                $"an endpoint must have a host of 1 to {MaxHostLength} ASCII characters and a port up to 65535, not '{this}'"
            );

    /// <summary>Formats the endpoint as <c>host:port</c>.</summary>
    public override string ToString() => HostPort.Text(Host, Port);
}
