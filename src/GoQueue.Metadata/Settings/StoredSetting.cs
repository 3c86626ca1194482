using GoQueue.Core;

namespace GoQueue.Metadata.Settings;

/// <summary>A node setting stored in the cluster as text. Its readers interpret the key and value.</summary>
/// <param name="Node">The node that the setting applies to; null for all nodes.</param>
/// <param name="Key">The key, as written in configuration files.</param>
public readonly record struct StoredSetting(NodeId? Node, string Key, string Value)
{
    /// <summary>The key prefix of the broker configs that Kafka clients set. These are not node options.</summary>
    public const string KafkaConfigPrefix = "kafka-config.";

    public static bool IsKafkaConfig(string key) => key.StartsWith(KafkaConfigPrefix, StringComparison.Ordinal);
}
