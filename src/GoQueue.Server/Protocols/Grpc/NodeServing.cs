using Grpc.HealthCheck;
using static Grpc.Health.V1.HealthCheckResponse.Types;

namespace GoQueue.Server.Protocols.Grpc;

/// <summary>
/// Whether the node takes requests. The host reports it: true once the broker has recovered, false when it begins to stop. Health answers
/// by it, and every other method is refused while it is false.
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
