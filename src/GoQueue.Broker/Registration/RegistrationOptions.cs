using GoQueue.Metadata.Brokers;

namespace GoQueue.Broker.Registration;

/// <summary>This broker's identity and its heartbeat settings.</summary>
public sealed record RegistrationOptions
{
    /// <summary>The id of the data directory.</summary>
    public required Guid Incarnation { get; init; }

    public required BrokerEndpoints Endpoints { get; init; }

    /// <summary>Null: replicas are spread without regard to racks.</summary>
    public string? Rack { get; init; }

    /// <summary>Interval between heartbeats. Default 200 ms, so the controller fences a broker after fifteen missed heartbeats.</summary>
    public TimeSpan HeartbeatInterval { get; init; } = TimeSpan.FromMilliseconds(200);

    /// <summary>
    /// The response timeout of a heartbeat. Default 500 ms, so that one lost message uses little of the fencing timeout. It triples after a
    /// slow response.
    /// </summary>
    public TimeSpan HeartbeatTimeout { get; init; } = TimeSpan.FromMilliseconds(500);

    /// <summary>Backoff after a failed registration. Default 200 ms.</summary>
    public TimeSpan RetryInterval { get; init; } = TimeSpan.FromMilliseconds(200);

    /// <summary>
    /// How long shutdown waits for leadership to move. Default 10 s. The broker then stops anyway, and failure detection takes over.
    /// </summary>
    public TimeSpan StopTimeout { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>
    /// How long shutdown waits while there is no controller. Default 2 s. The last nodes of a full cluster shutdown have none.
    /// </summary>
    public TimeSpan StopTimeoutWithoutController { get; init; } = TimeSpan.FromSeconds(2);
}
