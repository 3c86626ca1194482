using System.Collections.Concurrent;
using GoQueue.Broker.Controller;
using GoQueue.Broker.Tiering;
using GoQueue.Core;
using GoQueue.Metadata;
using GoQueue.Metadata.Backups;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Recovery;
using GoQueue.Metadata.Topics;
using GoQueue.Metadata.Transactions;

namespace GoQueue.Broker.Backups.Cuts;

/// <summary>
/// Restores a backup into a cluster without topics. It builds all replicas first, and then imports the metadata with the topics last.
/// Every step is idempotent, and the metadata records the chosen cut, so another run resumes. Throws <see cref="BackupException"/>.
/// </summary>
internal sealed class ClusterRestore(
    BackupServices services,
    BackupStore source,
    BackupProgress progress,
    CancellationToken cancellationToken
)
{
    private const int FooterCacheBytes = 8 << 20;

    /// <summary>For requests that transfer little data.</summary>
    private const int ConcurrentRequests = 32;

    private MetadataImage Image => services.Metadata.Image;

    /// <param name="backup">Empty selects the backup of an earlier run, or else the newest.</param>
    public async Task<BackupReport> RunAsync(string backup, bool isDryRun)
    {
        await services.ReadMetadataAsync(cancellationToken);
        CutName cut = await ChooseAsync(backup);
        CutManifest manifest = await source.ReadAsync(cut, cancellationToken);
        BackupReport report = BackupReport.Of(source, cut, manifest);
        if (IsComplete(cut))
        {
            return report with
            {
                Warnings = [.. report.Warnings, $"backup {cut.Id} has already been restored into this cluster; nothing was changed"],
            };
        }

        PlannedTopic[] topics = await BackupSteps.RetryAsync(() => Task.FromResult(Plan(cut, manifest)), services.Time, cancellationToken);
        string[] missing = await CheckObjectsAsync(cut, manifest);
        if (!isDryRun)
        {
            await BackupSteps.RetryAsync(() => RestoreAsync(cut, manifest), services.Time, cancellationToken);
        }

        string[] takeover =
            source.IsTieringStore && isDryRun
                ? [$"the restore will take over {source.Url}; if the original cluster still runs, its uploads and backups will stop"]
                : [];
        return report with
        {
            PartitionsDone = isDryRun ? 0 : report.Partitions,
            Warnings =
            [
                .. report.Warnings,
                .. takeover,
                .. BackupReport.Shorten(missing),
                .. BackupReport.Shorten([.. topics.SelectMany(static topic => topic.Plan.Warnings)]),
            ],
        };
    }

    private bool IsComplete(CutName cut) => Image.Backup is { IsRestoring: false } state && state.RestoredCut == cut.Key;

    private async Task<CutName> ChooseAsync(string backup)
    {
        CutName[] cuts = Array.FindAll(await source.ListCutsAsync(cancellationToken), cut => backup.Length == 0 || cut.Id == backup);
        return Array.Find(cuts, cut => cut.Key == Image.Backup?.RestoredCut)
            ?? cuts.LastOrDefault()
            ?? throw new BackupException(
                ErrorCode.InvalidArgument,
                $"{source.Url} has no {(backup.Length == 0 ? "complete backup" : $"backup {backup}; see `goqueue backup list`")}"
            );
    }

    /// <summary>Places the topics that are not restored yet. Dead-letter topics come first, so that no group creates them again.</summary>
    private PlannedTopic[] Plan(CutName cut, CutManifest manifest)
    {
        MetadataImage image = Image;
        if (image.Backup?.RestoredCut != cut.Key && (image.TopicCount > 0 || manifest.Image.Topics.Any(topic => image.IsDeleted(topic.Id))))
        {
            throw new BackupException(
                ErrorCode.PreconditionFailed,
                "a restore needs a new cluster, but this cluster has topics or has deleted topics of the backup"
            );
        }

        CheckGroups(manifest);
        BackupSteps.ThrowIfFailed(CutMetadata.CheckSchemas(manifest.Image, image));
        HashSet<TopicId> empty = [.. manifest.EmptyTopics.Select(static topic => topic.Id)];
        List<PlannedTopic> topics = [];
        foreach (TopicImage topic in manifest.Image.Topics.OrderByDescending(static topic => DeadLetterTopic.IsDeadLetterTopic(topic.Name)))
        {
            // An empty topic starts at offset 0 again, so it needs a new id.
            SavedTopic saved = new(topic, topic.Name, manifest.Image.NextProducerId) { IsEmpty = empty.Contains(topic.Id) };
            TopicId id = saved.IsEmpty ? saved.IdIn(image, cut.Key) : topic.Id;
            if (!image.TryGetTopic(id, out _) && !image.IsDeleted(id))
            {
                topics.Add(
                    image.TryGetTopic(topic.Name, out _)
                        ? throw Conflict($"topic {topic.Name}")
                        : new PlannedTopic(saved, services.Restores.Place(saved, id, image).OrThrow())
                );
            }
        }

        return [.. topics];
    }

    private void CheckGroups(CutManifest manifest)
    {
        if (
            manifest.Image.Groups.FirstOrDefault(saved => Image.TryGetGroup(saved.Name, out GroupImage? group) && group.Id != saved.Id) is
            { } taken
        )
        {
            throw Conflict($"group {taken.Name}");
        }
    }

    private static BackupException Conflict(string resource) =>
        new(
            ErrorCode.PreconditionFailed,
            $"{resource} already exists in this cluster; stop its clients, delete it, and run the restore again"
        );

    /// <summary>Fails if a part is missing. Returns a warning for each partition whose newest range is missing.</summary>
    private async Task<string[]> CheckObjectsAsync(CutName cut, CutManifest manifest)
    {
        if (!source.IsTieringStore && HasTieredTopics(manifest))
        {
            await services.Claims.CheckAvailableAsync(TieringStore(), cancellationToken);
        }

        Func<BackupPart, bool> exists = await source.ListPartsAsync(cut.Generation, null, cancellationToken);
        if (manifest.Parts.Where(part => !exists(part)).Select(part => part.KeyIn(cut.Generation)).FirstOrDefault() is { } lost)
        {
            throw source.Missing(lost);
        }

        ConcurrentQueue<string> warnings = new();
        await BackupSteps.ForEachAsync(
            manifest.Partitions.Select(static copy => copy.LastRange?.KeyOf(copy.Partition)).OfType<string>(),
            ConcurrentRequests,
            async key =>
            {
                if (await source.ListAsync(key, cancellationToken) is [])
                {
                    warnings.Enqueue(
                        source.IsTieringStore ? $"object {key} is missing, so reads of its messages will fail" : throw source.Missing(key)
                    );
                }
            }
        );
        return [.. warnings.Order(StringComparer.Ordinal)];
    }

    private static bool HasTieredTopics(CutManifest manifest) => manifest.Image.Topics.Any(static topic => topic.Settings.Tiered);

    private BackupStore TieringStore() =>
        services.Locations.Resolve(string.Empty) is { IsOk: true } store
            ? store.Value
            : throw new BackupException(ErrorCode.PreconditionFailed, "the backup has tiered topics; set tiering.url on every node");

    /// <summary>Returns false if an earlier attempt has completed the restore.</summary>
    private async Task<bool> RestoreAsync(CutName cut, CutManifest manifest)
    {
        await services.ReadMetadataAsync(cancellationToken);
        if (IsComplete(cut))
        {
            return false;
        }

        PlannedTopic[] topics = Plan(cut, manifest);
        BackupState state = new(services.Environment.NewId()) { RestoredCut = cut.Key, IsRestoring = true };
        await ImportAsync([CutMetadata.ProgressEntry(manifest.Image, state)]);
        BackupStore? own = source.IsTieringStore || HasTieredTopics(manifest) ? TieringStore() : null;
        if (own is not null)
        {
            int used = manifest.Partitions.Select(static copy => copy.LastRange?.Generation ?? 0).Append(cut.Generation.Number).Max();
            await services.Claims.TakeOverAsync(own, used, cancellationToken);
        }

        await BuildReplicasAsync(cut, manifest, topics.ToDictionary(static topic => topic.Plan.Id));
        if (own is not null)
        {
            await services.Claims.RequireAsync(own, cancellationToken); // a concurrent restore may have won
        }

        if (topics.Length == manifest.Image.TopicCount)
        {
            HashSet<TopicId> copied = [.. manifest.Partitions.Select(static copy => copy.Partition.Topic)];
            await ImportAsync(CutMetadata.Entries(manifest.Image, copied.Contains, UnixMillis.From(services.Time)));
        }

        CheckGroups(manifest);
        await BackupSteps.ForEachAsync(topics.Where(static topic => !topic.Saved.IsEmpty), ConcurrentRequests, async topic =>
            (await services.Restores.InstallAsync(topic.Plan.Id, topic.Plan.Partitions, cancellationToken)).OrThrow()
        );
        await ImportAsync([
            .. topics.Select(static topic =>
                topic.Saved.ToEntry(topic.Plan.Id, topic.Plan.Partitions, new LeaderEpoch(topic.Epoch.Value + 1))
            ),
            .. manifest.Image.DeletedTopics.All.Select(static deleted => BackupEntries.OfCancelled(deleted.Topic.Id)), // frees their ranges
            CutMetadata.ProgressEntry(manifest.Image, state with { IsRestoring = false }),
        ]);
        await services.Restores.FinishAsync(default, cancellationToken);
        return true;
    }

    private Task BuildReplicasAsync(CutName cut, CutManifest manifest, Dictionary<TopicId, PlannedTopic> topics)
    {
        PartitionCopy[] copies = Array.FindAll(manifest.Partitions, copy => topics.ContainsKey(copy.Partition.Topic));
        ILookup<TopicPartition, TransactionId> commits = CutMetadata.UnfinishedCommits(manifest.Image);
        RangeCache footers = new(
            new RangeStore(source.Objects),
            FooterCacheBytes,
            services.Environment.Memory,
            services.Time,
            cancellationToken
        );
        progress.Start(manifest.Partitions.Length, manifest.Partitions.Length - copies.Length);

        // A node builds one replica of each stripe at a time.
        return BackupSteps.ForEachAsync(
            copies.GroupBy(static copy => RestoreStaging.StripeOf(copy.Partition)),
            services.Concurrency,
            async stripe =>
            {
                foreach (PartitionCopy copy in stripe)
                {
                    CheckController();
                    for (Offset next = copy.Head.LogStart; !source.IsTieringStore && next < copy.LastRange?.End; )
                    {
                        next = await new RangeCopier(source, TieringStore(), footers, services.Time).CopyAsync(
                            copy,
                            next,
                            cancellationToken
                        );
                    }

                    PlannedTopic topic = topics[copy.Partition.Topic];
                    NodeList nodes = topic.Plan.Partitions[copy.Partition.Partition.Value].InSync;
                    ImportOptions options = new(
                        topic.Plan.SegmentBytes,
                        KeepsSchedules: true,
                        new Dictionary<string, GroupId>(StringComparer.Ordinal)
                    )
                    {
                        Cut = new CutImport(cut.Checksum, copy.Mark, topic.Epoch, Image.Backup!.HadProducers, [.. commits[copy.Partition]]),
                    };
                    await new PartitionDownload(
                        copy,
                        part => source.ReadAsync(cut.Generation, part, cancellationToken),
                        call => services.Restores.Nodes.CallAsync(nodes, call, cancellationToken)
                    ).RunAsync(options);
                    progress.Advance();
                }
            }
        );
    }

    /// <summary>Proposes the entries in as few commands as possible, so that the topics normally appear atomically.</summary>
    private async Task ImportAsync(IEnumerable<MetadataImage> entries)
    {
        Queue<ReadOnlyMemory<byte>> waiting = new(entries.Select(BackupEntries.Encode));
        while (waiting.Count > 0)
        {
            List<ReadOnlyMemory<byte>> batch = [waiting.Dequeue()];
            int bytes = batch[0].Length;
            while (
                batch.Count < ImportCommand.MaxEntries
                && waiting.TryPeek(out ReadOnlyMemory<byte> next)
                && bytes + next.Length <= ImportCommand.MaxBytes
            )
            {
                bytes += next.Length;
                batch.Add(waiting.Dequeue());
            }

            CheckController();
            (await services.Metadata.DecideAsync(new ImportCommand(batch), cancellationToken)).OrThrow();
        }
    }

    private void CheckController()
    {
        if (!services.IsController)
        {
            throw new BackupException(ErrorCode.MetadataUnavailable, "the controller has changed; run the restore again");
        }
    }

    private sealed record PlannedTopic(SavedTopic Saved, RestorePlan Plan)
    {
        /// <summary>Above every epoch that the original cluster can have used after the cut.</summary>
        public LeaderEpoch Epoch { get; } =
            new(Saved.Topic.Partitions.Max(static partition => partition.LeaderEpoch.Value) + SurvivorMetadata.VersionGap);
    }
}
