using GoQueue.Core;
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
/// The result of applying a committed command, identical on every node. A closed hierarchy with one case per command, plus a rejection,
/// which changes nothing.
/// </summary>
public abstract record MetadataOutcome
{
    private MetadataOutcome() { }

    /// <summary>Why nothing changed, or null when the command took effect.</summary>
    public virtual Error? Error => null;

    public bool IsRefused => Error is not null;

    /// <summary>A precondition failed when the command was applied.</summary>
    public sealed record Refused(Error Reason) : MetadataOutcome
    {
        public override Error? Error => Reason;
    }

    public sealed record TopicCreated(TopicImage Topic) : MetadataOutcome;

    public sealed record TopicAltered(TopicImage Topic) : MetadataOutcome;

    /// <param name="Topic">The topic before deletion.</param>
    public sealed record TopicDeleted(TopicImage Topic) : MetadataOutcome;

    /// <param name="Topic">The topic under its restored name.</param>
    public sealed record TopicRestored(TopicImage Topic) : MetadataOutcome;

    public sealed record MissedMarkersForgotten : MetadataOutcome;

    public sealed record Imported : MetadataOutcome;

    /// <summary>The ids <c>[First, First + Count)</c> are permanently allocated to the proposer.</summary>
    public sealed record ProducerIdsAllocated(ProducerId First, int Count) : MetadataOutcome;

    public sealed record ClusterFormed(string ClusterId) : MetadataOutcome;

    /// <param name="Broker">The broker with its new epoch.</param>
    /// <param name="RemovedFrom">The number of partitions from whose ISR or ELR the broker was removed (L3).</param>
    public sealed record BrokerRegistered(BrokerImage Broker, int RemovedFrom) : MetadataOutcome;

    public sealed record BrokerAltered(BrokerImage Broker) : MetadataOutcome;

    public sealed record BrokerUnregistered(BrokerImage Broker) : MetadataOutcome;

    /// <param name="Applied">The number of changes that took effect.</param>
    /// <param name="Rejections">The rejected changes with their errors, in order.</param>
    public sealed record PartitionsAltered(int Applied, IReadOnlyList<PartitionRejection> Rejections) : MetadataOutcome;

    /// <param name="Partition">The updated partition.</param>
    public sealed record InSyncAltered(PartitionImage Partition) : MetadataOutcome;

    /// <param name="Topic">The topic with its new partitions.</param>
    public sealed record PartitionsAdded(TopicImage Topic) : MetadataOutcome;

    /// <param name="Topic">The topic, with the end offset set in the partitions that were waiting for it.</param>
    public sealed record SplitEnded(TopicImage Topic) : MetadataOutcome;

    /// <param name="Event">The event with its updated range.</param>
    public sealed record LossRecorded(ClusterEvent Event) : MetadataOutcome;

    public sealed record LossCleared : MetadataOutcome;

    /// <param name="Level">The cluster's resulting format level.</param>
    public sealed record LevelRaised(byte Level) : MetadataOutcome;

    public sealed record ReassignmentRateSet(long BytesPerSecond) : MetadataOutcome;

    /// <param name="Group">The updated group.</param>
    public sealed record GroupChanged(GroupImage Group) : MetadataOutcome;

    /// <param name="Group">The group before deletion.</param>
    public sealed record GroupDeleted(GroupImage Group) : MetadataOutcome;

    /// <param name="Errors">For each change, in order, its error or None.</param>
    public sealed record OffsetsAltered(IReadOnlyList<Error> Errors) : MetadataOutcome;

    /// <param name="Settings">All settings after the change.</param>
    public sealed record SettingsAltered(SettingRegistry Settings) : MetadataOutcome;

    /// <param name="Access">All keys and ACLs after the change.</param>
    public sealed record AccessAltered(AccessRegistry Access) : MetadataOutcome;

    /// <param name="Tenants">All tenants after the change.</param>
    public sealed record TenantsAltered(TenantRegistry Tenants) : MetadataOutcome;

    /// <param name="Quotas">All quotas after the change.</param>
    public sealed record QuotasAltered(QuotaRegistry Quotas) : MetadataOutcome;

    /// <param name="Results">For each change, in order, the updated transaction or the error.</param>
    public sealed record TransactionsAltered(IReadOnlyList<Result<TransactionImage>> Results) : MetadataOutcome;

    /// <param name="Version">The new version, or the existing one if the schema was already registered.</param>
    public sealed record SchemaRegistered(SubjectVersion Version) : MetadataOutcome;

    /// <param name="Versions">The versions that this command deleted, in ascending order.</param>
    public sealed record SchemasDeleted(IReadOnlyList<int> Versions) : MetadataOutcome;

    public sealed record SchemaSettingSet : MetadataOutcome;

    /// <param name="Job">The updated job.</param>
    public sealed record JobAltered(JobImage Job) : MetadataOutcome;
}

/// <summary>A rejected change from a batch of partition changes.</summary>
public readonly record struct PartitionRejection(TopicPartition Partition, Error Reason);
