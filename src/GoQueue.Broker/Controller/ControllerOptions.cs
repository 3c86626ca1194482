using GoQueue.Replication;

namespace GoQueue.Broker.Controller;

/// <summary>Controller timeouts and limits. Defaults are specific to this project unless noted.</summary>
public sealed record ControllerOptions
{
    /// <summary>
    /// Time without a heartbeat after which a broker is fenced. Default 3 s (fifteen heartbeats). A refused connection fences it
    /// immediately.
    /// </summary>
    public TimeSpan FenceAfter { get; init; } = TimeSpan.FromSeconds(3);

    /// <summary>How often the idle controller checks for timeouts. Default 100 ms, which adds to the failure detection time.</summary>
    public TimeSpan TickInterval { get; init; } = TimeSpan.FromMilliseconds(100);

    /// <summary>
    /// A tick this late means that the process was stalled, so heartbeats missed in that period are ignored. Default 1 s.
    /// </summary>
    public TimeSpan PauseNoticed { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>
    /// How often the quorum leader polls for its lease, for which there is no notification. Default 10 ms, which adds to the controller
    /// failover time.
    /// </summary>
    public TimeSpan LeaseInterval { get; init; } = TimeSpan.FromMilliseconds(10);

    /// <summary>Backoff after a round with failed proposals. Default 50 ms.</summary>
    public TimeSpan RetryInterval { get; init; } = TimeSpan.FromMilliseconds(50);

    /// <summary>Interval between preferred leader elections. Default 60 s (Kafka: 5 min); zero disables them.</summary>
    public TimeSpan PreferredLeaderInterval { get; init; } = TimeSpan.FromSeconds(60);

    /// <summary>Maximum preferred leader elections per round. Default 200. Each briefly stalls its partition.</summary>
    public int MaxPreferredLeaders { get; init; } = 200;

    /// <summary>Interval between checks of the voter set. Default 1 s.</summary>
    public TimeSpan QuorumInterval { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>How long a restarted replica waits for a second log before it leads alone (L7). Default 60 s.</summary>
    public TimeSpan RestartWait { get; init; } = TimeSpan.FromSeconds(60);

    /// <summary>How long two restarted replicas wait for the others while the metadata is unconfirmed. Default 20 s.</summary>
    public TimeSpan UnconfirmedWait { get; init; } = TimeSpan.FromSeconds(20);

    /// <summary>How long a disk write may take before the node gives up its partitions. Default 3 s; zero disables the probe.</summary>
    public TimeSpan StallTimeout { get; init; } = TimeSpan.FromSeconds(3);

    /// <summary>Holds the deliberate bugs of tests (ADR 0015).</summary>
    internal ReplicaOptions Replica { get; init; } = new();
}
