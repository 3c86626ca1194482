using GoQueue.Broker.Backups.Standby;
using GoQueue.Broker.Tiering;
using GoQueue.Core;
using GoQueue.Core.Tiering;
using GoQueue.Metadata.Backups;
using GoQueue.Metadata.Transactions;

namespace GoQueue.Broker.Backups.Cuts;

/// <summary>Builds the replicas of a cluster's restore, and verifies what it downloads. Throws <see cref="BackupException"/>.</summary>
/// <param name="own">Receives the tiered ranges of a backup in another location.</param>
internal sealed class ReplicaBuilder(BackupServices services, StoredCut stored, BackupStore? own, CancellationToken cancellationToken)
{
    private readonly ILookup<TopicPartition, TransactionId> commits = CutMetadata.UnfinishedCommits(stored.Manifest.Image);
    private readonly RangeCache footers = services.OpenFooters(stored.Store, cancellationToken);

    public Task RunAsync(PlannedTopic[] planned, BackupProgress progress)
    {
        Dictionary<TopicId, PlannedTopic> topics = planned.ToDictionary(static topic => topic.Plan.Id);
        PartitionCopy[] copies = Array.FindAll(stored.Manifest.Partitions, copy => topics.ContainsKey(copy.Partition.Topic));
        progress.Start(stored.Manifest.Partitions.Length, stored.Manifest.Partitions.Length - copies.Length);

        // A node builds one replica of each stripe at a time.
        return BackupSteps.ForEachAsync(
            copies.GroupBy(static copy => RestoreStaging.StripeOf(copy.Partition)),
            services.Concurrency,
            async stripe =>
            {
                foreach (PartitionCopy copy in stripe)
                {
                    await services.CheckControllerAsync(cancellationToken);
                    await BuildAsync(topics[copy.Partition.Topic], copy);
                    progress.Advance();
                }
            }
        );
    }

    private async Task BuildAsync(PlannedTopic topic, PartitionCopy copy)
    {
        for (Offset next = copy.Head.LogStart; !stored.Store.IsTieringStore && next < copy.LastRange?.End; )
        {
            TieredRange range = await RangeCopier.FindAsync(footers, copy.Partition, copy.Ranges, next, services.Time, cancellationToken);
            next = await new RangeCopier(stored.Store, own!).CopyAsync(copy.Partition, range, cancellationToken);
        }

        NodeList nodes = topic.Plan.Partitions[copy.Partition.Partition.Value].InSync;
        bool hadProducers = BackupState.HadProducersBefore(services.Metadata.Image, stored.Name.Key);
        ImportOptions options = new(topic.Plan.SegmentBytes, KeepsSchedules: true, new Dictionary<string, GroupId>(StringComparer.Ordinal))
        {
            Cut = new CutImport(stored.Name.Checksum, copy.Mark, topic.Epoch, hadProducers, [.. commits[copy.Partition]])
            {
                Staged = topic.Saved.IsStaged ? StagedLog.Of(copy) : null,
            },
        };
        if (options.Cut.Staged is not null)
        {
            // Opening the import fails if the staged log is too short. It also discards the import of another backup.
            Result<long> opened = await services.Restores.Nodes.CallAsync(
                nodes,
                new StagingCall(StagingStep.Open, copy.Partition, Data: options.Encode()),
                cancellationToken
            );
            if (!opened.IsOk)
            {
                await new LogStager(services).ExtendAsync(stored, copy, topic.Plan, ClusterMode.Promoting, cancellationToken);
            }
        }

        await new PartitionDownload(
            copy,
            part => stored.ReadAsync(part, cancellationToken),
            call => services.Restores.Nodes.CallAsync(nodes, call, cancellationToken)
        ).RunAsync(options);
    }
}
