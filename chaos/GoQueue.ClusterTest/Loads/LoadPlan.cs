namespace GoQueue.ClusterTest.Loads;

/// <summary>The API used to publish.</summary>
internal enum PublishApi
{
    /// <summary>The client library: idempotent, acks all.</summary>
    Client,

    /// <summary>REST to the nodes in turn with acks=all, retried until acknowledged. Duplicates are counted but allowed.</summary>
    Rest,
}

/// <summary>The parameters of a load.</summary>
internal sealed record LoadPlan
{
    public required string Topic { get; init; }

    public required int Partitions { get; init; }

    public PublishApi Api { get; init; } = PublishApi.Client;

    /// <summary>Whether a REST producer retries. Without retries, it skips the nodes that are stopping or starting.</summary>
    public bool Retries { get; init; } = true;

    public int Producers { get; init; } = 3;

    /// <summary>Messages a second of all producers together.</summary>
    public int Rate { get; init; } = 1_500;

    public int Bytes { get; init; } = 256;

    /// <summary>Replicas that must hold a message before it may be acknowledged.</summary>
    public int MinInSync { get; init; } = 2;

    /// <summary>The time after which the client fails an unacknowledged message.</summary>
    public TimeSpan DeliveryTimeout { get; init; } = TimeSpan.FromSeconds(90);
}
