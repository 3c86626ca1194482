using GoQueue.Core;

namespace GoQueue.Server.Runtime;

/// <summary>
/// Tracks resources that this node recently exhausted, causing rejected requests. A shortage is reported until it has not recurred for a
/// while.
/// </summary>
internal sealed class NodeShortages
{
    private static readonly TimeSpan ReportDuration = TimeSpan.FromSeconds(30);

    private readonly long[] last = new long[Enum.GetValues<Shortage>().Length];
    private readonly TimeProvider time;
    private readonly MemoryBudget memory;

    public NodeShortages(MemoryBudget memory, TimeProvider time)
    {
        this.time = time;
        this.memory = memory;
        memory.OnShortage = () => Record(Shortage.Memory);
        memory.OnStateShortage = () => Record(Shortage.State);
    }

    /// <summary>Records a shortage. Thread-safe.</summary>
    public void Record(Shortage what) => Volatile.Write(ref last[(int)what], Math.Max(1, time.GetTimestamp()));

    public bool Has(Shortage what) =>
        Volatile.Read(ref last[(int)what]) is var when && when != 0 && time.GetElapsedTime(when) < ReportDuration;

    /// <summary>Describes each current shortage with its impact and remedy.</summary>
    public IReadOnlyList<string> Problems() =>
        [.. Enum.GetValues<Shortage>().Where(what => what < Shortage.State && Has(what)).Select(Describe)];

    /// <summary>Describes the shortages that affect only the clients that caused them.</summary>
    public IReadOnlyList<string> Warnings() =>
        [.. Enum.GetValues<Shortage>().Where(what => what >= Shortage.State && Has(what)).Select(Describe)];

    private string Describe(Shortage what) =>
        what switch
        {
            Shortage.Memory =>
                $"this node rejected requests because its buffer budget of {memory.MaxBytes >> 20} MiB was exhausted: give it more memory, "
                    + "or reduce the data that clients send and read concurrently",
            Shortage.Heap => "this node ran out of memory while processing requests: give it more memory, or lower http.body-memory and "
                + "http.max-connections",
            Shortage.Handles =>
                "this node ran out of file handles for its partitions, even after closing unused files: raise its limit of open files "
                    + "(ulimit -n, LimitNOFILE)",
            Shortage.Connections =>
                "this node rejected connections because it reached http.max-connections or its limit of open files: raise the limits, or "
                    + "have clients share connections",
            Shortage.State =>
                "this node holds back a group's new messages or rejects publishes, because retries, leases, producers, transactions or ids "
                    + "fill their share of its memory: repair failing consumers, reuse producers, or give the node more memory",
            Shortage.TenantConnections =>
                "this node rejected connections of a tenant that reached its share of http.max-connections, or closed unauthenticated "
                    + "connections beyond their share: raise the limit, or have clients share connections",
            Shortage.TenantBodyMemory =>
                "this node rejected requests of a tenant that reached its share of http.body-memory: raise the limit, or send fewer large "
                    + "requests concurrently",
            Shortage.TenantLongPolls =>
                "this node responded to long polls without waiting, because a tenant reached its share of http.max-long-polls: raise the "
                    + "limit, or use fewer consumers",
            Shortage.TenantGroupMemory =>
                "this node rejected members of classic Kafka groups, because a tenant reached its share of the memory for protocol "
                    + "metadata and assignments: use fewer members or smaller subscriptions",
            Shortage.TenantResponseMemory =>
                "this node delayed or aborted responses, because a tenant's clients read them too slowly for its share of the memory: "
                    + "resume or stop paused consumers, or give the node more memory",
            Shortage.TenantCalls => "this node rejected gRPC calls, because a tenant reached its share of the open streams and polls: "
                + "use fewer consumers, or give the node more memory",
            Shortage.TenantGroupPositions =>
                "this node did not let a group start reading a partition, because a tenant reached its share of the memory for "
                    + "positions: delete unused groups, or give the node more memory",
            Shortage.TenantRequestMemory =>
                "this node rejected gRPC messages or closed Kafka connections, because a tenant reached its share of the memory for "
                    + "requests that are still arriving: send fewer large requests concurrently, or give the node more memory",
            Shortage.TenantAuditLog => "this node rejected or delayed administrative requests, because a user or tenant filled the audit "
                + "log too quickly: find the client in the audit log",
            _ => throw new InvariantViolationException($"shortage {what} has no description"),
        };
}

/// <summary>The values from <see cref="TenantConnections"/> on are shares of a tenant.</summary>
internal enum Shortage
{
    /// <summary>The buffer budget was exhausted, so a request was rejected before processing.</summary>
    Memory,

    /// <summary>The runtime ran out of memory.</summary>
    Heap,

    /// <summary>The process ran out of file descriptors.</summary>
    Handles,

    /// <summary>The connection limit was reached.</summary>
    Connections,

    /// <summary>A <see cref="StatePool"/> is full. This and the following values are warnings.</summary>
    State,

    /// <summary>A tenant, or the unauthenticated clients, reached their share of the connection limit.</summary>
    TenantConnections,

    /// <summary>A tenant reached its share of the memory for request bodies.</summary>
    TenantBodyMemory,

    /// <summary>A tenant reached its share of the long polls.</summary>
    TenantLongPolls,

    /// <summary>A tenant reached its share of the coordinator's memory for classic Kafka groups.</summary>
    TenantGroupMemory,

    /// <summary>A tenant reached its share of the memory for responses that wait for their clients.</summary>
    TenantResponseMemory,

    /// <summary>A tenant reached its share of the open gRPC streams and polls.</summary>
    TenantCalls,

    /// <summary>A tenant reached its share of the positions of groups in this node's partitions.</summary>
    TenantGroupPositions,

    /// <summary>A tenant reached its share of the memory for gRPC messages and Kafka requests that are still arriving.</summary>
    TenantRequestMemory,

    /// <summary>A user or tenant reached its share of the rate at which the audit log grows.</summary>
    TenantAuditLog,
}
