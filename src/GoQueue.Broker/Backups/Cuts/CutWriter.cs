using System.Collections.Concurrent;
using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Metadata;
using GoQueue.Metadata.Backups;
using GoQueue.Metadata.Topics;

namespace GoQueue.Broker.Backups.Cuts;

/// <summary>Writes one backup while the cluster is in use. Throws <see cref="BackupException"/>.</summary>
/// <remarks>
/// 1. Every leader copies its partition up to its high watermark, the mark.
/// 2. A quorum read returns the metadata, which decides the outcome of every transaction.
/// 3. Every leader copies up to its new high watermark. The partition is cut before the first commit that step 2 had not decided.
/// A transaction's writes precede its decision, and its markers follow the decision. Each cut therefore includes all writes of the decided
/// transactions and no commit of any other.
/// </remarks>
internal sealed class CutWriter(BackupServices services, BackupStore store, BackupProgress progress, CancellationToken cancellationToken)
{
    private const int MaxPasses = 4;

    /// <summary>After a slower pass, step 1 is repeated, so that step 3 has little to copy and few acknowledgements are omitted.</summary>
    private static readonly TimeSpan ShortPass = TimeSpan.FromSeconds(10);

    private readonly ConcurrentDictionary<TopicPartition, PartitionCopy> copies = new();
    private readonly Dictionary<TopicPartition, PartitionCopy> previousCopies = [];
    private readonly ConcurrentDictionary<TopicPartition, bool> skipped = new();
    private readonly ConcurrentDictionary<TopicPartition, bool> damaged = new();
    private PackWriter packs = null!;
    private ClusterRole role = ClusterRole.Initial;
    private bool isPacking;
    private bool skipsFailures;

    /// <summary>Doubles after a timeout: an unresponsive leader delays the backup briefly, but a large snapshot gets enough time.</summary>
    private TimeSpan callTimeout = 4 * PartitionCopier.TargetCallTime;
    private bool hasTimedOut;
    private int attempts;
    private Generation generation;
    private long number;
    private UnixMillis passStarted;

    public static Error Restoring { get; } =
        new(
            ErrorCode.PreconditionFailed,
            "the restore of this cluster is unfinished; if it was interrupted, run `goqueue backup restore` again"
        );

    /// <summary>
    /// Whether a partition that cannot be copied keeps its copy of the previous backup, and a damaged tiered range is left out. Needs format
    /// level 3.
    /// </summary>
    public bool AllowsPartial { get; init; }

    public bool Pins { get; init; }

    /// <summary>The newest backup that the controller knows, or null.</summary>
    public CutName? Known { get; init; }

    /// <summary>Whether the controller has written <see cref="Known"/> in its current term and role, so that nothing is listed first.</summary>
    public bool FollowsKnown { get; init; }

    /// <summary>The partitions whose copies lack a tiered range.</summary>
    public ICollection<TopicPartition> Damaged => damaged.Keys;

    private bool IsDraining => role.IsFrozen && store.IsTieringStore;

    /// <summary>Whether the cluster saves what its promoted standby lacks, in the generation that it has lost.</summary>
    private bool IsLast => role.Mode == ClusterMode.Superseded && store.IsTieringStore;

    /// <param name="findDamage">Returns the partitions whose copies in the previous backup must not be reused.</param>
    public async Task<StoredCut> WriteAsync(Func<StoredCut, Task<IEnumerable<TopicPartition>>> findDamage)
    {
        if (await services.ReadMetadataAsync(cancellationToken) is { Backup.IsRestoring: true } or { Role.Mode: ClusterMode.Restoring })
        {
            throw new BackupException(Restoring);
        }

        (isPacking, role) = (services.Level >= FeatureLevel.BackupPacks, services.Role);
        generation = FollowsKnown ? Known!.Generation : await RequireGenerationAsync();
        StoredCut? previous = await LoadPreviousAsync(findDamage);
        long? finalAt = previous?.Manifest is { Details.IsFinal: true, Image.Role: var frozen } ? frozen.Revision : null;
        if (IsLast && finalAt == role.Revision)
        {
            return previous!;
        }

        Result<CutManifest> cut = await BackupSteps.CatchAsync(() => BackupSteps.RetryAsync(CutAsync, services.Time, cancellationToken));
        skipsFailures = AllowsPartial;
        CutManifest manifest = cut.IsOk || !AllowsPartial ? cut.OrThrow() : await CutAsync();
        packs.Close();
        await packs.UploadAsync(cancellationToken);
        if (!manifest.Parts.All(await store.ListPartsAsync(generation, manifest, number, cancellationToken)))
        {
            throw new BackupException(
                ErrorCode.PreconditionFailed,
                $"{store.Url} lacks objects that the nodes have uploaded; a directory must be shared by all nodes"
            );
        }

        MetadataImage stored = CutMetadata.WithSchemasOf(manifest.Image, await services.ReadMetadataAsync(cancellationToken));
        bool isIncomplete = manifest.Outdated.Length > 0 || !damaged.IsEmpty;
        bool isFinal = IsDraining && stored.Role == role && !isIncomplete;
        CutDetails? details =
            stored.Level < FeatureLevel.Standby
                ? null
                : new(UnixMillis.From(services.Time), services.Interval, isFinal)
                {
                    Options = stored.Level < FeatureLevel.SharedOptions ? [] : services.SharedOptions,
                };
        ReadOnlyMemory<byte> bytes = (manifest with { Image = stored, Details = details }).Encode();
        CutName name = new(generation, number, passStarted, manifest.Image.Version, Crc32C.Compute(bytes.Span))
        {
            // One backup of each freeze is pinned. Writes between two frozen roles need a third role.
            IsPinned = Pins || (isFinal ? finalAt is null || finalAt < role.Revision - 1 : IsLast && previous?.Manifest.Image.Role != role),
            IsIncomplete = isIncomplete,
        };
        if (await RequireGenerationAsync() != generation)
        {
            throw new BackupException(ErrorCode.MetadataUnavailable, $"the cluster has claimed {store.Url} again; retry");
        }

        await store.PutAsync(name.Key, bytes, cancellationToken);
        await new RecentCuts(store, generation, cancellationToken).NoteAsync(name, previous?.Name, services.Level);
        return await StoredCut.OpenAsync(store, name, cancellationToken);
    }

    private async Task<Generation> RequireGenerationAsync() =>
        IsLast
            ? (await services.Claims.FindSupersededAsync(store, cancellationToken)) ?? throw new BackupException(role.Rejection!.Value)
            : await services.Claims.RequireAsync(store, cancellationToken);

    private async Task<StoredCut?> LoadPreviousAsync(Func<StoredCut, Task<IEnumerable<TopicPartition>>> findDamage)
    {
        CutName? name = FollowsKnown
            ? Known
            : (await new RecentCuts(store, generation, cancellationToken).ListAsync(Known)).LastOrDefault();
        number = (name?.Number ?? 0) + 1;
        packs = new PackWriter(store, generation, number, services.Environment.NewId);
        if (name is null)
        {
            return null;
        }

        // A corrupt backup must not prevent the next one, which then reuses nothing.
        Result<StoredCut> opened = await BackupSteps.CatchAsync(() => StoredCut.OpenAsync(store, name, cancellationToken));
        if (opened.Error.Code == ErrorCode.CorruptLog)
        {
            return null;
        }

        StoredCut previous = opened.OrThrow();
        foreach (PartitionCopy copy in previous.Manifest.Partitions.ExceptBy(await findDamage(previous), static copy => copy.Partition))
        {
            previousCopies[copy.Partition] = copy;
            copies[copy.Partition] = copy with { RangesEnd = Offset.Zero };
        }

        foreach ((BackupPart part, PackSlot slot) in previous.Manifest.Packed)
        {
            packs.Slots[part] = slot;
        }

        return previous;
    }

    private async Task<CutManifest> CutAsync()
    {
        (callTimeout, hasTimedOut) = (hasTimedOut ? 2 * callTimeout : callTimeout, false);
        attempts++;
        MetadataImage image;
        int passes = 0;
        long started;
        do
        {
            (started, passStarted) = (services.Time.GetTimestamp(), UnixMillis.From(services.Time));
            image = await MarkAllAsync();
        } while (services.Time.GetElapsedTime(started) > ShortPass && ++passes < MaxPasses);

        TopicPartition[] partitions = PartitionsOf(image);
        await CopyAsync(partitions, async partition =>
        {
            Result<CopyCall> response = await BackupSteps.CatchAsync(() => CallAsync(CopyStep.Finish, partition));
            if (!response.IsOk && attempts > 1 && IsDeleted(partition))
            {
                // Another attempt would meet the next deletion. The copy up to the mark has every message from before the backup.
                copies[partition] = copies[partition] with { CutEnd = copies[partition].End };
                return;
            }

            CopyCall finished = response.OrThrow();
            Offset end = finished
                .Commits.Where(commit => !CutMetadata.HasDecided(image, commit.Marker) && !services.IgnoresCut)
                .Select(static commit => commit.Offset)
                .FirstOrDefault(finished.Copy.End);
            copies[partition] = finished.Copy with { CutEnd = end };
        });
        return new CutManifest(image, Array.ConvertAll(partitions, CopyOf))
        {
            Packed = packs.Slots,
            Outdated = Array.FindAll(partitions, skipped.ContainsKey),
        };

        PartitionCopy CopyOf(TopicPartition partition) =>
            skipped.ContainsKey(partition)
                ? previousCopies.GetValueOrDefault(partition) ?? PartitionCopy.Empty(partition)
                : copies[partition];
    }

    /// <summary>Runs a step for the partitions that are not skipped, and uploads the packs that fill up.</summary>
    private Task CopyAsync(TopicPartition[] partitions, Func<TopicPartition, Task> step) =>
        BackupSteps.ForEachAsync(partitions.Where(partition => !skipped.ContainsKey(partition)), services.Concurrency, async partition =>
        {
            try
            {
                await step(partition);
            }
            catch (BackupException) when (skipsFailures)
            {
                skipped[partition] = true;
            }

            await packs.UploadAsync(cancellationToken);
        });

    /// <summary>Returns an image that was read after the marks of all its partitions.</summary>
    private async Task<MetadataImage> MarkAllAsync()
    {
        HashSet<TopicPartition> marked = [];
        skipped.Clear();
        for (int round = 0; round <= 2 * MaxPasses; round++)
        {
            MetadataImage image = await services.ReadMetadataAsync(cancellationToken);
            TopicPartition[] added = Array.FindAll(PartitionsOf(image), marked.Add);
            if (added.Length == 0)
            {
                return image;
            }

            // Failing before the first upload keeps a long outage from filling the store with unused parts.
            foreach (TopicPartition offline in added.Where(id => image.TryGetPartition(id, out PartitionImage? one) && one.Leader is null))
            {
                if (!AllowsPartial)
                {
                    throw Failure(offline, new Error(ErrorCode.OffsetNotAvailable, "it has no leader"));
                }

                skipped[offline] = true;
            }

            progress.Start(marked.Count, marked.Count - added.Length);
            ConcurrentBag<TopicPartition> deleted = [];
            await CopyAsync(added, async partition =>
            {
                try
                {
                    await MarkAsync(partition);
                }
                catch (BackupException) when (IsDeleted(partition))
                {
                    deleted.Add(partition);
                }
            });
            marked.ExceptWith(deleted); // the topic can be restored before the next round
        }

        throw new BackupException(ErrorCode.OffsetNotAvailable, "partitions are being added faster than the backup copies them");
    }

    private async Task MarkAsync(TopicPartition partition)
    {
        CopyCall response = await CallAsync(IsDraining ? CopyStep.Drain : CopyStep.Begin, partition);
        while (!response.Copy.HasReachedMark)
        {
            response = await CallAsync(CopyStep.Continue, partition);
        }

        progress.Advance();
    }

    private async Task<CopyCall> CallAsync(CopyStep step, TopicPartition partition)
    {
        PartitionCopy copy = copies.GetOrAdd(partition, PartitionCopy.Empty);
        if (copy.Lineage == Guid.Empty && isPacking && services.Level >= FeatureLevel.Standby)
        {
            copy = copy with { Lineage = services.Environment.NewId() };
        }

        CopyCall call = new(step, store.IsTieringStore ? string.Empty : store.Url, generation, number, copy)
        {
            SmallParts = isPacking ? [] : null,
            SkipsDamage = AllowsPartial,
        };
        PartitionOperation operation = new(OperationKind.CopyPartition, call.Encode()) { Timeout = callTimeout };
        long started = services.Time.GetTimestamp();
        using OperationReply reply = await services.Routes.OperateAsync(partition, operation, cancellationToken);
        if (reply.Error.Code != ErrorCode.None && services.Time.GetElapsedTime(started) > callTimeout / 2)
        {
            hasTimedOut = true;
        }

        CopyCall response =
            reply.Error.Code == ErrorCode.None ? CopyCall.Read(reply.Body.Span).OrThrow() : throw Failure(partition, reply.Error);
        Array.ForEach(response.SmallParts ?? [], part => packs.Add(part));
        copies[partition] = response.Copy;
        if (response.HasSkipped)
        {
            damaged[partition] = true;
        }

        return response;
    }

    private bool IsDeleted(TopicPartition partition) => services.Metadata.Image.IsDeleted(partition.Topic);

    private BackupException Failure(TopicPartition partition, Error error) =>
        new(
            error.Code is ErrorCode.UnknownTopic or ErrorCode.UnknownPartition ? ErrorCode.OffsetNotAvailable : error.Code,
            $"cannot back up partition {partition.Partition} of "
                + $"{(services.Metadata.Image.TryGetTopic(partition.Topic, out TopicImage? topic) ? $"topic {topic.Name}" : "a deleted topic")}: {error.Detail}"
        );

    private TopicPartition[] PartitionsOf(MetadataImage image) =>
        [
            .. from topic in image.Topics
            where !store.IsTieringStore || IsDraining || services.Covers(topic)
            from partition in topic.Partitions
            select new TopicPartition(topic.Id, partition.Index),
        ];
}
