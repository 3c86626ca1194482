using GoQueue.Broker.PartitionLoops;
using GoQueue.Core;
using GoQueue.Core.Scheduling;
using GoQueue.Core.Tiering;

namespace GoQueue.Broker.Tiering;

/// <summary>
/// Downloads and verifies the ranges that replicas on this node want to evict, immediately before the eviction. A missing or corrupt object
/// is uploaded again from the local log. A node with a wrong URL, an unshared directory or another cluster's store keeps its segments.
/// </summary>
internal sealed class EvictionChecks(TieredStorage storage, BrokerOptions options, BrokerEnvironment environment, PartitionTable partitions)
{
    private const int ConcurrentPartitions = 16;

    /// <summary>The ranges of one partition that are downloaded at a time.</summary>
    private const int ConcurrentRanges = 4;

    /// <summary>A check evicts after this many bytes, which keeps its evidence fresh and one backlog from delaying the others.</summary>
    private const long BytesPerEviction = 256 << 20;

    /// <summary>A node with a full disk does not wait for its maintenance pass, but runs one after this many ticks.</summary>
    private const int TicksWhenFull = 3;

    private TimeSpan nextWarningAt = TimeSpan.MinValue;

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        using PeriodicTimer timer = new(UploadLoop.TickOf(options), environment.Time);
        long hurriesUntil = 0;
        for (long tick = 0; await timer.WaitForNextTickAsync(cancellationToken); tick++)
        {
            if (environment.Disk.IsFull)
            {
                hurriesUntil = tick + (2 * UploadLoop.TicksAfterFull);
                foreach (PartitionLoop loop in partitions.InOrder().Where(static loop => loop.Topic.Tiered))
                {
                    loop.Tier.NoteFullDisk();
                }
            }

            if (tick < hurriesUntil && tick % TicksWhenFull == 0)
            {
                await ForEachAsync(static loop => loop.Topic.Tiered, static async loop => await loop.MaintainAsync());
            }

            await ForEachAsync(static loop => loop.Tier.WantsCheck, loop => CheckAsync(loop, cancellationToken));
        }
    }

    private async Task ForEachAsync(Func<PartitionLoop, bool> selects, Func<PartitionLoop, Task> step)
    {
        foreach (PartitionLoop[] some in partitions.InOrder().Where(selects).Chunk(ConcurrentPartitions))
        {
            await TaskWaiting.AllAsync(some.Select(step));
        }
    }

    private async Task CheckAsync(PartitionLoop loop, CancellationToken cancellationToken)
    {
        PartitionTier tier = loop.Tier;
        Offset firstLocal = loop.FirstKept;
        RangeRepair repair = new(storage, environment, loop);
        Error error = default;
        try
        {
            error = (await storage.Ownership(cancellationToken)).Error; // the owner of the store can delete any object
            tier.MarkReadable(new OffsetRange(Offset.Zero, loop.LogStart)); // deleted offsets need no object
            do
            {
                for (long bytes = 0; bytes < BytesPerEviction && error.Code == ErrorCode.None && tier.WantsCheck; )
                {
                    (List<TieredRange> intact, error) = await VerifyNextAsync(loop, repair, cancellationToken);
                    intact.ForEach(range => tier.MarkReadable(new OffsetRange(range.First, range.End)));
                    bytes += intact.Sum(static range => (long)range.DataBytes);
                }

                await loop.MaintainAsync();
            } while (error.Code == ErrorCode.None && tier.WantsCheck && loop.FirstKept == firstLocal);
        }
        finally
        {
            tier.EndCheck(postpones: error.Code != ErrorCode.None || loop.FirstKept == firstLocal);
        }

        if (error.Code != ErrorCode.None)
        {
            Warn(loop.Partition, error);
        }
    }

    /// <summary>Returns the next consecutive ranges that are intact. Only the first is repaired, because a repair holds it in memory.</summary>
    private async Task<(List<TieredRange> Intact, Error Error)> VerifyNextAsync(
        PartitionLoop loop,
        RangeRepair repair,
        CancellationToken cancellationToken
    )
    {
        List<TieredRange> ranges = [];
        Offset next = loop.Tier.CheckedEnd;
        while (ranges.Count < ConcurrentRanges && next < loop.Tier.EvictableEnd && await repair.FindAsync(next) is { IsOk: true } found)
        {
            ranges.Add(found.Value);
            next = found.Value.End;
        }

        Task<Result<TieredRange>> first = repair.VerifyAsync(loop.Tier.CheckedEnd, cancellationToken);
        Task<Error>[] later = [.. ranges.Skip(1).Select(range => storage.Ranges.VerifyAsync(loop.Partition, range, cancellationToken))];
        await TaskWaiting.AllAsync([first, .. later]);
        if (!(await first).TryGet(out TieredRange? verified, out Error error))
        {
            return ([], error);
        }

        List<TieredRange> intact = [verified];
        while (intact.Count <= later.Length && (await later[intact.Count - 1]).Code == ErrorCode.None)
        {
            intact.Add(ranges[intact.Count]);
        }

        return (intact, default);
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
