using GoQueue.Chaos.Workloads;

namespace GoQueue.Chaos.Clients;

/// <summary>The configuration of a client process, sent as JSON in its first input line.</summary>
internal sealed record ClientProcessConfig
{
    /// <summary>The producer name, which is unique because each process has its own producer identity.</summary>
    public required string Name { get; init; }

    /// <summary>gRPC addresses of the nodes.</summary>
    public required IReadOnlyList<string> Endpoints { get; init; }

    public ClientInterface Interface { get; init; }

    /// <summary>The REST or SQS addresses of the nodes, depending on the interface.</summary>
    public required IReadOnlyList<Uri> Addresses { get; init; }

    /// <summary>The names of the consumer group workloads to run.</summary>
    public required IReadOnlyList<string> Groups { get; init; }

    public required string Topic { get; init; }

    public required int Partitions { get; init; }

    /// <summary>Bytes of a message.</summary>
    public required int Bytes { get; init; }

    /// <summary>Messages a second.</summary>
    public required double PerSecond { get; init; }

    /// <summary>The start offset of each partition, where the previous process stopped.</summary>
    public required IReadOnlyDictionary<int, long> Positions { get; init; }
}
