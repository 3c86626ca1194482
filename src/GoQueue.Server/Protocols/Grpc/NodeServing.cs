using Grpc.HealthCheck;
using static Grpc.Health.V1.HealthCheckResponse.Types;

namespace GoQueue.Server.Protocols.Grpc;

/// <summary>
/// Tracks whether the node accepts requests. The host sets it after recovery and clears it when shutdown begins. The gRPC health service
/// reports it, and other methods are rejected while it is false.
/// </summary>
internal sealed class NodeServing
{
    /// <summary>The names that a health check accepts. The empty name is the whole node.</summary>
    private readonly string[] names;

    private volatile bool isServing;

    public NodeServing(ServedServices services)
    {
        names = ["", .. services.Names];
        Report(serving: false);
    }

    public bool IsServing => isServing;

    public HealthServiceImpl Health { get; } = new();

    public void Report(bool serving)
    {
        isServing = serving;
        foreach (string name in names)
        {
            Health.SetStatus(name, serving ? ServingStatus.Serving : ServingStatus.NotServing);
        }
    }
}
