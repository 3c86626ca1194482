using GoQueue.Broker.PartitionLoops;
using GoQueue.Core;
using GoQueue.Core.Scheduling;
using GoQueue.Core.Tiering;

namespace GoQueue.Broker.Tiering;

/// <summary>
/// Reads the footers of the ranges that replicas on this node want to evict. A node with a wrong URL or an unshared directory therefore
/// keeps its segments, and so does a replica that finds an object missing.
/// </summary>
internal sealed class EvictionChecks(TieredStorage storage, BrokerOptions options, BrokerEnvironment environment, PartitionTable partitions)
{
    private const int ConcurrentPartitions = 16;

    /// <summary>Keeps one partition's backlog from delaying the others.</summary>
    private const int RangesPerRound = 256;

    private TimeSpan nextWarningAt = TimeSpan.MinValue;

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        using PeriodicTimer timer = new(UploadLoop.TickOf(options), environment.Time);
        while (await timer.WaitForNextTickAsync(cancellationToken))
        {
            foreach (PartitionLoop[] some in partitions.InOrder().Where(static loop => loop.Tier.WantsCheck).Chunk(ConcurrentPartitions))
            {
                await TaskWaiting.AllAsync(some.Select(loop => CheckAsync(loop, cancellationToken)));
            }
        }
    }

    private async Task CheckAsync(PartitionLoop loop, CancellationToken cancellationToken)
    {
        PartitionTier tier = loop.Tier;
        Offset before = tier.CheckedEnd;
        tier.MarkReadable(new OffsetRange(Offset.Zero, loop.LogStart)); // deleted offsets need no object
        for (int i = 0; i < RangesPerRound && tier.WantsCheck; i++)
        {
            if (
                !(await new RangeReader(storage.Cache, loop.Partition, tier.Manifest).FindAsync(tier.CheckedEnd)).TryGet(
                    out TieredRange? range,
                    out Error error
                ) || !(await storage.Ranges.ReadFooterAsync(loop.Partition, range, cancellationToken)).TryGet(out _, out error)
            )
            {
                tier.PostponeCheck();
                Warn(loop.Partition, error);
                break;
            }

            tier.MarkReadable(new OffsetRange(range.First, range.End));
        }

        if (tier.CheckedEnd > before)
        {
            await loop.MaintainAsync();
        }
    }

    private void Warn(TopicPartition partition, Error error)
    {
        TimeSpan now = environment.Time.GetElapsedTime(0);
        if (now >= nextWarningAt)
        {
            nextWarningAt = now + TimeSpan.FromMinutes(1);
            TieringLog.EvictionBlocked(environment.Logger, partition, error.Detail);
        }
    }
}
