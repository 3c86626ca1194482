using System.Collections.Immutable;
using GoQueue.Core;
using GoQueue.Metadata.Transactions;

namespace GoQueue.Metadata.Offsets;

/// <summary>The committed and pending offsets of an image, indexed by group, partition and producer. Immutable.</summary>
public sealed record OffsetRegistry
{
    /// <summary>A quarter of the largest metadata snapshot, or about 950,000 offsets without metadata.</summary>
    public const long MaxBytes = 64L << 20;

    internal static readonly OffsetRegistry Empty = new();

    /// <summary>Sorts before every entry in each index.</summary>
    private static readonly StoredOffset Lowest = new(default, Offset.None);

    private OffsetRegistry() { }

    /// <summary>The <see cref="StoredOffset.Sequence"/> of the latest commit; 0 before the first one.</summary>
    public long Sequence { get; internal init; }

    public long Bytes { get; private init; }

    internal IReadOnlyCollection<StoredOffset> All => ByGroup;

    internal bool HasPending => !Pending.IsEmpty;

    private ImmutableSortedSet<StoredOffset> ByGroup { get; init; } =
        SortedBy(static entry => (entry.Group, entry.Partition, entry.Transaction.Producer));

    private ImmutableSortedSet<StoredOffset> ByPartition { get; init; } =
        SortedBy(static entry => (entry.Partition, entry.Group, entry.Transaction.Producer));

    private ImmutableSortedSet<StoredOffset> Pending { get; init; } =
        SortedBy(static entry => (entry.Transaction.Producer, entry.Group, entry.Partition));

    /// <summary>Returns the offset that is in effect, or null.</summary>
    public StoredOffset? Find(GroupId group, TopicPartition partition) =>
        ByGroup.TryGetValue(Lowest with { Group = group, Partition = partition }, out StoredOffset? found) ? found : null;

    /// <summary>Returns whether an open transaction has committed an offset for the group and partition.</summary>
    public bool IsPending(GroupId group, TopicPartition partition) =>
        HasPending && EntriesOf(group, partition).Any(static entry => !entry.Transaction.IsNone);

    /// <summary>Returns whether the group has a committed or pending offset.</summary>
    public bool Contains(GroupId group) => !ByGroup.IsEmpty && EntriesOf(group).Any();

    /// <summary>Returns the offsets of a group that are in effect, in partition order.</summary>
    public IEnumerable<StoredOffset> Of(GroupId group) => EntriesOf(group).Where(static entry => entry.Transaction.IsNone);

    /// <summary>Returns the topics in which the group has a committed or pending offset.</summary>
    public IEnumerable<TopicId> TopicsOf(GroupId group) => EntriesOf(group).Select(static entry => entry.Partition.Topic).Distinct();

    /// <summary>Returns the offsets in a partition that are in effect, in group order.</summary>
    public IEnumerable<StoredOffset> In(TopicPartition partition) =>
        From(ByPartition, Lowest with { Partition = partition })
            .TakeWhile(entry => entry.Partition == partition)
            .Where(static entry => entry.Transaction.IsNone);

    internal IEnumerable<StoredOffset> EntriesOf(GroupId group) =>
        From(ByGroup, Lowest with { Group = group }).TakeWhile(entry => entry.Group == group);

    internal IEnumerable<StoredOffset> EntriesOf(GroupId group, TopicPartition partition) =>
        From(ByGroup, Lowest with { Group = group, Partition = partition })
            .TakeWhile(entry => entry.Group == group && entry.Partition == partition);

    internal IEnumerable<StoredOffset> EntriesOf(TopicId topic) =>
        From(ByPartition, Lowest with { Partition = new TopicPartition(topic, default) })
            .TakeWhile(entry => entry.Partition.Topic == topic);

    internal IEnumerable<StoredOffset> EntriesOf(ProducerId producer) =>
        From(Pending, Lowest with { Transaction = new TransactionId(producer, 0) })
            .TakeWhile(entry => entry.Transaction.Producer == producer);

    /// <summary>Adds an entry, or replaces the one with the same group, partition and producer.</summary>
    internal OffsetRegistry Put(StoredOffset entry)
    {
        OffsetRegistry rest = ByGroup.TryGetValue(entry, out StoredOffset? replaced) ? Remove(replaced) : this;
        return rest with
        {
            ByGroup = rest.ByGroup.Add(entry),
            ByPartition = rest.ByPartition.Add(entry),
            Pending = entry.Transaction.IsNone ? rest.Pending : rest.Pending.Add(entry),
            Bytes = rest.Bytes + entry.Bytes,
        };
    }

    /// <param name="entry">An entry of this registry.</param>
    internal OffsetRegistry Remove(StoredOffset entry) =>
        this with
        {
            ByGroup = ByGroup.Remove(entry),
            ByPartition = ByPartition.Remove(entry),
            Pending = Pending.Remove(entry),
            Bytes = Bytes - entry.Bytes,
        };

    internal OffsetRegistry Remove(IEnumerable<StoredOffset> entries) =>
        entries.Aggregate(this, static (rest, entry) => rest.Remove(entry));

    private static ImmutableSortedSet<StoredOffset> SortedBy<TKey>(Func<StoredOffset, TKey> keyOf)
        where TKey : IComparable<TKey> =>
        ImmutableSortedSet<StoredOffset>.Empty.WithComparer(
            Comparer<StoredOffset>.Create((left, right) => keyOf(left).CompareTo(keyOf(right)))
        );

    private static IEnumerable<StoredOffset> From(ImmutableSortedSet<StoredOffset> index, StoredOffset first)
    {
        int at = index.IndexOf(first);
        for (int i = at >= 0 ? at : ~at; i < index.Count; i++)
        {
            yield return index[i];
        }
    }
}
