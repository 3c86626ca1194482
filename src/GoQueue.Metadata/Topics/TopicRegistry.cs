using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using GoQueue.Core;

namespace GoQueue.Metadata.Topics;

/// <summary>
/// The topics of an image, in sorted persistent trees by ordinal name, by id and by case-insensitive name. Names are ASCII, so case folding
/// is the same on every platform. Recently deleted ids are remembered, so that a node removes data only after an explicit deletion, never
/// because a topic is missing.
/// </summary>
internal sealed class TopicRegistry
{
    /// <summary>The maximum number of partitions in all topics. Each needs a directory and a loop on its replicas.</summary>
    public const int MaxPartitions = 1_000_000;

    /// <summary>
    /// The number of deletions remembered, far more than a node misses while offline. Each costs 24 bytes plus tree nodes.
    /// </summary>
    public const int MaxDeleted = 10_000;

    public static readonly TopicRegistry Empty = new()
    {
        ByName = ImmutableSortedDictionary.Create<string, TopicImage>(StringComparer.Ordinal),
        ById = ImmutableSortedDictionary.Create<TopicId, TopicImage>(),
        Spellings = ImmutableSortedDictionary.Create<string, string>(StringComparer.OrdinalIgnoreCase),
        ByChange = [],
        ByHost = ImmutableSortedDictionary<NodeId, ImmutableSortedSet<TopicId>>.Empty,
        Reassigning = [],
        Deleted = [],
        DeletedInOrder = [],
    };

    private IReadOnlyList<TopicImage>? inNameOrder;

    private TopicRegistry() { }

    private ImmutableSortedDictionary<string, TopicImage> ByName { get; init; } = null!;

    private ImmutableSortedDictionary<TopicId, TopicImage> ById { get; init; } = null!;

    /// <summary>Maps case-insensitive names to their exact spelling.</summary>
    private ImmutableSortedDictionary<string, string> Spellings { get; init; } = null!;

    /// <summary>The topics sorted by last change, so that watchers need to examine only changed topics.</summary>
    private ImmutableSortedSet<TopicVersion> ByChange { get; init; } = null!;

    /// <summary>The topics with a replica on each node, for finding a failed broker's partitions without a full scan.</summary>
    private ImmutableSortedDictionary<NodeId, ImmutableSortedSet<TopicId>> ByHost { get; init; } = null!;

    private ImmutableSortedSet<TopicId> Deleted { get; init; } = null!;

    private ImmutableSortedSet<TopicVersion> DeletedInOrder { get; init; } = null!;

    /// <summary>The partitions being reassigned.</summary>
    public ImmutableSortedSet<TopicPartition> Reassigning { get; private init; } = null!;

    /// <summary>
    /// The number of partition reassignments started since none was last in progress. Those not in <see cref="Reassigning"/> have finished.
    /// </summary>
    public int ReassignmentTotal { get; private init; }

    public int PartitionCount { get; private init; }

    public int Count => ByName.Count;

    /// <summary>The deleted topic ids with the image version of their deletion, oldest first.</summary>
    public IReadOnlyList<TopicVersion> DeletedIds => DeletedInOrder;

    public int DeletedCount => Deleted.Count;

    /// <summary>The topics sorted by name, built lazily. Racing readers build equal lists, so no lock is needed.</summary>
    public IReadOnlyList<TopicImage> InNameOrder => inNameOrder ??= [.. ByName.Values];

    public PartitionTotals Totals { get; private init; } = PartitionTotals.Empty;

    public IEnumerable<TopicImage> Offline => Totals.Offline.Keys.Select(id => ById[id]);

    public bool TryGet(string name, [MaybeNullWhen(false)] out TopicImage topic) => ByName.TryGetValue(name, out topic);

    /// <summary>Returns true if the topic is permanently deleted.</summary>
    public bool IsDeleted(TopicId id) => Deleted.Contains(id);

    public bool TryGet(TopicId id, [MaybeNullWhen(false)] out TopicImage topic) => ById.TryGetValue(id, out topic);

    public string? SpellingOf(string name) => Spellings.TryGetValue(name, out string? spelling) ? spelling : null;

    /// <summary>Returns null if the topic can be added, or else the error.</summary>
    public Error? CheckAdd(string name, int partitions)
    {
        if (Spellings.TryGetValue(name, out string? spelling))
        {
            return new Error(
                ErrorCode.TopicAlreadyExists,
                spelling == name
                    ? $"topic {spelling} already exists"
                    : $"{name} cannot be used, because a topic's name differs from it only in case"
            );
        }

        return PartitionCount + partitions <= MaxPartitions
            ? null
            : new Error(
                ErrorCode.InvalidPartitionCount,
                $"adding {partitions} partitions would exceed the cluster limit of {MaxPartitions}; the cluster has {PartitionCount}"
            );
    }

    /// <summary>The topics that changed after the image of this version, oldest change first.</summary>
    public IEnumerable<TopicImage> ChangedSince(long version)
    {
        for (int i = FirstAfter(ByChange, version); i < ByChange.Count; i++)
        {
            yield return ById[ByChange[i].Id];
        }
    }

    /// <summary>The topics deleted after the image of this version, oldest first, as far as they are remembered.</summary>
    public IEnumerable<TopicId> DeletedSince(long version)
    {
        for (int i = FirstAfter(DeletedInOrder, version); i < DeletedInOrder.Count; i++)
        {
            yield return DeletedInOrder[i].Id;
        }
    }

    /// <summary>Returns the topics with a replica on the node, sorted by topic id.</summary>
    public IEnumerable<TopicImage> On(NodeId node) =>
        ByHost.TryGetValue(node, out ImmutableSortedSet<TopicId>? topics) ? topics.Select(id => ById[id]) : [];

    public bool IsHost(NodeId node) => ByHost.ContainsKey(node);

    /// <summary>Adds a new or restored topic. A restored topic may have reassignments in progress.</summary>
    public TopicRegistry Add(TopicImage topic)
    {
        ImmutableSortedSet<TopicPartition> reassigning = Reassigning.Union(Moving(topic));
        return new TopicRegistry
        {
            ByName = ByName.Add(topic.Name, topic),
            ById = ById.Add(topic.Id, topic),
            Spellings = Spellings.Add(topic.Name, topic.Name),
            ByChange = ByChange.Add(topic.Change()),
            ByHost = Rehosted(ByHost, topic.Id, NodeList.Empty, topic.Hosts),
            Reassigning = reassigning,
            ReassignmentTotal = ReassignmentTotal + reassigning.Count - Reassigning.Count,
            PartitionCount = PartitionCount + topic.Partitions.Count,
            Totals = Totals.Replace(null, topic),
            Deleted = Deleted,
            DeletedInOrder = DeletedInOrder,
        };
    }

    /// <summary>Returns the registry with an existing topic updated.</summary>
    /// <param name="changed">The partitions whose replicas may have changed.</param>
    public TopicRegistry Replace(TopicImage after, IReadOnlyList<PartitionImage> changed)
    {
        TopicImage before = ById[after.Id];
        ImmutableSortedSet<TopicPartition> reassigning = Reassigning;
        int total = ReassignmentTotal;
        foreach (PartitionImage partition in changed)
        {
            TopicPartition id = new(after.Id, partition.Index);
            ImmutableSortedSet<TopicPartition> next = partition.IsReassigning ? reassigning.Add(id) : reassigning.Remove(id);
            total += next.Count > reassigning.Count ? 1 : 0;
            reassigning = next;
        }

        return new TopicRegistry
        {
            ByName = ByName.SetItem(after.Name, after),
            ById = ById.SetItem(after.Id, after),
            Spellings = Spellings,
            ByChange = ByChange.Remove(before.Change()).Add(after.Change()),
            ByHost = ReferenceEquals(before.Hosts, after.Hosts) ? ByHost : Rehosted(ByHost, after.Id, before.Hosts, after.Hosts),
            Reassigning = reassigning,
            ReassignmentTotal = reassigning.IsEmpty ? 0 : total,
            PartitionCount = PartitionCount + after.Partitions.Count - before.Partitions.Count,
            Totals = Totals.Replace(before, after),
            Deleted = Deleted,
            DeletedInOrder = DeletedInOrder,
        };
    }

    public TopicRegistry Remove(TopicImage topic)
    {
        ImmutableSortedSet<TopicPartition> reassigning = Reassigning.Except(Moving(topic));
        return new TopicRegistry
        {
            ByName = ByName.Remove(topic.Name),
            ById = ById.Remove(topic.Id),
            Spellings = Spellings.Remove(topic.Name),
            ByChange = ByChange.Remove(topic.Change()),
            ByHost = Rehosted(ByHost, topic.Id, topic.Hosts, NodeList.Empty),
            Reassigning = reassigning,
            ReassignmentTotal = reassigning.IsEmpty ? 0 : ReassignmentTotal - (Reassigning.Count - reassigning.Count),
            PartitionCount = PartitionCount - topic.Partitions.Count,
            Totals = Totals.Replace(topic, null),
            Deleted = Deleted,
            DeletedInOrder = DeletedInOrder,
        };
    }

    /// <summary>Records the permanent deletion of a topic that has already been removed.</summary>
    public TopicRegistry Forget(TopicId topic, long version)
    {
        ImmutableSortedSet<TopicId> deleted = Deleted.Add(topic);
        ImmutableSortedSet<TopicVersion> inOrder = DeletedInOrder.Add(new TopicVersion(version, topic));
        if (deleted.Count > MaxDeleted)
        {
            TopicVersion oldest = inOrder[0];
            inOrder = inOrder.Remove(oldest);
            deleted = deleted.Remove(oldest.Id);
        }

        return new TopicRegistry
        {
            ByName = ByName,
            ById = ById,
            Spellings = Spellings,
            ByChange = ByChange,
            ByHost = ByHost,
            Reassigning = Reassigning,
            ReassignmentTotal = ReassignmentTotal,
            PartitionCount = PartitionCount,
            Totals = Totals,
            Deleted = deleted,
            DeletedInOrder = inOrder,
        };
    }

    private static IEnumerable<TopicPartition> Moving(TopicImage topic) =>
        topic
            .Partitions.Where(static partition => partition.IsReassigning)
            .Select(partition => new TopicPartition(topic.Id, partition.Index));

    private static int FirstAfter(ImmutableSortedSet<TopicVersion> set, long version)
    {
        int at = set.IndexOf(new TopicVersion(version + 1, default));
        return at >= 0 ? at : ~at;
    }

    private static ImmutableSortedDictionary<NodeId, ImmutableSortedSet<TopicId>> Rehosted(
        ImmutableSortedDictionary<NodeId, ImmutableSortedSet<TopicId>> byHost,
        TopicId topic,
        NodeList before,
        NodeList after
    )
    {
        foreach (NodeId gone in before.Without(after))
        {
            ImmutableSortedSet<TopicId> rest = byHost[gone].Remove(topic);
            byHost = rest.IsEmpty ? byHost.Remove(gone) : byHost.SetItem(gone, rest);
        }

        foreach (NodeId come in after.Without(before))
        {
            byHost = byHost.SetItem(come, (byHost.TryGetValue(come, out ImmutableSortedSet<TopicId>? topics) ? topics : []).Add(topic));
        }

        return byHost;
    }

    /// <summary>Builds a registry in bulk when a snapshot is loaded.</summary>
    public sealed class Builder
    {
        private readonly ImmutableSortedDictionary<string, TopicImage>.Builder byName = Empty.ByName.ToBuilder();
        private readonly ImmutableSortedDictionary<TopicId, TopicImage>.Builder byId = Empty.ById.ToBuilder();
        private readonly ImmutableSortedDictionary<string, string>.Builder spellings = Empty.Spellings.ToBuilder();
        private readonly ImmutableSortedSet<TopicVersion>.Builder byChange = Empty.ByChange.ToBuilder();
        private readonly SortedDictionary<NodeId, ImmutableSortedSet<TopicId>.Builder> byHost = [];
        private readonly ImmutableSortedSet<TopicPartition>.Builder reassigning = Empty.Reassigning.ToBuilder();
        private readonly ImmutableSortedSet<TopicId>.Builder deleted = Empty.Deleted.ToBuilder();
        private readonly ImmutableSortedSet<TopicVersion>.Builder deletedInOrder = Empty.DeletedInOrder.ToBuilder();
        private int partitionCount;

        /// <summary>
        /// Adds a topic. Returns false, leaving the builder unusable, if the id or case-insensitive name is taken or there are too many
        /// partitions.
        /// </summary>
        public bool TryAdd(TopicImage topic)
        {
            partitionCount += topic.Partitions.Count;
            byChange.Add(topic.Change());
            foreach (NodeId host in topic.Hosts)
            {
                if (!byHost.TryGetValue(host, out ImmutableSortedSet<TopicId>.Builder? topics))
                {
                    byHost.Add(host, topics = ImmutableSortedSet.CreateBuilder<TopicId>());
                }

                topics.Add(topic.Id);
            }

            foreach (PartitionImage partition in topic.Partitions)
            {
                if (partition.IsReassigning)
                {
                    reassigning.Add(new TopicPartition(topic.Id, partition.Index));
                }
            }

            return partitionCount <= MaxPartitions
                && byName.TryAdd(topic.Name, topic)
                && byId.TryAdd(topic.Id, topic)
                && spellings.TryAdd(topic.Name, topic.Name);
        }

        /// <summary>
        /// Adds a deleted id; call it oldest first. Returns false if the id is duplicated or out of order, or if there are too many.
        /// </summary>
        public bool TryAddDeleted(TopicVersion topic)
        {
            bool isInOrder = deletedInOrder.Count == 0 || deletedInOrder.Max.CompareTo(topic) < 0;
            deletedInOrder.Add(topic);
            return isInOrder && !byId.ContainsKey(topic.Id) && deleted.Add(topic.Id) && deleted.Count <= MaxDeleted;
        }

        /// <param name="reassignmentTotal">
        /// At least the number of running reassignments, and 0 if there are none. Otherwise the method returns null.
        /// </param>
        public TopicRegistry? Build(int reassignmentTotal) =>
            reassignmentTotal < reassigning.Count || (reassigning.Count == 0 && reassignmentTotal != 0)
                ? null
                : new TopicRegistry
                {
                    ByName = byName.ToImmutable(),
                    ById = byId.ToImmutable(),
                    Spellings = spellings.ToImmutable(),
                    ByChange = byChange.ToImmutable(),
                    ByHost = byHost.ToImmutableSortedDictionary(host => host.Key, host => host.Value.ToImmutable()),
                    Reassigning = reassigning.ToImmutable(),
                    ReassignmentTotal = reassignmentTotal,
                    PartitionCount = partitionCount,
                    Totals = byId.Values.Aggregate(PartitionTotals.Empty, static (totals, topic) => totals.Replace(null, topic)),
                    Deleted = deleted.ToImmutable(),
                    DeletedInOrder = deletedInOrder.ToImmutable(),
                };
    }
}
