using GoQueue.Core;

namespace GoQueue.Metadata.Settings;

/// <summary>A node setting stored in the cluster as text. Its readers interpret the key and value.</summary>
/// <param name="Node">The node that the setting applies to; null for all nodes.</param>
/// <param name="Key">The key, as written in configuration files.</param>
public readonly record struct StoredSetting(NodeId? Node, string Key, string Value);
