namespace GoQueue.Metadata.Topics;

/// <summary>How keys map to partitions. The numbers are part of the metadata format.</summary>
public enum Partitioner
{
    /// <summary>By the range of hashes that a partition owns. Adding partitions moves few keys, and their order is kept.</summary>
    Ranges = 0,

    /// <summary>As Kafka's Java client and kafkajs do: murmur2 modulo the partitions. Adding partitions moves most keys.</summary>
    Murmur2 = 1,

    /// <summary>As librdkafka does by default: CRC-32 modulo the partitions. Adding partitions moves most keys.</summary>
    Crc32 = 2,
}
