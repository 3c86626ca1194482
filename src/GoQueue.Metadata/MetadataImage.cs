using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Brokers;
using GoQueue.Metadata.Events;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Jobs;
using GoQueue.Metadata.Schemas;
using GoQueue.Metadata.Settings;
using GoQueue.Metadata.Tenants;
using GoQueue.Metadata.Topics;
using GoQueue.Metadata.Transactions;

namespace GoQueue.Metadata;

/// <summary>
/// The whole metadata state at one version. Immutable and shared by every reader without a lock; the next version shares all but what changed.
/// </summary>
public sealed record MetadataImage
{
    /// <summary>The state before the first command.</summary>
    public static readonly MetadataImage Empty = new();

    internal MetadataImage()
    {
    }

    /// <summary>One more than the log position of the last command that changed something besides transactions; 0 when none did.</summary>
    public long Version { get; internal init; }

    /// <summary>Null until the cluster is formed, then the same for ever.</summary>
    public string? ClusterId { get; internal init; }

    /// <summary>What needs a higher <see cref="FormatLevel"/> is not written, because a node may not read it. It never falls once the cluster is formed.</summary>
    public byte Level { get; internal init; } = FormatLevel.Newest;

    /// <summary>The first producer id that was never given out.</summary>
    public ProducerId NextProducerId { get; internal init; } = new(0);

    /// <summary>In ordinal order of their names. Made on first use of each image, in time linear in the number of topics; see <see cref="TopicsChangedSince"/>.</summary>
    public IReadOnlyList<TopicImage> Topics => Registry.InNameOrder;

    public int TopicCount => Registry.Count;

    /// <summary>Of all topics.</summary>
    public int PartitionCount => Registry.PartitionCount;

    /// <summary>In ordinal order of their node ids.</summary>
    public IReadOnlyList<BrokerImage> Brokers => BrokerRegistry.InOrder;

    /// <summary>The newest choices that may have cost acknowledged records, oldest first; at most 1000.</summary>
    public IReadOnlyList<ClusterEvent> Events => EventHistory.Newest;

    /// <summary>How many of them there ever were.</summary>
    public long EventCount => EventHistory.Total;

    /// <summary>Bound on filling replicas that are being added, bytes per second for each broker, in and out; 0 for none.</summary>
    public long ReassignmentBytesPerSecond { get; internal init; }

    /// <summary>Partitions whose replicas are being exchanged, in order.</summary>
    public IReadOnlyCollection<TopicPartition> Reassigning => Registry.Reassigning;

    /// <summary>Partitions that began a reassignment since none was under way; the difference to <see cref="Reassigning"/> is done.</summary>
    public int ReassignmentTotal => Registry.ReassignmentTotal;

    /// <summary>In ordinal order of their names. Made on first use of each image, in time linear in the number of groups; see <see cref="GroupsChangedSince"/>.</summary>
    public IReadOnlyList<GroupImage> Groups => GroupRegistry.InNameOrder;

    /// <summary>Transactional ids and their transactions, found by either id. They change without a new version of the image.</summary>
    public TransactionRegistry Transactions { get; internal init; } = TransactionRegistry.Empty;

    /// <summary>Settings of nodes that stand above their own configuration.</summary>
    public SettingRegistry Settings { get; internal init; } = SettingRegistry.Empty;

    /// <summary>API keys and the rules of who may do what.</summary>
    public AccessRegistry Access { get; internal init; } = AccessRegistry.Empty;

    /// <summary>Those who share the cluster, each with names of its own.</summary>
    public TenantRegistry Tenants { get; internal init; } = TenantRegistry.Empty;

    /// <summary>How much tenants, users and clients may have and do.</summary>
    public QuotaRegistry Quotas { get; internal init; } = QuotaRegistry.Empty;

    /// <summary>The formats of messages: subjects with their versions.</summary>
    public SchemaRegistry Schemas { get; internal init; } = SchemaRegistry.Empty;

    /// <summary>Topics that were deleted and can be restored. They are none of <see cref="Topics"/>, and their names are free.</summary>
    public DeletedTopics DeletedTopics { get; internal init; } = DeletedTopics.None;

    /// <summary>What the cluster works on for somebody, and what it did last; by id.</summary>
    public ImmutableSortedDictionary<long, JobImage> Jobs { get; internal init; } = ImmutableSortedDictionary<long, JobImage>.Empty;

    internal TopicRegistry Registry { get; init; } = TopicRegistry.Empty;

    internal BrokerRegistry BrokerRegistry { get; init; } = BrokerRegistry.Empty;

    internal EventHistory EventHistory { get; init; } = EventHistory.Empty;

    internal GroupRegistry GroupRegistry { get; init; } = GroupRegistry.Empty;

    /// <summary>The topic of exactly this name; case counts.</summary>
    public bool TryGetTopic(string name, [MaybeNullWhen(false)] out TopicImage topic) => Registry.TryGet(name, out topic);

    public bool TryGetTopic(TopicId id, [MaybeNullWhen(false)] out TopicImage topic) => Registry.TryGet(id, out topic);

    public bool TryGetBroker(NodeId node, [MaybeNullWhen(false)] out BrokerImage broker) => BrokerRegistry.TryGet(node, out broker);

    public bool TryGetPartition(TopicPartition id, [MaybeNullWhen(false)] out PartitionImage partition)
    {
        bool isThere = Registry.TryGet(id.Topic, out TopicImage? topic) && (uint)id.Partition.Value < (uint)topic.Partitions.Count;
        partition = isThere ? topic!.Partitions[id.Partition.Value] : null;
        return isThere;
    }

    /// <summary>The group of exactly this name; case counts.</summary>
    public bool TryGetGroup(string name, [MaybeNullWhen(false)] out GroupImage group) => GroupRegistry.TryGet(name, out group);

    public bool TryGetGroup(GroupId id, [MaybeNullWhen(false)] out GroupImage group) => GroupRegistry.TryGet(id, out group);

    /// <summary>The same with a refusal that helps. Codes: InvalidGroupName (also when there is one that differs only in case), UnknownGroup.</summary>
    public Result<GroupImage> FindGroup(string? name)
    {
        if (ValidateGroupName(name) is { } wrong)
        {
            return wrong;
        }

        if (GroupRegistry.TryGet(name!, out GroupImage? group))
        {
            return group;
        }

        return GroupRegistry.SpellingOf(name!) is { } spelling
            ? new Error(ErrorCode.InvalidGroupName, GroupName.OtherCase(name!, spelling))
            : new Error(ErrorCode.UnknownGroup, $"group {name} does not exist");
    }

    /// <summary>Topics that count for the quota of the tenant whose they are, or of the user or client that made them, and their partitions.</summary>
    public (int Topics, int Partitions) CountTopics(QuotaSubject holder)
    {
        (int topics, int partitions) = (0, 0);
        foreach (TopicImage topic in Topics)
        {
            if (IsHeldBy(holder, topic.Name, topic.Creator))
            {
                topics++;
                partitions += topic.Partitions.Count;
            }
        }

        return (topics, partitions);
    }

    /// <summary>Whether the transaction counts for that quota. Those of the brokers count for nobody's.</summary>
    public bool IsHeldBy(QuotaSubject holder, TransactionImage transaction) => !TransactionName.IsOwn(transaction.Name) && IsHeldBy(holder, transaction.Name, transaction.Creator);

    private bool IsHeldBy(QuotaSubject holder, string name, Creator creator) =>
        holder.Name == (holder.Kind == QuotaKind.Tenant ? Tenants.OwnerOf(name) : holder.Kind == QuotaKind.User ? creator.User : creator.Client);

    /// <summary>Null when a topic may have the name, with the tenant before it that owns it.</summary>
    public Error? ValidateTopicName(string? name) => name is not null && Tenants.OwnerOf(name) != TenantName.Default ? TopicName.ValidateQualified(name) : TopicName.Validate(name);

    /// <summary>The same for what a consumer reads, names and patterns (<see cref="TopicPattern"/>).</summary>
    public Error? ValidateTopicPattern(string? text) => ValidateTopicName(text?.Replace('*', '-')) is null ? null : ValidateTopicName(text);

    /// <summary>The same for groups.</summary>
    public Error? ValidateGroupName(string? name) => name is not null && Tenants.OwnerOf(name) != TenantName.Default ? GroupName.ValidateQualified(name) : GroupName.Validate(name);

    /// <summary>Groups that changed in any way after the image of that version, oldest change first.</summary>
    public IEnumerable<GroupImage> GroupsChangedSince(long version) => GroupRegistry.ChangedSince(version);

    /// <summary>Topics with a replica on the node, by id.</summary>
    public IEnumerable<TopicImage> TopicsOn(NodeId node) => Registry.On(node);

    /// <summary>Topics that changed in any way after the image of that version, leaders and ISRs included; oldest change first.</summary>
    public IEnumerable<TopicImage> TopicsChangedSince(long version) => Registry.ChangedSince(version);

    /// <summary>Topics deleted after the image of that version, as far as remembered (<see cref="IsDeleted"/>); some can be restored still.</summary>
    public IEnumerable<TopicId> TopicsDeletedSince(long version) =>
        Registry.DeletedSince(version).Concat(DeletedTopics.Count == 0 ? [] : DeletedTopics.All.Where(topic => topic.Version > version).Select(static topic => topic.Topic.Id));

    /// <summary>True when the id belongs to a topic that was deleted, be it that it can be restored still. False says nothing; only the last 10,000 that went for good are remembered.</summary>
    public bool IsDeleted(TopicId id) => IsRemoved(id) || DeletedTopics.Contains(id);

    /// <summary>The same for good: what is left of it on disk may go.</summary>
    public bool IsRemoved(TopicId id) => Registry.IsDeleted(id);
}
