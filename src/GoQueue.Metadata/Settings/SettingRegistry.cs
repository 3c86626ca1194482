using System.Collections;
using System.Collections.Immutable;
using GoQueue.Core;

namespace GoQueue.Metadata.Settings;

/// <summary>
/// The settings stored in the cluster. Cluster-wide settings come first, then per-node settings, in ordinal order of node and key.
/// Immutable.
/// </summary>
public sealed class SettingRegistry : IReadOnlyCollection<StoredSetting>
{
    /// <summary>The maximum total number of cluster-wide and per-node settings.</summary>
    public const int MaxSettings = 100_000;

    internal static readonly SettingRegistry Empty = new(
        ImmutableSortedDictionary.Create<ScopedSettingKey, string>(Comparer<ScopedSettingKey>.Create(Compare))
    );

    private readonly ImmutableSortedDictionary<ScopedSettingKey, string> values;

    private SettingRegistry(ImmutableSortedDictionary<ScopedSettingKey, string> values) => this.values = values;

    public int Count => values.Count;

    public IEnumerator<StoredSetting> GetEnumerator() =>
        values
            .Select(static pair => new StoredSetting(
                pair.Key.Node.Length == 0 ? null : new NodeId(pair.Key.Node),
                pair.Key.Key,
                pair.Value
            ))
            .GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    /// <param name="value">The new value, or null to remove the setting.</param>
    internal SettingRegistry With(NodeId? node, string key, string? value)
    {
        ScopedSettingKey position = new(node?.Value ?? string.Empty, key);
        ImmutableSortedDictionary<ScopedSettingKey, string> next = value is null
            ? values.Remove(position)
            : values.SetItem(position, value);
        return next == values ? this : new SettingRegistry(next);
    }

    internal SettingRegistry Without(NodeId node)
    {
        ImmutableSortedDictionary<ScopedSettingKey, string> next = values.RemoveRange(
            values.Keys.Where(position => position.Node == node.Value)
        );
        return next == values ? this : new SettingRegistry(next);
    }

    private static int Compare(ScopedSettingKey left, ScopedSettingKey right)
    {
        int byNode = string.CompareOrdinal(left.Node, right.Node);
        return byNode != 0 ? byNode : string.CompareOrdinal(left.Key, right.Key);
    }

    /// <param name="Node">Empty for all nodes.</param>
    private readonly record struct ScopedSettingKey(string Node, string Key);
}
