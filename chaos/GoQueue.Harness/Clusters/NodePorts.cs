namespace GoQueue.Harness.Clusters;

/// <summary>A node's address and ports, chosen before it starts so that its peers can be configured.</summary>
internal sealed record NodePorts(int Http, int Grpc, int Metrics, int Peer)
{
    public string Host { get; init; } = "127.0.0.1";

    /// <summary>For Kafka clients; 0 for no such listener.</summary>
    public int Kafka { get; init; }

    /// <summary>For SQS clients; 0 for no such listener.</summary>
    public int Sqs { get; init; }

    public Uri SqsAddress => new($"{ClusterAccess.Scheme}://{UrlHost}:{Sqs}");

    public string KafkaEndpoint => $"{UrlHost}:{Kafka}";

    public Uri HttpAddress => new($"{ClusterAccess.Scheme}://{UrlHost}:{Http}");

    public Uri MetricsAddress => new($"http://{UrlHost}:{Metrics}");

    public string GrpcEndpoint => $"{UrlHost}:{Grpc}";

    public string PeerEndpoint => $"{UrlHost}:{Peer}";

    public static NodePorts Take() => new(LoopbackPorts.Take(), LoopbackPorts.Take(), LoopbackPorts.Take(), LoopbackPorts.Take());

    private string UrlHost => Host.Contains(':') ? $"[{Host}]" : Host;
}
