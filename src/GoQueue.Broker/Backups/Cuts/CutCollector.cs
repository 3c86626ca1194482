using System.Globalization;
using GoQueue.Broker.Tiering;
using GoQueue.Core;
using GoQueue.Core.ObjectStores;
using GoQueue.Core.Peers;
using GoQueue.Core.Tiering;
using GoQueue.Metadata;
using GoQueue.Metadata.Topics;

namespace GoQueue.Broker.Backups.Cuts;

/// <summary>
/// Deletes backups, and then the objects that no remaining backup uses. Only retention may run during a backup to the location. An
/// unreadable manifest stops the deletion of objects, because its needs are unknown. Throws <see cref="BackupException"/>.
/// </summary>
internal sealed class CutCollector(BackupServices services, BackupStore store, CancellationToken cancellationToken)
{
    /// <summary>Whether a deletion or an erasure only reports what it would remove.</summary>
    public bool IsDryRun { get; init; }

    /// <summary>Whether the store belongs to a standby, which has no partition leaders that would delete ranges.</summary>
    public bool IsMirror { get; init; }

    /// <summary>The metadata that decides which topics exist; null for that of this cluster.</summary>
    public MetadataImage? Image { get; init; }

    /// <summary>Called before retention deletes objects. A listing can take long.</summary>
    public Func<bool> MayCollect { get; init; } = static () => true;

    /// <summary>Whether retention has found that the store lacks a part of a listed backup.</summary>
    public bool HasFoundLoss { get; private set; }

    private bool OwnsEarlier => IsMirror || StoreClaims.OwnsEarlierGenerations(services.Metadata.Image);

    /// <param name="cuts">Oldest first.</param>
    public CutName[] FindExpired(CutName[] cuts) =>
        DeletionPolicy.ExpiredBackups(cuts, services.Environment.Backup!.Retention, services.Options.Tiering.DeleteDelay, OwnsEarlier);

    /// <summary>
    /// Applies retention up to a backup, unless too few have expired to justify listing all parts. Later backups may be written
    /// meanwhile. Returns the kept and the deleted backups, or null if another controller or cluster has taken over.
    /// </summary>
    public async Task<(CutName[] Kept, CutName[] Deleted)?> CollectAsync(CutName newest)
    {
        CutName[] cuts = await store.ListCutsAsync(cancellationToken);
        if (!cuts.Contains(newest) || cuts[^1].Generation != newest.Generation || !MayCollect())
        {
            return null;
        }

        cuts = cuts[..(Array.IndexOf(cuts, newest) + 1)];
        CutName[] expired = FindExpired(cuts);
        if (expired.Length * 10 < cuts.Count(cut => cut.Generation == newest.Generation))
        {
            return (cuts, []);
        }

        await store.DeleteAsync(expired.Select(static cut => cut.Key), cancellationToken);
        BackupNeeds needs = await SweepAsync(newest.Generation, newest.Number, OwnsEarlier);
        if (IsMirror)
        {
            await DeleteExpiredRangesAsync(newest, needs);
        }

        return ([.. cuts.Except(expired)], expired);
    }

    /// <summary>
    /// Like <see cref="CollectAsync"/>, but lists and deletes only the backups after a number and their parts. No earlier backup can
    /// use those parts.
    /// </summary>
    /// <param name="known">The backups that the controller knows, oldest first. They only affect which backups are thinned out.</param>
    public async Task<(CutName[] Kept, CutName[] Deleted)?> CollectRecentAsync(CutName[] known, long after)
    {
        Generation own = known[^1].Generation;
        CutName newest = known[^1];
        CutName[] recent = await store.ListCutsAsync(own, after + 1, cancellationToken);
        if (recent.LastOrDefault() != newest)
        {
            return null;
        }

        CutName[] cuts = [.. known.Where(cut => cut.Generation != own || cut.Number <= after), .. recent];
        CutName[] expired = [.. FindExpired(cuts).Intersect(recent)];
        await store.DeleteAsync(expired.Select(static cut => cut.Key), cancellationToken);
        List<StoredObject> parts = await store.ListAsync(BackupPart.PrefixOf(own), BackupPart.PrefixOf(own, after + 1), cancellationToken);
        if (parts.Count > 0)
        {
            (HashSet<string> used, _) = await ReadUsesAsync(await store.ListCutsAsync(own, after + 1, cancellationToken));
            await DeletePartsAsync(parts, used, own, newest.Number, ownsEarlier: false);
        }

        return ([.. cuts.Except(expired)], expired);
    }

    /// <summary>Deletes one backup, or the unpinned backups of a generation such as 0-*.</summary>
    public async Task<BackupReport> DeleteAsync(string id)
    {
        Generation own = await services.Claims.RequireRightToDeleteAsync(store, cancellationToken);
        CutName[] cuts = await store.ListCutsAsync(cancellationToken);
        CutName[] chosen = Array.FindAll(cuts, cut => cut.Id == id || FormattableString.Invariant($"{cut.Generation.Number}-*") == id);
        if (chosen.Length == 0)
        {
            throw new BackupException(ErrorCode.InvalidArgument, $"{store.Url} has no backup {id}; see `goqueue backup list`");
        }

        string[] spared = [.. chosen.Where(cut => cut.IsPinned && cut.Id != id).Select(static cut => cut.Id)];
        chosen = Array.FindAll(chosen, cut => !spared.Contains(cut.Id, StringComparer.Ordinal));
        string[] warnings = spared is []
            ? []
            : [$"these backups are pinned, and are deleted only by their ids: {string.Join(", ", spared)}"];
        if (chosen.Length == 0)
        {
            throw new BackupException(ErrorCode.PreconditionFailed, warnings[0]);
        }

        if (store.IsTieringStore && Array.Exists(chosen, cut => cut == cuts[^1] || cut == Array.FindLast(cuts, IsComplete)))
        {
            throw new BackupException(
                ErrorCode.PreconditionFailed,
                "the newest continuous backup cannot be deleted; first run `goqueue backup create`"
            );
        }

        BackupReport report = new()
        {
            IsFinished = true,
            Url = store.Url,
            Backup = id,
            Warnings = warnings,
        };
        if (IsDryRun)
        {
            IEnumerable<string> ids = chosen.Select(static cut => cut.Id).Distinct(StringComparer.Ordinal);
            return report with { Warnings = [$"these backups would be deleted: {string.Join(", ", ids)}", .. warnings] };
        }

        await store.DeleteAsync(chosen.Select(static cut => cut.Key), cancellationToken);
        BackupNeeds needs = await SweepAsync(own, store.IsTieringStore ? cuts[^1].Number : CutName.MaxNumber, ownsEarlier: true);
        if (!store.IsTieringStore)
        {
            // The partition leaders delete the ranges of the tiering store, which they also read.
            await DeleteRangesAsync(RangeName.Root, (partition, range) =>
                RangeDeletionPolicy.MayDeleteRange(partition, range, range.Generation, needs)
            );
        }

        return report;

        static bool IsComplete(CutName cut) => !cut.IsIncomplete;
    }

    /// <summary>Removes the messages of the permanently deleted topics with this name. The backups keep their settings.</summary>
    public async Task<BackupReport> EraseAsync(string name)
    {
        Generation own = await services.Claims.RequireRightToDeleteAsync(store, cancellationToken);
        MetadataImage image = Image ?? await services.ReadMetadataAsync(cancellationToken);
        HashSet<TopicId> gone = Image is null ? [] : await Erasures.ListAsync(store, cancellationToken); // the image can be older
        HashSet<TopicId> erased = [];
        List<string> warnings = [];
        bool hasDeadLetters = false;
        string? renamed = null;
        foreach (CutName cut in await store.ListCutsAsync(cancellationToken))
        {
            CutManifest manifest = await store.ReadAsync(cut, cancellationToken);
            hasDeadLetters |= manifest.Image.TryGetTopic(DeadLetterTopic.Of(name), out _);
            if (manifest.Image.TryGetTopic(name, out TopicImage? topic) && (gone.Contains(topic.Id) || !Exists(image, topic.Id)))
            {
                erased.Add(topic.Id);
            }
            else if (topic is not null)
            {
                renamed = image
                    .Topics.Concat(image.DeletedTopics.All.Select(static one => one.Topic))
                    .FirstOrDefault(one => one.Id == topic.Id)
                    ?.Name;
            }
        }

        bool exists =
            (image.TryGetTopic(name, out TopicImage? live) && !gone.Contains(live.Id))
            || image.DeletedTopics.Named(name).Any(one => !gone.Contains(one.Topic.Id));
        if (erased.Count == 0)
        {
            throw exists
                ? new BackupException(
                    ErrorCode.PreconditionFailed,
                    $"topic {name} still exists or can be undeleted; first delete it permanently with `goqueue topic delete {name} --now`"
                )
            : renamed is not null
                ? new BackupException(
                    ErrorCode.PreconditionFailed,
                    $"topic {name} still exists as {renamed}; first delete it permanently with `goqueue topic delete {renamed} --now`"
                )
            : new BackupException(ErrorCode.InvalidArgument, $"no backup in {store.Url} has a topic {name}");
        }

        if (!IsDryRun)
        {
            await EraseAsync(own, erased);
        }

        if (exists)
        {
            warnings.Add($"a newer topic {name} exists or can be undeleted, and stays in the backups");
        }

        if (hasDeadLetters)
        {
            warnings.Add($"the backups also have the dead-letter topic {DeadLetterTopic.Of(name)}; erase it separately");
        }

        return new BackupReport
        {
            IsFinished = true,
            Url = store.Url,
            Topics = erased.Count,
            Warnings = warnings,
        };
    }

    /// <summary>Removes the messages of topics that are known to be permanently deleted.</summary>
    public async Task EraseAsync(Generation own, HashSet<TopicId> erased)
    {
        // An undeleted topic keeps its id, so other backups can have it under another name.
        foreach (CutName cut in await store.ListCutsAsync(cancellationToken))
        {
            await RewriteAsync(cut, await store.ReadAsync(cut, cancellationToken), erased);
        }

        await SweepAsync(own, CutName.MaxNumber, ownsEarlier: true);
        await ClearPacksAsync();
        foreach (TopicId topic in erased)
        {
            await DeleteRangesAsync(RangeName.PrefixOf(topic), static (_, _) => true);
            if (store.IsTieringStore && services.Level >= FeatureLevel.StoreRecords)
            {
                await Erasures.RecordAsync(store, topic, cancellationToken);
            }
        }
    }

    /// <summary>Spares the ranges that the primary retains, which a backup that is still being copied may need.</summary>
    private async Task DeleteExpiredRangesAsync(CutName newest, BackupNeeds needs)
    {
        CutManifest manifest = await store.ReadAsync(newest, cancellationToken);
        Dictionary<TopicPartition, Offset> starts = manifest.Partitions.ToDictionary(
            static copy => copy.Partition,
            static copy => copy.Head.LogStart
        );
        await DeleteRangesAsync(RangeName.Root, (partition, range) =>
            MayCollect()
            && (range.End <= starts.GetValueOrDefault(partition, Offset.Zero) || manifest.Image.IsRemoved(partition.Topic))
            && RangeDeletionPolicy.MayDeleteRange(partition, range, newest.Generation.Number, needs)
        );
    }

    private static bool Exists(MetadataImage image, TopicId topic) =>
        image.TryGetTopic(topic, out _) || image.DeletedTopics.Contains(topic);

    private async Task RewriteAsync(CutName cut, CutManifest manifest, HashSet<TopicId> erased)
    {
        PartitionCopy[] kept = Array.FindAll(manifest.Partitions, copy => !erased.Contains(copy.Partition.Topic));
        if (kept.Length == manifest.Partitions.Length)
        {
            return;
        }

        TopicPartition[] outdated = Array.FindAll(manifest.Outdated, partition => !erased.Contains(partition.Topic));
        ReadOnlyMemory<byte> bytes = (manifest with { Partitions = kept, Outdated = outdated }).Encode();
        bool lacksRanges = cut.IsIncomplete && manifest.Outdated.Length == 0;
        CutName rewritten = cut with { Checksum = Crc32C.Compute(bytes.Span), IsIncomplete = outdated.Length > 0 || lacksRanges };
        await store.PutAsync(rewritten.Key, bytes, cancellationToken);
        await store.ReadAsync(rewritten, cancellationToken);
        await store.DeleteAsync(rewritten == cut ? [] : [cut.Key], cancellationToken);
    }

    /// <summary>Deletes the unused parts, and returns the ranges that the remaining backups need.</summary>
    private async Task<BackupNeeds> SweepAsync(Generation own, long firstUnfinished, bool ownsEarlier)
    {
        (HashSet<string> used, BackupNeeds needs) = await ReadUsesAsync(await store.ListCutsAsync(cancellationToken));
        List<StoredObject> parts = await store.ListAsync(BackupPart.Root, cancellationToken);
        HasFoundLoss = !used.IsSubsetOf(parts.Select(static stored => stored.Key));
        await DeletePartsAsync(parts, used, own, firstUnfinished, ownsEarlier);
        return needs;
    }

    private async Task<(HashSet<string> Parts, BackupNeeds Ranges)> ReadUsesAsync(CutName[] cuts)
    {
        HashSet<string> used = new(StringComparer.Ordinal);
        BackupNeeds needs = BackupNeeds.None;
        await BackupSteps.ForEachAsync(cuts, services.Concurrency, async cut =>
        {
            StoredCut stored = await StoredCut.OpenAsync(store, cut, cancellationToken);
            lock (used)
            {
                used.UnionWith(stored.Manifest.Parts.Select(stored.KeyOf));
                needs = store.IsTieringStore && !IsMirror ? needs : needs.With(cut.Key, stored.Manifest.TieredOffsets());
            }
        });
        return (used, needs);
    }

    private Task DeletePartsAsync(List<StoredObject> parts, HashSet<string> used, Generation own, long firstUnfinished, bool ownsEarlier) =>
        store.DeleteAsync(
            parts
                .Select(static stored => stored.Key)
                .Where(key => DeletionPolicy.MayDeletePart(key, used, own, firstUnfinished, ownsEarlier) && MayCollect()),
            cancellationToken
        );

    /// <summary>Overwrites the bytes of each pack that no backup uses with zeros. The other parts keep their positions.</summary>
    private async Task ClearPacksAsync()
    {
        Dictionary<string, HashSet<(int Position, int Size)>> used = new(StringComparer.Ordinal);
        foreach (CutName cut in await store.ListCutsAsync(cancellationToken))
        {
            foreach ((BackupPart part, PackSlot slot) in (await store.ReadAsync(cut, cancellationToken)).Packed)
            {
                string key = PackSlot.KeyOf(cut.Generation, part.Cut, slot.Pack);
                used.TryAdd(key, []);
                used[key].Add((slot.Position, part.Size));
            }
        }

        await BackupSteps.ForEachAsync(used.Keys.Order(StringComparer.Ordinal), services.Concurrency, async key =>
        {
            // Two equal reads show that the bytes which are written back are the stored ones.
            (byte[]? pack, _) = await store.InspectAsync(key, PackSlot.MaxBytes, static _ => true, cancellationToken);
            byte[] cleared = new byte[pack?.Length ?? 0];
            foreach ((int position, int size) in used[key].Where(slot => slot.Position < cleared.Length))
            {
                pack.AsSpan(position, Math.Min(size, cleared.Length - position)).CopyTo(cleared.AsSpan(position));
            }

            if (!cleared.AsSpan().SequenceEqual(pack))
            {
                await store.GetAsync(key, PackSlot.MaxBytes, again => again.AsSpan().SequenceEqual(pack), cancellationToken);
                await store.PutAsync(key, cleared, cancellationToken);
            }
        });
    }

    private async Task DeleteRangesAsync(string prefix, Func<TopicPartition, RangeName, bool> isUnused) =>
        await store.DeleteAsync(
            (await store.ListAsync(prefix, cancellationToken))
                .Select(static stored => stored.Key)
                .Where(key =>
                    key.Split('/') is [_, string topic, string partition, _]
                    && TopicId.TryParse(topic, out TopicId id)
                    && int.TryParse(partition, CultureInfo.InvariantCulture, out int index)
                    && RangeName.FromKey(key) is { } range
                    && isUnused(new TopicPartition(id, new PartitionIndex(index)), range)
                ),
            cancellationToken
        );
}
