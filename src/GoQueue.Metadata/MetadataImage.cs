using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Backups;
using GoQueue.Metadata.Brokers;
using GoQueue.Metadata.Events;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Jobs;
using GoQueue.Metadata.Offsets;
using GoQueue.Metadata.Recovery;
using GoQueue.Metadata.Schemas;
using GoQueue.Metadata.Settings;
using GoQueue.Metadata.Tenants;
using GoQueue.Metadata.Topics;
using GoQueue.Metadata.Transactions;

namespace GoQueue.Metadata;

/// <summary>
/// The whole metadata state at one version. Immutable and shared by every reader without a lock; the next version shares all but what
/// changed.
/// </summary>
public sealed record MetadataImage
{
    /// <summary>The state before the first command.</summary>
    public static readonly MetadataImage Empty = new();

    internal MetadataImage() { }

    /// <summary>One more than the log position of the last command that changed something besides transactions; 0 when none did.</summary>
    public long Version { get; internal init; }

    /// <summary>The permanent cluster id; null until the cluster is formed.</summary>
    public string? ClusterId { get; internal init; }

    /// <summary>
    /// The cluster's <see cref="FormatLevel"/>. Data that needs a higher level is not written, because some node may be unable to read it.
    /// The level never decreases after formation.
    /// </summary>
    public byte Level { get; internal init; } = FormatLevel.Newest;

    public CleanRestarts CleanRestarts { get; internal init; } = CleanRestarts.None;

    /// <summary>The next unallocated producer id.</summary>
    public ProducerId NextProducerId { get; internal init; } = new(0);

    /// <summary>
    /// The topics in ordinal name order. Built in linear time on first use of each image; see <see cref="TopicsChangedSince"/>.
    /// </summary>
    public IReadOnlyList<TopicImage> Topics => Registry.InNameOrder;

    /// <summary>The topics that have a partition without a leader.</summary>
    public IEnumerable<TopicImage> OfflineTopics => Registry.Offline;

    /// <summary>The groups that are not declared with a topic, so that only their members and offsets show what they read.</summary>
    public IEnumerable<GroupImage> GroupsWithoutTopics => GroupRegistry.Named(GroupRegistry.ByTopic.WithoutDeclaredTopics);

    public int TopicCount => Registry.Count;

    public int GroupCount => GroupRegistry.Count;

    /// <summary>The total number of partitions in all topics.</summary>
    public int PartitionCount => Registry.PartitionCount;

    /// <summary>The brokers in ordinal order of their node ids.</summary>
    public IReadOnlyList<BrokerImage> Brokers => BrokerRegistry.InOrder;

    /// <summary>The last 1000 or fewer decisions that may have lost acknowledged records, oldest first.</summary>
    public IReadOnlyList<ClusterEvent> Events => EventHistory.Newest;

    /// <summary>The total number of events, including those no longer retained.</summary>
    public long EventCount => EventHistory.Total;

    /// <summary>The version up to which an operator has cleared the reports of possible data loss.</summary>
    public long LossClearedThrough { get; internal init; }

    /// <summary>
    /// The replication throttle for replicas being added, in bytes per second per broker, inbound and outbound. 0 means unlimited.
    /// </summary>
    public long ReassignmentBytesPerSecond { get; internal init; }

    /// <summary>The partitions being reassigned, in sorted order.</summary>
    public IReadOnlyCollection<TopicPartition> Reassigning => Registry.Reassigning;

    /// <summary>
    /// The number of partition reassignments started since none was last in progress. Those not in <see cref="Reassigning"/> have finished.
    /// </summary>
    public int ReassignmentTotal => Registry.ReassignmentTotal;

    /// <summary>
    /// The groups in ordinal name order. Built in linear time on first use of each image; see <see cref="GroupsChangedSince"/>.
    /// </summary>
    public IReadOnlyList<GroupImage> Groups => GroupRegistry.InNameOrder;

    /// <summary>
    /// The transactions, indexed by transactional id and producer id. Changes to them do not increment the image version.
    /// </summary>
    public TransactionRegistry Transactions { get; internal init; } = TransactionRegistry.Empty;

    /// <summary>The offsets that Kafka clients have committed. Changes to them do not increment the image version.</summary>
    public OffsetRegistry Offsets { get; internal init; } = OffsetRegistry.Empty;

    /// <summary>Cluster-stored settings that override the nodes' local configuration.</summary>
    public SettingRegistry Settings { get; internal init; } = SettingRegistry.Empty;

    /// <summary>The API keys and ACLs.</summary>
    public AccessRegistry Access { get; internal init; } = AccessRegistry.Empty;

    /// <summary>The source topics of named dead-letter topics, whose ACLs follow the messages.</summary>
    public DeadLetterSources DeadLetterSources { get; internal init; } = DeadLetterSources.Empty;

    /// <summary>The tenants, each with its own namespace.</summary>
    public TenantRegistry Tenants { get; internal init; } = TenantRegistry.Empty;

    /// <summary>The quotas of tenants, users and clients.</summary>
    public QuotaRegistry Quotas { get; internal init; } = QuotaRegistry.Empty;

    /// <summary>The schema registry: subjects and their versions.</summary>
    public SchemaRegistry Schemas { get; internal init; } = SchemaRegistry.Empty;

    /// <summary>Soft-deleted topics, which can be restored. They are not in <see cref="Topics"/>, and their names can be reused.</summary>
    public DeletedTopics DeletedTopics { get; internal init; } = DeletedTopics.None;

    /// <summary>The active and recent jobs, by id.</summary>
    public ImmutableSortedDictionary<long, JobImage> Jobs { get; internal init; } = ImmutableSortedDictionary<long, JobImage>.Empty;

    /// <summary>Null until the cluster first writes to an object store or is restored from one.</summary>
    public BackupState? Backup { get; internal init; }

    public ClusterRole Role { get; internal init; } = ClusterRole.Initial;

    internal TopicRegistry Registry { get; init; } = TopicRegistry.Empty;

    internal BrokerRegistry BrokerRegistry { get; init; } = BrokerRegistry.Empty;

    internal EventHistory EventHistory { get; init; } = EventHistory.Empty;

    internal GroupRegistry GroupRegistry { get; init; } = GroupRegistry.Empty;

    /// <summary>Returns false if the id was never issued, or if it is newer than this image.</summary>
    public bool MayHaveIssued(ProducerId producer) => producer.Value < NextProducerId.Value || OwnedProducerId.IsOwned(producer);

    /// <summary>Finds a topic by its case-sensitive name.</summary>
    public bool TryGetTopic(string name, [MaybeNullWhen(false)] out TopicImage topic) => Registry.TryGet(name, out topic);

    public bool TryGetTopic(TopicId id, [MaybeNullWhen(false)] out TopicImage topic) => Registry.TryGet(id, out topic);

    /// <summary>Returns the name of the topic that matches when case is ignored; null if there is none.</summary>
    public string? SpellingOfTopic(string name) => Registry.SpellingOf(name);

    public bool TryGetBroker(NodeId node, [MaybeNullWhen(false)] out BrokerImage broker) => BrokerRegistry.TryGet(node, out broker);

    public bool TryGetPartition(TopicPartition id, [MaybeNullWhen(false)] out PartitionImage partition)
    {
        bool isThere = Registry.TryGet(id.Topic, out TopicImage? topic) && (uint)id.Partition.Value < (uint)topic.Partitions.Count;
        partition = isThere ? topic!.Partitions[id.Partition.Value] : null;
        return isThere;
    }

    /// <summary>Finds a group by its case-sensitive name.</summary>
    public bool TryGetGroup(string name, [MaybeNullWhen(false)] out GroupImage group) => GroupRegistry.TryGet(name, out group);

    public bool TryGetGroup(GroupId id, [MaybeNullWhen(false)] out GroupImage group) => GroupRegistry.TryGet(id, out group);

    /// <summary>
    /// Finds a group or returns a descriptive error: <c>InvalidGroupName</c> (also if an existing name differs only in case) or
    /// <c>UnknownGroup</c>.
    /// </summary>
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

        return GroupRegistry.SpellingOf(name!) is not null
            ? new Error(ErrorCode.InvalidGroupName, GroupName.OtherCase(name!))
            : new Error(ErrorCode.UnknownGroup, $"group {name} does not exist");
    }

    /// <summary>
    /// Counts the topics and partitions charged to a quota: those that the tenant owns, or that the user or client created.
    /// </summary>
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

    /// <summary>
    /// Returns true if the transaction is charged to the given quota. The brokers' internal transactions are never charged.
    /// </summary>
    public bool IsHeldBy(QuotaSubject holder, TransactionImage transaction) =>
        !TransactionName.IsInternal(transaction.Name) && IsHeldBy(holder, transaction.Name, transaction.Creator);

    private bool IsHeldBy(QuotaSubject holder, string name, Creator creator) =>
        holder.Name
        == (
            holder.Kind == QuotaKind.Tenant ? Tenants.OwnerOf(name)
            : holder.Kind == QuotaKind.User ? creator.User
            : creator.Client
        );

    /// <summary>Validates a topic name, including its tenant prefix. Returns null if it is valid.</summary>
    public Error? ValidateTopicName(string? name) =>
        name is not null && Tenants.OwnerOf(name) != TenantName.Default ? TopicName.ValidateQualified(name) : TopicName.Validate(name);

    /// <summary>Validates a topic name or pattern in a subscription (<see cref="TopicPattern"/>). Returns null if it is valid.</summary>
    public Error? ValidateTopicPattern(string? text) => ValidateTopicName(text?.Replace('*', '-')) is null ? null : ValidateTopicName(text);

    /// <summary>Validates a group name, including its tenant prefix. Returns null if it is valid.</summary>
    public Error? ValidateGroupName(string? name) =>
        name is not null && Tenants.OwnerOf(name) != TenantName.Default ? GroupName.ValidateQualified(name) : GroupName.Validate(name);

    /// <summary>Groups that changed in any way after the image of that version, oldest change first.</summary>
    public IEnumerable<GroupImage> GroupsChangedSince(long version) => GroupRegistry.ChangedSince(version);

    /// <summary>Returns the groups that are declared with the topic or have a member that reads it, sorted by name.</summary>
    /// <remarks>The log of an SNS topic keeps nothing for a group, so it has none.</remarks>
    public IEnumerable<GroupImage> SubscribersOf(string topic) =>
        GroupRegistry
            .Named(SnsLogs.Find(this, topic) is null ? GroupRegistry.ByTopic.Selecting(topic) : [])
            .Where(group => group.Declares(topic) || group.Members.Any(member => member.Reads(topic)));

    /// <summary>Returns the groups whose settings or SNS subscriptions name the topic as their dead-letter topic, sorted by name.</summary>
    public IEnumerable<GroupImage> GroupsDeadLetteringTo(string topic) => GroupRegistry.Named(GroupRegistry.ByTopic.DeadLetteringTo(topic));

    /// <summary>Returns true if no topic has changed between the two images. Takes constant time.</summary>
    public bool HasTopicsOf(MetadataImage other) => ReferenceEquals(Registry, other.Registry);

    /// <summary>Topics with a replica on the node, by id.</summary>
    public IEnumerable<TopicImage> TopicsOn(NodeId node) => Registry.On(node);

    /// <summary>Topics that changed in any way after the image of that version, leaders and ISRs included; oldest change first.</summary>
    public IEnumerable<TopicImage> TopicsChangedSince(long version) => Registry.ChangedSince(version);

    /// <summary>
    /// Returns the topics deleted after the given image version, including soft-deleted ones, as far as they are remembered
    /// (<see cref="IsDeleted"/>).
    /// </summary>
    public IEnumerable<TopicId> TopicsDeletedSince(long version) =>
        Registry
            .DeletedSince(version)
            .Concat(
                DeletedTopics.Count == 0
                    ? []
                    : DeletedTopics.All.Where(topic => topic.Version > version).Select(static topic => topic.Topic.Id)
            );

    /// <summary>
    /// Returns true if the topic is soft-deleted or permanently deleted. False is inconclusive, because only the last 10,000 permanent
    /// deletions are remembered.
    /// </summary>
    public bool IsDeleted(TopicId id) => IsRemoved(id) || DeletedTopics.Contains(id);

    /// <summary>Returns true if the topic is permanently deleted, so that its files may be removed.</summary>
    public bool IsRemoved(TopicId id) => Registry.IsDeleted(id);

    /// <summary>Returns the version of a job that changes at a metadata version.</summary>
    internal long JobVersionAt(long version) => version + (Backup?.JobIdBase ?? 0);
}
