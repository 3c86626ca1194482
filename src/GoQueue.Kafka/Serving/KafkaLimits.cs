namespace GoQueue.Kafka.Serving;

/// <summary>Resource limits for one connection.</summary>
public sealed record KafkaLimits
{
    /// <summary>
    /// The maximum request size in bytes. Fits a maximum-size batch for each of a few partitions. Default 100 MiB, as in Kafka.
    /// </summary>
    public int MaxRequestBytes { get; init; } = 100 << 20;

    /// <summary>The timeout for receiving the first request, and the rest of any partial request. Default 30 s.</summary>
    public TimeSpan RequestTimeout { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>
    /// A connection without requests is closed after this time. Default 10 min, as in Kafka: clients ask for metadata every 5 min.
    /// </summary>
    public TimeSpan IdleTimeout { get; init; } = TimeSpan.FromMinutes(10);

    /// <summary>The maximum number of in-flight Produce requests per connection. Reading pauses at the limit. Default 100.</summary>
    public int MaxPublishes { get; init; } = 100;
}
