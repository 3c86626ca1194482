using System.Collections.Concurrent;
using GoQueue.Broker.Backups.Cuts;
using GoQueue.Broker.Tiering;
using GoQueue.Core;
using GoQueue.Core.Tiering;
using GoQueue.Metadata;
using GoQueue.Metadata.Backups;

namespace GoQueue.Broker.Backups.Standby;

/// <summary>
/// Copies the newest backup of a primary to the standby's store under the same keys, with the manifest last. Every object is verified on
/// the way. Only reads the source. Thread-safe. Throws <see cref="BackupException"/>.
/// </summary>
internal sealed class BackupMirror(BackupServices services, ContinuousBackup continuous, BackupStore own, string sourceUrl)
{
    /// <summary>The time between the checks of both stores' claims, for lost objects and for erased topics.</summary>
    private static readonly TimeSpan CheckInterval = TimeSpan.FromMinutes(1);

    /// <summary>The primary is idle once its backups have had no change for this long.</summary>
    private static readonly TimeSpan IdleAfter = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan IdlePollInterval = TimeSpan.FromSeconds(1.5);

    private readonly SemaphoreSlim copying = new(1, 1);
    private readonly ConcurrentDictionary<TopicPartition, TieredRange> lastRanges = new(); // each is stored with its predecessors
    private ConcurrentDictionary<string, bool>? parts; // null until the store has been listed
    private StoredCut? last; // possibly incomplete
    private CutName? seen; // the source's newest backup at the last update; null if the next update must check the claims
    private CutName? collected;
    private long checkedAt = services.Time.GetTimestamp();
    private long changedAt = services.Time.GetTimestamp();
    private long polledAt;
    private long copiedBytes;

    public BackupStore Source => services.Locations.Resolve(sourceUrl).OrThrow();

    /// <summary>The newest complete backup in the standby's store; null until one is known.</summary>
    public StoredCut? Newest { get; private set; }

    /// <summary>Whether the mirror has looked for the copies of earlier controllers.</summary>
    public bool IsLoaded { get; private set; }

    /// <summary>The backup whose copy was begun last.</summary>
    public CutName? Target { get; private set; }

    /// <summary>Whether that backup belongs to a cluster without any of the primary's topics.</summary>
    public bool IsPrimaryReplaced { get; private set; }

    public long CopiedBytes => Volatile.Read(ref copiedBytes);

    /// <summary>Returns the copied backups, oldest first. A former primary's store also has that cluster's own backups.</summary>
    /// <param name="isRecent">Whether to omit old backups before the newest complete one.</param>
    public static async Task<CutName[]> ListCopiesAsync(BackupStore store, bool isRecent, CancellationToken cancellationToken)
    {
        CutName[] copies = [];
        foreach (Generation generation in Enumerable.Reverse(await store.ListGenerationsAsync(cancellationToken)))
        {
            if (
                (isRecent && Array.Exists(copies, static cut => !cut.IsIncomplete))
                || !await store.IsRemoteAsync(generation, cancellationToken)
            )
            {
                break;
            }

            copies =
            [
                .. await (
                    isRecent
                        ? new RecentCuts(store, generation, cancellationToken).ListAsync(null)
                        : store.ListCutsAsync(generation, 0, cancellationToken)
                ),
                .. copies,
            ];
        }

        return copies;
    }

    /// <summary>Returns the source's newest backup, or null if it has no active owner. Does not wait for a running copy.</summary>
    public async Task<CutName?> FindNewestAsync(Action responded, CancellationToken cancellationToken)
    {
        if (await Source.ListGenerationsAsync(cancellationToken) is not [.., var primary])
        {
            return null;
        }

        responded();
        return await Source.IsRemoteAsync(primary, cancellationToken)
            ? null
            : (await new RecentCuts(Source, primary, cancellationToken).ListAsync(last?.Name)).LastOrDefault();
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
            await (isRoutine ? Task.CompletedTask : TryRepeatErasuresAsync(cancellationToken));
            if (!isRoutine || seen is null)
            {
                await CopyNewestAsync(cancellationToken);
            }
            else if (services.Time.GetElapsedTime(changedAt) < IdleAfter || services.Time.GetElapsedTime(polledAt) >= IdlePollInterval)
            {
                await PollAsync(seen, cancellationToken);
            }

            if (isRoutine && services.Role.Mode == ClusterMode.Standby)
            {
                await MaintainAsync(cancellationToken);
            }

            return last!;
        }
        finally
        {
            copying.Release();
        }
    }

    /// <summary>Deletes, pins or erases while nothing is being copied.</summary>
    /// <param name="change">Takes the primary's metadata.</param>
    public async Task<BackupReport> ChangeAsync(Func<MetadataImage, Task<BackupReport>> change, CancellationToken cancellationToken)
    {
        await copying.EnterAsync(cancellationToken);
        try
        {
            await LoadAsync(cancellationToken);
            await TryRepeatErasuresAsync(cancellationToken); // the newest copy can predate the deletion of the topic
            MetadataImage image = last?.Manifest.Image ?? throw Unfit("the standby has not copied a complete backup yet");
            return await ChangeStoreAsync(() => change(image), cancellationToken);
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
            || Array.FindLast(await ListCopiesAsync(own, isRecent: true, cancellationToken), static cut => !cut.IsIncomplete)
                is not { } name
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

    private async Task MaintainAsync(CancellationToken cancellationToken)
    {
        bool isDue = services.Time.GetElapsedTime(checkedAt) >= CheckInterval;
        if (isDue || last!.Name != collected)
        {
            collected = last!.Name;
            await continuous.Retention.RunAsync(own, collected, isRoutine: true, cancellationToken);
        }

        if (isDue)
        {
            checkedAt = services.Time.GetTimestamp();
            parts = null;
            seen = null; // the next listing finds lost objects
            await RepeatErasuresAsync(cancellationToken);
        }
    }

    /// <summary>A failure must not prevent a promotion or a command.</summary>
    private async Task TryRepeatErasuresAsync(CancellationToken cancellationToken)
    {
        try
        {
            await RepeatErasuresAsync(cancellationToken);
        }
        catch (BackupException)
        {
            await LoadAsync(cancellationToken);
        }
    }

    private async Task RepeatErasuresAsync(CancellationToken cancellationToken)
    {
        HashSet<TopicId> erased = await Erasures.ListAsync(Source, cancellationToken);
        erased.ExceptWith(erased.Count > 0 ? await Erasures.ListAsync(own, cancellationToken) : []);
        if (erased.Count > 0)
        {
            Generation generation = await services.Claims.RequireRightToDeleteAsync(own, cancellationToken);
            await ChangeStoreAsync(
                async () =>
                {
                    await new CutCollector(services, own, cancellationToken).EraseAsync(generation, erased);
                    return new BackupReport();
                },
                cancellationToken
            );
        }
    }

    /// <summary>A change can rewrite the newest manifest, and delete the parts of an unfinished copy.</summary>
    private async Task<BackupReport> ChangeStoreAsync(Func<Task<BackupReport>> change, CancellationToken cancellationToken)
    {
        await services.CheckControllerAsync(cancellationToken);
        services.RequireMode(ClusterMode.Standby);
        last = null;
        parts = null;
        seen = null;
        BackupReport report = await continuous.ChangeAsync(own, change, cancellationToken);
        await LoadAsync(cancellationToken);
        return report;
    }

    /// <summary>Needs one listing, unless another cluster has written to the source.</summary>
    private async Task PollAsync(CutName after, CancellationToken cancellationToken)
    {
        polledAt = services.Time.GetTimestamp();
        CutName[] cuts =
        [
            .. (await Source.ListAsync(CutName.Root, after.Key, cancellationToken))
                .Select(static one => CutName.FromKey(one.Key))
                .OfType<CutName>(),
        ];
        await (
            Array.Exists(cuts, cut => cut.Generation != after.Generation) ? CopyNewestAsync(cancellationToken)
            : cuts.Length > 0 ? CopyLastAsync(cuts, cancellationToken)
            : Task.CompletedTask
        );
    }

    private async Task CopyNewestAsync(CancellationToken cancellationToken)
    {
        (Generation primary, bool isClaimed) = await CheckAsync(cancellationToken);
        CutName[] cuts = await new RecentCuts(Source, primary, cancellationToken).ListAsync(last?.Name);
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

        await CopyLastAsync(cuts, cancellationToken);
    }

    private async Task CopyLastAsync(CutName[] cuts, CancellationToken cancellationToken)
    {
        seen = null;
        foreach (CutName name in (CutName[])[Array.FindLast(cuts, static cut => !cut.IsIncomplete) ?? cuts[^1], cuts[^1]])
        {
            if (name.Follows(last?.Name))
            {
                await CopyAsync(name, cancellationToken);
            }
        }

        seen = cuts[^1];
    }

    private async Task CopyAsync(CutName name, CancellationToken cancellationToken)
    {
        Target = name;
        IsPrimaryReplaced = false;
        byte[] manifest = await Source.GetAsync(name, cancellationToken);
        Interlocked.Add(ref copiedBytes, manifest.Length);
        StoredCut cut = new(Source, name, CutManifest.Read(manifest).OrThrow());
        BackupSteps.ThrowIfFailed(cut.Manifest.Image.Level > services.Metadata.Image.Level ? services.UpgradeRequired() : null);
        if (
            last is { Manifest.Image: { TopicCount: > 0 } before }
            && last.Name.Generation.Owner != name.Generation.Owner
            && cut.Manifest.Image.Role.Cut.Length == 0
            && !before.Topics.Any(topic => cut.Manifest.Image.TryGetTopic(topic.Id, out _))
        )
        {
            IsPrimaryReplaced = true;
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
        await new RecentCuts(own, name.Generation, cancellationToken).NoteAsync(name, last?.Name, services.Level);
        changedAt = last?.Manifest.HasStateOf(cut.Manifest) is true ? changedAt : services.Time.GetTimestamp();
        Adopt(stored, damaged);
    }

    private async Task CopyPartsAsync(StoredCut cut, string[] damaged, CancellationToken cancellationToken)
    {
        ConcurrentDictionary<string, bool> present = parts ??= new(
            (await ListPartsAsync(cancellationToken)).Distinct(StringComparer.Ordinal).Select(static key => KeyValuePair.Create(key, true)),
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
                Interlocked.Add(ref copiedBytes, bytes.Length);
            }
        );
    }

    /// <summary>In a long history, retention and the verification find the lost parts of the last copy.</summary>
    private async Task<IEnumerable<string>> ListPartsAsync(CancellationToken cancellationToken) =>
        last is { Name: { HasLongHistory: true, Generation: var generation } name } copied
            ? (await own.ListAsync(BackupPart.Root, BackupPart.PrefixOf(generation, name.Number + 1), cancellationToken))
                .Select(static one => one.Key)
                .Concat(copied.Manifest.Parts.Select(copied.KeyOf))
            : (await own.ListAsync(BackupPart.Root, cancellationToken)).Select(static one => one.Key);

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
            Interlocked.Add(ref copiedBytes, range.DataBytes);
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
