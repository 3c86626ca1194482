using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Metadata.Brokers;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Events;
using GoQueue.Metadata.Policy;
using GoQueue.Metadata.Topics;
using GoQueue.Metadata.Transactions;

namespace GoQueue.Metadata.Recovery;

/// <summary>Derives the metadata of a new single-node cluster from the metadata of the survivor of a lost cluster (ADR 0064).</summary>
/// <param name="hasFiles">Whether the survivor's disk has a directory for the partition.</param>
public sealed class SurvivorMetadata(MetadataImage image, BrokerImage survivor, Func<TopicPartition, bool> hasFiles)
{
    /// <summary>
    /// Added to the metadata version and to leader epochs. The lost majority may have issued values that the survivor's metadata
    /// lacks, but that clients and partition logs contain.
    /// </summary>
    public const int VersionGap = 1_000_000;

    /// <summary>Like <see cref="VersionGap"/>. A reused producer id would make new messages look like duplicates.</summary>
    internal const long ProducerIdGap = 1_000_000_000;

    /// <summary>All topics, including the deleted ones that can be restored.</summary>
    public IEnumerable<TopicImage> Topics => image.Topics.Concat(image.DeletedTopics.All.Select(static deleted => deleted.Topic));

    public PartitionLoss LossOf(TopicImage topic, PartitionImage partition) =>
        !hasFiles(new TopicPartition(topic.Id, partition.Index)) ? PartitionLoss.All
        : !partition.InSync.Contains(survivor.Node) && !partition.EligibleLeaders.Contains(survivor.Node) ? PartitionLoss.Possible
        : topic.Settings.FlushMode != TopicFlushMode.Flush ? PartitionLoss.Possible
        : partition.Replicas.Count == 1 ? PartitionLoss.None
        : PartitionLoss.NoneKnown;

    /// <summary>Returns the image in which the survivor is the only broker and the only replica of every partition.</summary>
    /// <param name="version">At least <see cref="VersionGap"/> above the survivor's version.</param>
    /// <param name="logs">The logs on the survivor's disk.</param>
    public MetadataImage Recover(string clusterId, long version, IReadOnlyDictionary<TopicPartition, SurvivingLog> logs) =>
        FenceProducers(version) with
        {
            ClusterId = clusterId,
            Schemas = image.Schemas.With(
                image.Schemas.Compatibility,
                image.Schemas.Mode,
                int.CreateSaturating((long)image.Schemas.NextId + LostIds.SchemaIdGap)
            ),
            Version = version,
            BrokerRegistry = BrokerRegistry.Empty.With(survivor with { IsFenced = true, IsDraining = false, IsStopping = false }),
            Settings = image
                .Brokers.Where(broker => broker.Node != survivor.Node)
                .Aggregate(image.Settings, static (settings, lost) => settings.Without(lost.Node)),
            Registry = image
                .Topics.Select(topic => OnSurvivor(topic, version, logs))
                .Aggregate(image.Registry, static (registry, topic) => registry.Replace(topic, topic.Partitions)),
            DeletedTopics = image.DeletedTopics.All.Aggregate(
                image.DeletedTopics with
                {
                    MissedMarkers = image.DeletedTopics.MissedMarkers.Union(
                        logs.SelectMany(log => log.Value.OpenTransactions.Select(open => MarkerFor(log.Key, open))).OfType<MissedMarker>()
                    ),
                },
                (all, deleted) => all.With(deleted with { Topic = OnSurvivor(deleted.Topic, version, logs) })
            ),
            EventHistory = image.EventHistory.With([.. Topics.SelectMany(topic => EventsOf(topic, version))]),
        };

    /// <summary>
    /// Gives a recovered cluster its own identity in the object store, so that it cannot mistake the objects of the old cluster for its
    /// own orphans. The survivor is the only node, so the format level can rise.
    /// </summary>
    public static MetadataImage WithNewOwner(MetadataImage recovered, Guid owner) =>
        recovered.Backup is { } old
            ? recovered with
            {
                Level = Math.Max(recovered.Level, FeatureLevel.StoreClaims),
                Backup = old with
                {
                    Owner = owner,
                    Predecessor = old.Predecessor == Guid.Empty ? old.Owner : old.Predecessor,
                    RestoredCut = old.IsRestoring ? old.RestoredCut : string.Empty,
                },
            }
            : recovered;

    /// <summary>
    /// Aborts the undecided transactions, forgets the idle transactional ids and skips producer ids. The recovery can lose or abort a part
    /// of any transaction that was open, so no commit of the lost cluster's producers may succeed.
    /// </summary>
    private MetadataImage FenceProducers(long version)
    {
        ProducerId next = new(image.NextProducerId.Value + ProducerIdGap);
        UnixMillis lastUse = image.Transactions.All.Select(static known => known.LastUsed).DefaultIfEmpty().Max();
        TransactionRules rules = new(image.Transactions, next, lastUse, version, image.DeletedTopics);
        foreach (TransactionImage known in image.Transactions.All.Where(static known => !known.IsEnding))
        {
            TransactionImage ended = known;
            if (known.State != TransactionState.Empty)
            {
                ended = rules.Apply(new TransactionChange.End(known.Current, TransactionEnd.Cancelled)).Value;
            }

            if (ended.State == TransactionState.Empty)
            {
                _ = rules.Apply(new TransactionChange.Expire(ended.Current));
            }
        }

        return image with
        {
            Transactions = rules.Build(),
            NextProducerId = rules.NextProducerId,
        };
    }

    /// <summary>Keeps the replication factor, so that the topic counts as under-replicated until the cluster has grown again.</summary>
    private TopicImage OnSurvivor(TopicImage topic, long version, IReadOnlyDictionary<TopicPartition, SurvivingLog> logs)
    {
        long settingsVersion = image.IsDeleted(topic.Id) ? topic.Version : version; // may not exceed the version of the deletion
        TopicImage writable = topic.With(ReplicationPolicy.Defer(topic.Settings, 1, image.Level), settingsVersion);
        return writable.With([.. writable.Partitions.Select(partition => OnSurvivor(partition, EndOf))], version);

        Offset EndOf(PartitionIndex index) => logs.GetValueOrDefault(new TopicPartition(topic.Id, index))?.End ?? Offset.Zero;
    }

    private PartitionImage OnSurvivor(PartitionImage partition, Func<PartitionIndex, Offset> endOf) =>
        PartitionImage.New(partition.Index, partition.Keys, NodeList.Of(survivor.Node)) with
        {
            // Ordered groups would otherwise wait for messages that the parent partition has lost.
            Origin = partition.Origin is { End.IsNone: false } origin
                ? origin with
                {
                    End = Offset.Min(origin.End, endOf(origin.Parent)),
                }
                : partition.Origin,
            Leader = null, // elected when the survivor registers
            LeaderEpoch = NextEpoch(partition),
            PartitionEpoch = partition.PartitionEpoch.Next,
        };

    /// <summary>
    /// Returns the marker for a transaction that is open in a partition's log, or null if the coordinator will end it. Without a marker,
    /// the transaction would block consumers permanently. A transaction whose outcome is no longer known is aborted.
    /// </summary>
    private MissedMarker? MarkerFor(TopicPartition partition, TransactionId open)
    {
        TransactionImage? known = image.Transactions.TryGet(open.Producer, out TransactionImage? found) ? found : null;
        bool isLastEnded = known?.Ended == open;
        if (known is not null && (known.MayWrite(open, partition) || (isLastEnded && known.IsEnding && known.IsRegistered(partition))))
        {
            return null;
        }

        return new MissedMarker(
            partition,
            open with
            {
                Epoch = (short)(open.Epoch + 1),
            },
            IsCommit: isLastEnded && known!.EndedAs == TransactionEnd.Committed,
            KeepsSequence: known?.KeptAs == KeptIdentity.Valid
        );
    }

    private IEnumerable<ClusterEvent> EventsOf(TopicImage topic, long version) =>
        from partition in topic.Partitions
        let loss = LossOf(topic, partition)
        where loss is PartitionLoss.Possible or PartitionLoss.All
        select new ClusterEvent(
            version,
            loss == PartitionLoss.All ? ClusterEventKind.LastReplicaLost : ClusterEventKind.ForcedElection,
            new TopicPartition(topic.Id, partition.Index),
            survivor.Node,
            partition.Leader ?? partition.LastKnownLeader,
            NextEpoch(partition),
            null
        );

    private static LeaderEpoch NextEpoch(PartitionImage partition) => new(checked(partition.LeaderEpoch.Value + VersionGap));
}
