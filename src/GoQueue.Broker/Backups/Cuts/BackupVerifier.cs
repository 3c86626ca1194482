using System.Collections.Concurrent;
using System.Collections.Immutable;
using GoQueue.Broker.Operations;
using GoQueue.Broker.Tiering;
using GoQueue.Core;
using GoQueue.Core.Tiering;
using GoQueue.Storage.Tiering;

namespace GoQueue.Broker.Backups.Cuts;

/// <summary>
/// Downloads the objects of backups in one location and checks them. Objects that several backups share are read once, if the backups are
/// verified from oldest to newest. Throws <see cref="BackupException"/> only if the store is unavailable.
/// </summary>
internal sealed class BackupVerifier(BackupServices services, BackupStore store, CancellationToken cancellationToken)
{
    private static readonly TimeSpan RepairTimeout = TimeSpan.FromMinutes(1);

    private readonly ConcurrentDictionary<(string Key, BackupPart Part), string> parts = new(); // the problem, or empty
    private readonly ConcurrentDictionary<(TopicPartition, RangeName), Chain> chains = new();

    /// <summary>Whether to read only the footers of tiered ranges.</summary>
    public bool IsQuick { get; init; }

    /// <summary>Whether to ask the partition leaders to upload damaged ranges again. Only for this cluster's own store.</summary>
    public bool Repairs { get; init; }

    /// <summary>The download rate; 0 is unlimited.</summary>
    public long BytesPerSecond { get; init; }

    /// <summary>The keys of the ranges that were uploaded again.</summary>
    public ConcurrentQueue<string> Repaired { get; } = new();

    private int Concurrency => BytesPerSecond > 0 ? 1 : services.Concurrency;

    public async Task<BackupDamage[]> VerifyAsync(StoredCut cut, IReadOnlyCollection<PartitionCopy> copies, BackupProgress? progress = null)
    {
        progress?.Start(copies.Count, 0);
        BackupDamage[] damage = await VerifyPartsAsync(cut, copies, static _ => true);
        return [.. damage, .. await VerifyRangesAsync(cut, copies, progress)];
    }

    /// <summary>Checks only the tiered ranges that a backup has in addition to an earlier one.</summary>
    /// <param name="includesLast">Whether to check the earlier backup's last range of each partition too.</param>
    public async Task<BackupDamage[]> VerifyNewRangesAsync(StoredCut cut, StoredCut? earlier, bool includesLast)
    {
        RangeStore ranges = new(store.Objects);
        await BackupSteps.ForEachAsync(
            earlier?.Manifest.Partitions.Where(static copy => copy.LastRange is not null) ?? [],
            Concurrency,
            async copy =>
            {
                if (!includesLast || (await ranges.ReadFooterAsync(copy.Partition, copy.LastRange!, cancellationToken)).IsOk)
                {
                    chains[(copy.Partition, copy.LastRange!.Name)] = new Chain(Offset.Zero, []);
                }
            }
        );
        return await VerifyRangesAsync(cut, cut.Manifest.Partitions, null);
    }

    /// <summary>Returns whether a part that has been verified is intact.</summary>
    public bool IsIntact(StoredCut cut, BackupPart part) => parts[(cut.KeyOf(part), part)].Length == 0;

    /// <param name="selects">Takes the key of an object.</param>
    public async Task<BackupDamage[]> VerifyPartsAsync(StoredCut cut, IReadOnlyCollection<PartitionCopy> copies, Func<string, bool> selects)
    {
        (TopicPartition Partition, string Key, BackupPart Part)[] wanted =
        [
            .. from copy in copies from part in copy.Parts let key = cut.KeyOf(part) where selects(key) select (copy.Partition, key, part),
        ];
        await BackupSteps.ForEachAsync(
            wanted
                .Where(one => !parts.ContainsKey((one.Key, one.Part)))
                .GroupBy(static one => one.Key, static one => one.Part, StringComparer.Ordinal),
            Concurrency,
            some => VerifyObjectAsync(cut, some.Key, [.. some.Distinct()])
        );
        return
        [
            .. wanted
                .Select(one => new BackupDamage(one.Partition, one.Key, parts[(one.Key, one.Part)]))
                .Where(static one => one.Problem.Length > 0)
                .Distinct(),
        ];
    }

    private async Task VerifyObjectAsync(StoredCut cut, string key, BackupPart[] contained)
    {
        HashSet<BackupPart> intact = [];
        (_, string problem) = await store.InspectAsync(
            key,
            BackupFrames.MaxPayloadBytes,
            bytes =>
            {
                intact.UnionWith(contained.Where(part => cut.IsIn(bytes, part)));
                return intact.Count == contained.Length;
            },
            cancellationToken
        );
        Array.ForEach(contained, part => parts[(key, part)] = intact.Contains(part) ? string.Empty : problem);
        await PaceAsync(contained.Sum(static part => (long)part.Size));
    }

    public async Task<BackupDamage[]> VerifyRangesAsync(StoredCut cut, IReadOnlyCollection<PartitionCopy> copies, BackupProgress? progress)
    {
        ConcurrentQueue<BackupDamage> ranges = new();
        await BackupSteps.ForEachAsync(copies, Concurrency, async copy =>
        {
            foreach (BackupDamage found in await VerifyRangesAsync(cut, copy))
            {
                ranges.Enqueue(found);
            }

            progress?.Advance();
        });
        return [.. ranges.OrderBy(static one => one.Key, StringComparer.Ordinal)];
    }

    /// <summary>Follows the footers from the newest range down to the log start offset, or to a range that is already verified.</summary>
    private async Task<IEnumerable<BackupDamage>> VerifyRangesAsync(StoredCut cut, PartitionCopy copy)
    {
        Offset start = copy.Head.LogStart;
        ImmutableList<BackupDamage> damage = [];
        Dictionary<long, TieredRange> known = [];
        bool isCutOff = false;
        for (TieredRange? range = copy.LastRange; range is not null && range.End > start; )
        {
            if (chains.TryGetValue((copy.Partition, range.Name), out Chain? below) && below.Start <= start)
            {
                damage = damage.AddRange(below.Damage.Where(one => one.Offsets!.Value.End > start));
                break;
            }

            (RangeFooter? footer, string problem) = await VerifyRangeAsync(copy.Partition, range);
            TierManifest? listed = footer?.Previous ?? (range == copy.LastRange ? await ReadSnapshotRangesAsync(cut, copy) : null);
            foreach (TieredRange earlier in listed?.Ranges ?? [])
            {
                known[earlier.Number] = earlier;
            }

            known.Remove(range.Number - 1, out TieredRange? previous);
            if (problem.Length > 0)
            {
                // Without its predecessor, the messages before the range cannot be found either.
                isCutOff = previous is null && range.First > start;
                OffsetRange lost = new(previous is null ? start : Offset.Max(start, range.First), range.End);
                damage = damage.Add(new BackupDamage(copy.Partition, range.KeyOf(copy.Partition), problem, lost));
            }

            range = previous;
        }

        // The footer of a later backup's range can name the predecessor that this backup cannot find.
        if (copy.LastRange is { } last && !isCutOff)
        {
            chains[(copy.Partition, last.Name)] = new Chain(start, damage);
        }

        return damage;
    }

    /// <summary>Returns null if the snapshot is damaged too.</summary>
    private async Task<TierManifest?> ReadSnapshotRangesAsync(StoredCut cut, PartitionCopy copy) =>
        await VerifyPartsAsync(cut, [copy with { Log = [] }], static _ => true) is []
            ? await cut.ReadRangesAsync(copy, cancellationToken)
            : null;

    /// <summary>Returns the footer if it is intact, and the problem of the object.</summary>
    private async Task<(RangeFooter? Footer, string Problem)> VerifyRangeAsync(TopicPartition partition, TieredRange range)
    {
        if (IsQuick && await new RangeStore(store.Objects).ReadFooterAsync(partition, range, cancellationToken) is { IsOk: true } read)
        {
            return (read.Value, string.Empty);
        }

        RangeFooter? footer = null;
        string problem = await ReadAsync();
        if (problem.Length > 0 && Repairs && await TryRepairAsync(partition, range) && (await ReadAsync()).Length == 0)
        {
            Repaired.Enqueue(range.KeyOf(partition));
            problem = string.Empty;
        }

        await PaceAsync(range.DataBytes);
        return (footer, problem);

        async Task<string> ReadAsync()
        {
            (_, string found) = await store.InspectAsync(
                range.KeyOf(partition),
                range.DataBytes + range.FooterBytes,
                bytes =>
                {
                    footer ??= RangeStore.FooterIn(partition, range, bytes);
                    return RangeStore.IsIntact(partition, range, bytes);
                },
                cancellationToken
            );
            return found;
        }
    }

    private async Task<bool> TryRepairAsync(TopicPartition partition, TieredRange range)
    {
        CopyCall call = new(CopyStep.Repair, string.Empty, default, 0, PartitionCopy.Empty(partition) with { Mark = range.First });
        PartitionOperation operation = new(OperationKind.CopyPartition, call.Encode()) { Timeout = RepairTimeout };
        using OperationReply reply = await services.Routes.OperateAsync(partition, operation, cancellationToken);
        return reply.Error.Code == ErrorCode.None;
    }

    private Task PaceAsync(long bytes) =>
        BytesPerSecond > 0
            ? Task.Delay(TimeSpan.FromSeconds((double)bytes / BytesPerSecond), services.Time, cancellationToken)
            : Task.CompletedTask;

    /// <summary>The damage in a range and its predecessors, down to an offset.</summary>
    private sealed record Chain(Offset Start, ImmutableList<BackupDamage> Damage);
}
