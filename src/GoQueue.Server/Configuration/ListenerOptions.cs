using System.Net;

namespace GoQueue.Server.Configuration;

/// <summary>Listener addresses. Port 0 selects a free port, which the ready line reports.</summary>
internal sealed record ListenerOptions
{
    /// <summary>Address of every listener.</summary>
    public required IPAddress Bind { get; init; }

    /// <summary>The port for REST, health checks and documentation.</summary>
    public required int HttpPort { get; init; }

    public required int GrpcPort { get; init; }

    /// <summary>The Kafka port; null if disabled.</summary>
    public int? KafkaPort { get; init; }

    /// <summary>The port of the external Kafka listener; null if disabled.</summary>
    public int? KafkaExternalPort { get; init; }

    /// <summary>The SQS port; null if disabled.</summary>
    public int? SqsPort { get; init; }

    /// <summary>The port for text-format metrics.</summary>
    public required int MetricsPort { get; init; }

    /// <summary>The port for traffic between nodes.</summary>
    public required int PeerPort { get; init; }
}
