using Confluent.Kafka;

namespace GoQueue.Cli.Import;

/// <summary>A topic of the Kafka cluster.</summary>
internal sealed record SourceTopic(string Name, int PartitionCount, int ReplicationFactor)
{
    /// <summary>Changes when the topic is re-created. Null if the cluster has no topic ids.</summary>
    public string? Id { get; init; }

    /// <summary>
    /// The effective configs, including the broker's defaults. Empty if the cluster has no configs or <see cref="ConfigError"/> is set.
    /// </summary>
    public IReadOnlyDictionary<string, string> Configs { get; init; } = new Dictionary<string, string>();

    public string? ConfigError { get; init; }

    /// <summary>The result of <see cref="PartitionerDetection"/>. Null for a topic with one partition.</summary>
    public string? Partitioner { get; init; }

    public IEnumerable<TopicPartition> Partitions => Enumerable.Range(0, PartitionCount).Select(index => new TopicPartition(Name, index));
}
