using System.Buffers;
using System.Collections.Concurrent;
using GoQueue.Broker.Backups.Cuts;
using GoQueue.Core;
using GoQueue.Core.Fields;
using GoQueue.Metadata;
using GoQueue.Metadata.Backups;
using GoQueue.Metadata.Brokers;

namespace GoQueue.Broker.Backups.Standby;

/// <summary>Updates a standby's replicas from the backups in its store. Thread-safe. Throws <see cref="BackupException"/>.</summary>
internal sealed class LogStager(BackupServices services)
{
    /// <summary>What each partition's replicas had at their last call. A promotion checks the logs itself.</summary>
    private readonly ConcurrentDictionary<TopicPartition, StagedLog> known = new();
    private readonly SemaphoreSlim staging = new(1, 1);
    private IReadOnlyList<BrokerImage> brokers = [];
    private HashSet<TopicPartition> kept = [];
    private CutName? staged;
    private long pendingBytes;

    /// <summary>About how much the running pass has yet to copy to the nodes.</summary>
    public long PendingBytes => Volatile.Read(ref pendingBytes);

    /// <summary>Places the replicas of a backup's topics as a promotion would.</summary>
    public Dictionary<TopicId, RestorePlan> Place(StoredCut cut, MetadataImage image) =>
        cut.Manifest.Image.Topics.ToDictionary(
            static topic => topic.Id,
            topic => services.Restores.Place(new SavedTopic(topic, topic.Name, default) { IsStaged = true }, topic.Id, image).OrThrow()
        );

    /// <summary>Returns about how much of a copy a promotion would still write to each replica.</summary>
    public long RemainingBytesOf(PartitionCopy copy) =>
        RestoreSpace.BytesOf(copy) - copy.Log.Sum(static one => (long)one.Part.Size) + MissingBytesOf(copy);

    public async Task StageAsync(StoredCut cut, CancellationToken cancellationToken)
    {
        await staging.EnterAsync(cancellationToken);
        try
        {
            await StageInTurnAsync(cut, cancellationToken);
        }
        finally
        {
            staging.Release();
        }
    }

    private async Task StageInTurnAsync(StoredCut cut, CancellationToken cancellationToken)
    {
        MetadataImage image = services.Metadata.Image;
        if (cut.Name == staged && brokers.SequenceEqual(image.Brokers))
        {
            return;
        }

        staged = null;
        PartitionCopy[] copies = Array.FindAll(cut.Manifest.Partitions, static copy => StagedLog.Of(copy) is not null);
        Dictionary<TopicId, RestorePlan> plans = Place(cut, image);
        HashSet<TopicPartition> wanted = [.. copies.Select(static copy => copy.Partition)];
        if (!brokers.SequenceEqual(image.Brokers) || !kept.IsSubsetOf(wanted))
        {
            known.Clear();
            await services.Restores.PruneAsync(
                node => wanted.Where(id => plans[id.Topic].Partitions[id.Partition.Value].Replicas.Contains(node)),
                cancellationToken
            );
        }

        (brokers, kept) = ([.. image.Brokers], wanted);
        copies = Array.FindAll(copies, copy => known.GetValueOrDefault(copy.Partition) != StagedLog.Of(copy));
        Volatile.Write(ref pendingBytes, copies.Sum(MissingBytesOf));
        await BackupSteps.ForEachAsync(
            copies.GroupBy(static copy => RestoreStaging.StripeOf(copy.Partition)),
            services.Concurrency,
            async stripe =>
            {
                foreach (PartitionCopy copy in stripe)
                {
                    long bytes = MissingBytesOf(copy);
                    await ExtendAsync(cut, copy, plans[copy.Partition.Topic], ClusterMode.Standby, cancellationToken);
                    known[copy.Partition] = StagedLog.Of(copy)!;
                    Interlocked.Add(ref pendingBytes, -bytes);
                }
            }
        );
        staged = cut.Name;
    }

    /// <summary>Extends the logs of a partition's running replicas up to the copy's snapshot, while the cluster has this mode.</summary>
    public async Task ExtendAsync(
        StoredCut cut,
        PartitionCopy copy,
        RestorePlan plan,
        ClusterMode mode,
        CancellationToken cancellationToken
    )
    {
        NodeList nodes = plan.Partitions[copy.Partition.Partition.Value].InSync;
        Offset next = await SendAsync(new OffsetRange(Offset.Zero, Offset.Zero), default);
        while (next < copy.Head.StateAt)
        {
            (OffsetRange stored, BackupPart part) = copy.Log.First(one => one.Offsets.End > next);
            OffsetRange offsets = new(next, Offset.Min(stored.End, copy.Head.StateAt));
            next = await SendAsync(offsets, PartitionDownload.Between(await cut.ReadAsync(part, cancellationToken), next, offsets.End));
            if (next < offsets.End)
            {
                throw new BackupException(
                    ErrorCode.OffsetNotAvailable,
                    $"a node has lost its log of {cut.Manifest.Describe(copy.Partition)}"
                );
            }
        }

        async Task<Offset> SendAsync(OffsetRange offsets, ReadOnlyMemory<byte> batches)
        {
            await services.CheckControllerAsync(cancellationToken);
            services.RequireMode(mode);
            ArrayBufferWriter<byte> data = new();
            StagedLog.Of(copy)!.Write(data);
            data.WriteInt32(plan.SegmentBytes);
            data.WriteInt64(offsets.End.Value);
            data.Write(batches.Span);
            StagingCall call = new(StagingStep.Extend, copy.Partition, offsets.First.Value, data.WrittenMemory);
            return new Offset((await services.Restores.Nodes.CallAsync(nodes, call, cancellationToken)).OrThrow());
        }
    }

    private long MissingBytesOf(PartitionCopy copy)
    {
        Offset end = known.GetValueOrDefault(copy.Partition) is { } log && log.Lineage == copy.Lineage ? log.Head.StateAt : Offset.Zero;
        return copy.Log.Where(one => one.Offsets.First >= end).Sum(static one => (long)one.Part.Size);
    }
}
