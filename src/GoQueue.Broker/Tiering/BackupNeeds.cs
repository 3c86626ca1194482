using System.Collections.Immutable;
using GoQueue.Core;

namespace GoQueue.Broker.Tiering;

/// <summary>The offsets for which listed backups rely on tiered ranges. Immutable.</summary>
internal sealed record BackupNeeds
{
    public static readonly BackupNeeds None = new();

    /// <summary>Whether the store has backups of a cluster that this one has replaced without restoring them.</summary>
    public bool KeepsEarlierGenerations { get; init; }

    /// <summary>The keys of the backups whose needs are included.</summary>
    public ImmutableSortedSet<string> Cuts { get; private init; } = ImmutableSortedSet.Create<string>(StringComparer.Ordinal);

    private ImmutableSortedDictionary<TopicPartition, OffsetRange[]> Offsets { get; init; } =
        ImmutableSortedDictionary<TopicPartition, OffsetRange[]>.Empty;

    public BackupNeeds With(string cut, IEnumerable<(TopicPartition Partition, OffsetRange Offsets)> ranges)
    {
        ImmutableSortedDictionary<TopicPartition, OffsetRange[]>.Builder offsets = Offsets.ToBuilder();
        foreach ((TopicPartition partition, OffsetRange added) in ranges)
        {
            OffsetRange[] known = offsets.GetValueOrDefault(partition) ?? [];
            OffsetRange[] joined = [added, .. known.Where(one => one.First <= added.End && added.First <= one.End)];
            OffsetRange union = new(joined.Min(static one => one.First), joined.Max(static one => one.End));
            offsets[partition] = [.. known.Except(joined), union];
        }

        return this with
        {
            Cuts = Cuts.Add(cut),
            Offsets = offsets.ToImmutable(),
        };
    }

    public bool Overlaps(TopicPartition partition, OffsetRange range) =>
        Offsets.TryGetValue(partition, out OffsetRange[]? needed)
        && Array.Exists(needed, one => one.First < range.End && range.First < one.End);

    public bool Includes(TopicId topic) => Offsets.Keys.Any(partition => partition.Topic == topic);
}
