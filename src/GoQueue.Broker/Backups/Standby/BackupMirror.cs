using System.Collections.Concurrent;
using GoQueue.Broker.Backups.Cuts;
using GoQueue.Broker.Tiering;
using GoQueue.Core;
using GoQueue.Core.Tiering;
using GoQueue.Metadata.Backups;

namespace GoQueue.Broker.Backups.Standby;

/// <summary>
/// Copies the newest backup of a primary to the standby's store under the same keys, with the manifest last. Every object is verified on
/// the way. Only reads the source. Thread-safe. Throws <see cref="BackupException"/>.
/// </summary>
internal sealed class BackupMirror(BackupServices services, ContinuousBackup continuous, BackupStore own, string sourceUrl)
{
    /// <summary>Retention lists all objects, so it does not follow every copy.</summary>
    private static readonly TimeSpan CollectionInterval = TimeSpan.FromMinutes(1);

    private readonly SemaphoreSlim copying = new(1, 1);
    private readonly ConcurrentDictionary<TopicPartition, TieredRange> lastRanges = new(); // each is stored with its predecessors
    private ConcurrentDictionary<string, bool>? parts; // null until the store has been listed
    private StoredCut? last; // possibly incomplete
    private string? seenKey;
    private long collectedAt = services.Time.GetTimestamp();

    public BackupStore Source => services.Locations.Resolve(sourceUrl).OrThrow();

    /// <summary>The newest complete backup in the standby's store; null until one is known.</summary>
    public StoredCut? Newest { get; private set; }

    /// <summary>Whether the mirror has looked for the copies of earlier controllers.</summary>
    public bool IsLoaded { get; private set; }

    /// <summary>Returns the copied backups, oldest first. A former primary's store also has that cluster's own backups.</summary>
    public static async Task<CutName[]> ListCopiesAsync(BackupStore store, CancellationToken cancellationToken)
    {
        Stack<Generation> others = new(await store.ListGenerationsAsync(cancellationToken));
        while (others.TryPeek(out Generation newest) && await store.IsRemoteAsync(newest, cancellationToken))
        {
            others.Pop();
        }

        int after = others.Count > 0 ? others.Peek().Number : -1;
        return Array.FindAll(await store.ListCutsAsync(cancellationToken), cut => cut.Generation.Number > after);
    }

    /// <summary>Returns the primary's generation. Fails unless the own store is empty or holds an earlier state of that primary.</summary>
    public async Task<(Generation Primary, bool IsClaimed)> CheckAsync(CancellationToken cancellationToken)
    {
        Generation[] lineage = await Source.ListGenerationsAsync(cancellationToken);
        if (lineage is not [.., var primary])
        {
            throw new BackupException(
                ErrorCode.InvalidArgument,
                $"{Source.Url} has no backups; run `goqueue backup create` on the primary"
            );
        }

        if (await Source.IsRemoteAsync(primary, cancellationToken))
        {
            throw Unfit($"{Source.Url} belongs to a standby or to a former primary; follow the tiering.url of the active cluster");
        }

        Generation[] present = await own.ListGenerationsAsync(cancellationToken);
        bool isClaimed = present.LastOrDefault() == primary;
        bool fits = present is [] || (isClaimed ? await own.IsRemoteAsync(primary, cancellationToken) : lineage.Contains(present[^1]));
        return fits
            ? (primary, isClaimed)
            : throw Unfit($"tiering.url {own.Url} holds other backups than copies from {Source.Url}; set it to an unused prefix");
    }

    /// <summary>Returns the copy of the primary's newest backup.</summary>
    /// <param name="isRoutine">Whether to apply retention, and to skip the checks if the source has no new backup.</param>
    public async Task<StoredCut> UpdateAsync(bool isRoutine, CancellationToken cancellationToken)
    {
        await copying.EnterAsync(cancellationToken);
        try
        {
            await LoadAsync(cancellationToken);
            IsLoaded = true;
            if (!isRoutine || seenKey is null || await Source.ListPageAsync(CutName.Root, seenKey, 1, cancellationToken) is [_, ..])
            {
                await CopyNewestAsync(cancellationToken);
            }

            if (isRoutine && services.Time.GetElapsedTime(collectedAt) >= CollectionInterval && services.Role.Mode == ClusterMode.Standby)
            {
                await continuous.CollectAsync(own, last!.Name, cancellationToken);
                (collectedAt, parts, seenKey) = (services.Time.GetTimestamp(), null, null); // the next listing finds lost objects
            }

            return last!;
        }
        finally
        {
            copying.Release();
        }
    }

    private static BackupException Unfit(string problem) => new(ErrorCode.PreconditionFailed, problem);

    /// <summary>Needs only the standby's store, so that a new controller knows the lag while the source is down.</summary>
    private async Task LoadAsync(CancellationToken cancellationToken)
    {
        if (
            last is not null
            || Array.FindLast(await ListCopiesAsync(own, cancellationToken), static cut => !cut.IsIncomplete) is not { } name
        )
        {
            return;
        }

        // A corrupt copy must not prevent the next one.
        Result<StoredCut> opened = await BackupSteps.CatchAsync(() => StoredCut.OpenAsync(own, name, cancellationToken));
        if (opened.Error.Code != ErrorCode.CorruptLog)
        {
            Adopt(opened.OrThrow(), []);
        }
    }

    private async Task CopyNewestAsync(CancellationToken cancellationToken)
    {
        (Generation primary, bool isClaimed) = await CheckAsync(cancellationToken);
        CutName[] cuts = await Source.ListCutsAsync(primary, cancellationToken);
        if (cuts is not [.., var newest] || (last?.Name.Generation == primary && newest.Number < last.Name.Number))
        {
            throw Unfit(
                cuts is [] ? $"the primary has not finished its first backup to {Source.Url}" : $"{Source.Url} has lost its newest backups"
            );
        }

        if (!isClaimed)
        {
            services.RequireMode(ClusterMode.Standby);
            await own.ClaimRemoteAsync(primary, cancellationToken);
            parts = null;
            lastRanges.Clear(); // the store may have been emptied
        }

        foreach (CutName name in (CutName[])[Array.FindLast(cuts, static cut => !cut.IsIncomplete) ?? newest, newest])
        {
            if (string.CompareOrdinal((name with { IsPinned = false }).Key, last?.Name.Key) > 0)
            {
                await CopyAsync(name, cancellationToken);
            }
        }

        seenKey = newest.Key;
    }

    private async Task CopyAsync(CutName name, CancellationToken cancellationToken)
    {
        byte[] manifest = await Source.GetAsync(name, cancellationToken);
        StoredCut cut = new(Source, name, CutManifest.Read(manifest).OrThrow());
        BackupSteps.ThrowIfFailed(cut.Manifest.Image.Level > services.Metadata.Image.Level ? services.UpgradeRequired() : null);
        if (
            last is { Manifest.Image: { TopicCount: > 0 } before }
            && last.Name.Generation.Owner != name.Generation.Owner
            && cut.Manifest.Image.Role.Cut.Length == 0
            && !before.Topics.Any(topic => cut.Manifest.Image.TryGetTopic(topic.Id, out _))
        )
        {
            throw Unfit(
                $"a cluster without the primary's topics has taken over {Source.Url}; promote the standby with --force, or rebuild it"
            );
        }

        BackupHealth health = continuous.Health;
        string[] damaged = [.. health.DamagedParts, .. health.Damage.Select(static problem => problem.Key)];
        await CopyPartsAsync(cut, damaged, cancellationToken);
        RangeCache footers = services.OpenFooters(cut.Store, cancellationToken);
        await BackupSteps.ForEachAsync(
            cut.Manifest.Partitions.Where(static copy => copy.LastRange is not null),
            services.Concurrency,
            copy => CopyRangesAsync(copy, footers, damaged, cancellationToken)
        );
        await services.CheckControllerAsync(cancellationToken);
        services.RequireMode(ClusterMode.Standby);
        StoredCut stored = cut with { Store = own, Name = name with { IsPinned = false } };
        await own.PutAsync(stored.Name.Key, manifest, cancellationToken);
        Adopt(stored, damaged);
    }

    private async Task CopyPartsAsync(StoredCut cut, string[] damaged, CancellationToken cancellationToken)
    {
        ConcurrentDictionary<string, bool> present = parts ??= new(
            (await own.ListAsync(BackupPart.Root, cancellationToken))
                .DistinctBy(static one => one.Key, StringComparer.Ordinal)
                .Select(static one => KeyValuePair.Create(one.Key, true)),
            StringComparer.Ordinal
        );
        Array.ForEach(damaged, key => present.TryRemove(key, out _));
        await BackupSteps.ForEachAsync(
            cut.Manifest.Parts.GroupBy(cut.KeyOf, StringComparer.Ordinal).Where(some => !present.ContainsKey(some.Key)),
            services.Concurrency,
            async some =>
            {
                await services.CheckControllerAsync(cancellationToken);
                byte[] bytes = await cut.Store.GetAsync(
                    some.Key,
                    BackupFrames.MaxPayloadBytes,
                    content => some.All(part => cut.IsIn(content, part)),
                    cancellationToken
                );
                await own.PutAsync(some.Key, bytes, cancellationToken);
                present[some.Key] = true;
            }
        );
    }

    private async Task CopyRangesAsync(PartitionCopy copy, RangeCache footers, string[] damaged, CancellationToken cancellationToken)
    {
        Offset next = copy.Head.LogStart;
        bool isDamaged = Array.Exists(damaged, key => key.StartsWith(RangeName.PrefixOf(copy.Partition), StringComparison.Ordinal));

        // After an unclean election or a restore, the same offsets can be in other ranges.
        if (
            !isDamaged
            && lastRanges.TryGetValue(copy.Partition, out TieredRange? known)
            && known.End > next
            && known.End <= copy.LastRange!.End
            && await FindAsync(new Offset(known.End.Value - 1)) == known
        )
        {
            next = known.End;
        }

        while (next < copy.LastRange!.End)
        {
            await services.CheckControllerAsync(cancellationToken);
            TieredRange range = await FindAsync(next);
            next = await new RangeCopier(Source, own).CopyAsync(copy.Partition, range, cancellationToken);
            lastRanges[copy.Partition] = range;
        }

        Task<TieredRange> FindAsync(Offset offset) =>
            RangeCopier.FindAsync(footers, copy.Partition, copy.Ranges, offset, services.Time, cancellationToken);
    }

    private void Adopt(StoredCut cut, string[] replaced)
    {
        lastRanges.Clear();
        foreach (PartitionCopy copy in cut.Manifest.Partitions.Where(static copy => copy.LastRange is not null))
        {
            lastRanges[copy.Partition] = copy.LastRange!;
        }

        (last, Newest) = (cut, cut.Name.IsIncomplete ? Newest : cut);
        continuous.Record(cut, replaced);
    }
}
