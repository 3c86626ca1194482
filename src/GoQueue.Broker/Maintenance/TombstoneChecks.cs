using GoQueue.Broker.Operations;
using GoQueue.Broker.PartitionLoops;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Metadata;
using GoQueue.Metadata.Topics;

namespace GoQueue.Broker.Maintenance;

/// <summary>
/// Keeps deleted keys deleted. After partitions are added, compaction cannot remove the value that a moved key has left in another
/// partition, so its tombstone must stay. The check reads the partitions, because a Kafka client can use any partitioner.
/// </summary>
internal sealed class TombstoneChecks(BrokerOptions options, IMetadataLog metadata, IPartitionRequests routes, TimeProvider time)
{
    private const int ReadBytes = 1 << 20;

    /// <summary>The checks use at most one part in this many of the compaction rate.</summary>
    private const int RateDivisor = 20;

    private TimeSpan nextCheck;

    /// <summary>Call before each compaction of a replica. Returns the settings for that compaction.</summary>
    public TopicSettings Guard(PartitionLoop loop)
    {
        if (metadata.Image.TryGetTopic(loop.Partition.Topic, out TopicImage? topic) && topic.Partitions[^1].Origin is not null)
        {
            loop.Maintenance.Tombstones ??= new HeldTombstones();
        }

        // A replica that misses a tombstone keeps the value, and serves it when it becomes the leader.
        bool isReplicated =
            metadata.Image.TryGetPartition(loop.Partition, out PartitionImage? partition)
            && partition.InSync.Count == partition.Replicas.Count;
        return isReplicated ? loop.Topic : loop.Topic with { DeleteRetentionMillis = -1 };
    }

    /// <summary>Reads each topic once for all its local replicas. Must not run concurrently with their compaction.</summary>
    public async Task RunAsync(IEnumerable<PartitionLoop> loops, CancellationToken cancellationToken)
    {
        if (time.GetElapsedTime(0) < nextCheck)
        {
            return;
        }

        nextCheck = time.GetElapsedTime(0);
        foreach (
            IGrouping<TopicId, PartitionLoop> topic in loops
                .Where(static loop => loop.Maintenance.Tombstones?.UncheckedKeys.Any() is true)
                .GroupBy(static loop => loop.Partition.Topic)
        )
        {
            HashSet<long> keys = [.. topic.SelectMany(static loop => loop.Maintenance.Tombstones!.UncheckedKeys)];
            ILookup<long, TopicPartition>? holders = await FindValuesAsync(topic.Key, keys, cancellationToken);
            if (holders is null)
            {
                continue;
            }

            foreach (PartitionLoop loop in topic)
            {
                loop.Maintenance.Tombstones!.Release(key => holders[key].All(holder => holder == loop.Partition));
            }
        }
    }

    private List<long> KeysWithValues(FetchResult read)
    {
        List<long> keys = [];
        UnixMillis now = UnixMillis.From(time);
        foreach (BufferSlice slice in read.Slices)
        {
            foreach (ReadOnlySpan<byte> batch in new RecordBatchSequence(slice.Span))
            {
                if (new RecordBatchHeader(batch).IsControl)
                {
                    continue;
                }

                using RecordBatchReader records = RecordBatchReader.OpenStored(batch);
                foreach (Record record in records)
                {
                    if (!record.KeyIsNull && !record.ValueIsNull && !RecordTtl.IsExpired(record, now))
                    {
                        keys.Add(HeldTombstones.HashOf(record.Key));
                    }
                }
            }
        }

        return keys;
    }

    /// <summary>Returns the partitions from before the last addition that have a value of each key; null if one cannot be read.</summary>
    private async Task<ILookup<long, TopicPartition>?> FindValuesAsync(TopicId id, HashSet<long> keys, CancellationToken cancellationToken)
    {
        if (!metadata.Image.TryGetTopic(id, out TopicImage? topic) || topic.Partitions.Any(static one => one.Leader is null))
        {
            return null;
        }

        HashSet<(long Key, TopicPartition Partition)> values = [];
        foreach (PartitionImage older in topic.Partitions.Where(one => one.Origin?.AddedAt != topic.Partitions[^1].Origin?.AddedAt))
        {
            TopicPartition partition = new(id, older.Index);
            Result<PartitionOffsets> range = await routes.OffsetsAsync(partition, cancellationToken);
            if (!range.IsOk)
            {
                return null;
            }

            for (Offset next = range.Value.LogStart; next < range.Value.HighWatermark; )
            {
                FetchRequest request = new(partition, next, ReadBytes, TimeSpan.Zero) { MayReadUncommitted = true };
                using FetchResult read = await routes.FetchAsync(request, cancellationToken);
                if (!read.IsOk || read.NextOffset <= next)
                {
                    return null;
                }

                values.UnionWith(KeysWithValues(read).Where(keys.Contains).Select(key => (key, partition)));
                next = read.NextOffset;
                TimeSpan pause = TimeSpan.FromSeconds(
                    read.Slices.Sum(static slice => (double)slice.Length) / options.CompactionBytesPerSecond
                );
                nextCheck += pause * RateDivisor;
                await Task.Delay(pause, time, cancellationToken);
            }
        }

        return values.ToLookup(static one => one.Key, static one => one.Partition);
    }
}
