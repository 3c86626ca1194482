using GoQueue.Broker.Tiering;
using GoQueue.Core;
using GoQueue.Core.Tiering;
using GoQueue.Storage;
using GoQueue.Storage.Tiering;
using GoQueue.Threading;

namespace GoQueue.Broker.Backups.Cuts;

/// <summary>
/// Keeps a recovery from discarding the last copy of messages that a backup has only in a damaged range. The new log then starts with the
/// survivor's batches, from which a later check uploads the range again. Throws <see cref="BackupException"/>.
/// </summary>
/// <param name="openLog">Returns null if the survivor has no copy of the partition.</param>
/// <param name="verified">The problem of each downloaded range, or empty. Consecutive backups share most of their ranges.</param>
internal sealed class ReplacedLog(
    StoredCut cut,
    PartitionCopy copy,
    Func<TopicPartition, PartitionLog?> openLog,
    Dictionary<string, string> verified,
    TimeProvider time,
    TaskObserver tasks,
    CancellationToken cancellationToken
)
{
    private const int FooterCacheBytes = 8 << 20;

    /// <summary>All ranges after a damaged one become local segments, which must not fill the disk.</summary>
    private const int MaxLocalBytes = 1 << 30;

    private RangeReader reader = null!;

    /// <summary>
    /// Verifies the ranges of the survivor's messages. Returns null if they are intact, and otherwise the head of a log that starts with
    /// the first damaged range. Fails with CorruptLog if the survivor's log cannot replace that range.
    /// </summary>
    public async Task<ExportHead?> VerifyAsync()
    {
        using PartitionLog? log = openLog(copy.Partition);
        if (log is null || copy.LastRange is not { } last)
        {
            return null;
        }

        RangeCache footers = new(
            new RangeStore(cut.Store.Objects),
            FooterCacheBytes,
            MemoryBudget.Unlimited,
            time,
            tasks,
            cancellationToken
        );
        reader = new RangeReader(footers, copy.Partition, await cut.ReadRangesAsync(copy, cancellationToken));

        // Only a log of the backup's leader is certain to be a prefix of the copy.
        Offset agreed = log.Epochs.Before(log.EndOffset).Epoch == copy.LastEpoch ? log.EndOffset : log.CommittedEnd;
        Offset end = Offset.Min(log.EndOffset, Offset.Min(copy.Head.First, last.End));
        ExportHead? head = null;
        for (Offset next = Offset.Max(log.StartOffset, copy.Head.LogStart); next < end; )
        {
            TieredRange range = await FindAsync(next);
            if (await InspectAsync(range) is { Length: > 0 } problem)
            {
                Offset first = Offset.Max(range.First, log.StartOffset);
                if (range.End > agreed || last.TotalBytes - range.TotalBytes > MaxLocalBytes)
                {
                    throw new BackupException(ErrorCode.CorruptLog, $"{problem}, and the disk has messages of that range");
                }

                head ??= copy.Head with { First = first, Before = log.Epochs.Before(first) };
            }

            next = range.End;
        }

        return head;
    }

    /// <summary>Writes the batches between an offset and the copy's parts. Call after <see cref="VerifyAsync"/>.</summary>
    public async Task CopyAsync(Offset next, Func<ReadOnlyMemory<byte>, Task> write)
    {
        while (next < copy.Head.First)
        {
            TieredRange range = await FindAsync(next);
            if (verified.GetValueOrDefault(range.KeyOf(copy.Partition)) is { Length: > 0 })
            {
                await CopyLocalAsync(next, range.End, write);
            }
            else
            {
                byte[] bytes = await cut.Store.ReadAsync(copy.Partition, range, cancellationToken);
                foreach (RangeChunk chunk in RangeStore.FooterIn(copy.Partition, range, bytes)!.Chunks)
                {
                    await write(bytes.AsMemory(chunk.Position, chunk.Length));
                }
            }

            next = range.End;
        }
    }

    private async Task CopyLocalAsync(Offset next, Offset end, Func<ReadOnlyMemory<byte>, Task> write)
    {
        using PartitionLog log = openLog(copy.Partition)!;
        while (next < end)
        {
            LogRead read = log.Read(next, end, RangeBuilder.ChunkBytes);
            if (read.Error is not null || read.NextOffset <= next)
            {
                throw new BackupException(ErrorCode.CorruptLog, $"offset {next} is corrupt both on the disk and in the object store");
            }

            foreach (BufferSlice slice in read.Slices)
            {
                byte[] batches = slice.Span.ToArray();
                slice.Buffer.Release();
                await write(batches);
            }

            next = read.NextOffset;
        }
    }

    private async Task<TieredRange> FindAsync(Offset offset)
    {
        Result<TieredRange> found = await reader.FindAsync(offset);
        return !found.IsOk && RangeStore.IsDamage(found.Error)
            ? throw new BackupException(ErrorCode.CorruptLog, found.Error.Detail)
            : found.OrThrow();
    }

    private async Task<string> InspectAsync(TieredRange range)
    {
        string key = range.KeyOf(copy.Partition);
        if (!verified.TryGetValue(key, out string? problem))
        {
            (_, problem) = await cut.Store.InspectAsync(
                key,
                range.DataBytes + range.FooterBytes,
                bytes => RangeStore.IsIntact(copy.Partition, range, bytes),
                cancellationToken
            );
            verified[key] = problem;
        }

        return problem;
    }
}
