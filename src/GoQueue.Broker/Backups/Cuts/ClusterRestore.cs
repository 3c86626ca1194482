using GoQueue.Core;
using GoQueue.Core.Scheduling;
using GoQueue.Core.Tiering;
using GoQueue.Metadata;
using GoQueue.Metadata.Backups;
using GoQueue.Metadata.Groups;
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
    BackupJobRequest request,
    BackupProgress progress,
    CancellationToken cancellationToken
)
{
    /// <summary>For requests that transfer little data.</summary>
    private const int ConcurrentRequests = 32;

    private static readonly TimeSpan UnusedStoreTimeout = TimeSpan.FromSeconds(2);

    private IReadOnlySet<TopicId> lost = new HashSet<TopicId>();
    private OwnerActivity? owner;
    private bool isStaged;
    private LaterHistory later = null!;

    private MetadataImage Image => services.Metadata.Image;

    private bool IsDryRun => request.Kind == BackupJobKind.DryRun;

    public async Task<BackupReport> RunAsync()
    {
        if ((await services.ReadMetadataAsync(cancellationToken)).Role.IsStandby)
        {
            throw new BackupException(
                ErrorCode.PreconditionFailed,
                "the cluster is a standby; to make it the active cluster, run `goqueue backup promote`"
            );
        }

        CutName[] cuts = await StoredCut.SelectAsync(source, request, cancellationToken);
        string? chosen = Image.Role.Cut.Length > 0 ? Image.Role.Cut : Image.Backup?.RestoredCut; // by an earlier run
        CutName cut = Array.Find(cuts, one => one.Key == chosen && request.At is null) ?? cuts[^1];
        StoredCut stored = await StoredCut.OpenForRestoreAsync(source, cut, cancellationToken);
        CutManifest manifest = stored.Manifest;
        if (IsComplete(cut))
        {
            return await ReportRepeatAsync(stored, cuts[^1]);
        }

        PlannedTopic[] topics = await PrepareAsync(stored);
        BackupStore? own =
            source.IsTieringStore || (request.TakesOver && services.Environment.ObjectStore is not null) || HasTieredTopics(manifest)
                ? TieringStore()
                : null;
        if (IsDryRun)
        {
            return await CheckAndRestoreAsync(stored, own, topics);
        }

        await services.ChangeNewRoleAsync(ClusterMode.Restoring, role => role with { Cut = cut.Key }, cancellationToken);
        try
        {
            return await CheckAndRestoreAsync(stored, own, topics);
        }
        catch (BackupException failure) when (failure.Error.Code == ErrorCode.PreconditionFailed)
        {
            await AbandonAsync();
            throw;
        }
    }

    /// <summary>Restores a backup that a standby has copied to its store, from the logs that its nodes have staged.</summary>
    /// <param name="isSuspect">Whether to read every object first. The standby has verified each one when it copied it.</param>
    public async Task<BackupReport> PromoteAsync(StoredCut stored, bool isSuspect)
    {
        isStaged = true;
        PlannedTopic[] topics = await PrepareAsync(stored);
        RestoreCheck check =
            isSuspect || request.AllowsPartial
                ? await RestoreCheck.RunAsync(services, stored, request, IsMissing, defers: false, cancellationToken)
                : new RestoreCheck([], lost, [], []);
        return await CompleteAsync(stored, source, topics, check);
    }

    private async Task<PlannedTopic[]> PrepareAsync(StoredCut stored)
    {
        BackupSteps.ThrowIfFailed(stored.Manifest.Image.Level > Image.Level ? services.UpgradeRequired() : null);
        later = await LaterHistory.ReadAsync(stored, Image.Backup?.Owner, cancellationToken);
        return await BackupSteps.RetryAsync(() => Task.FromResult(Plan(stored.Name, stored.Manifest)), services.Time, cancellationToken);
    }

    /// <summary>Accepts client changes again, unless the restore has changed the cluster.</summary>
    private async Task AbandonAsync()
    {
        if (Image is { Backup: not { IsRestoring: true }, Role: { Mode: ClusterMode.Restoring } role })
        {
            await services.Restores.PruneAsync(static _ => [], cancellationToken);
            await services.ChangeRoleAsync(role.Next(ClusterMode.Active) with { Cut = string.Empty }, cancellationToken);
        }
    }

    private async Task<BackupReport> CheckAndRestoreAsync(StoredCut stored, BackupStore? own, PlannedTopic[] topics)
    {
        (_, CutName cut, CutManifest manifest) = stored;

        await (own is null ? CheckUnusedStoreAsync() : Task.CompletedTask);
        string[] takeover = own is null ? [] : await CheckOwnerAsync(own, cut);
        RestoreCheck check = await RestoreCheck.RunAsync(
            services,
            stored,
            request,
            IsMissing,
            defers: !IsDryRun && !request.AllowsPartial,
            cancellationToken
        );

        if (IsDryRun)
        {
            Dictionary<TopicId, RestorePlan> plans = topics.ToDictionary(static topic => topic.Plan.Id, static topic => topic.Plan);
            await RestoreSpace.CheckAsync(
                services,
                from copy in manifest.Partitions
                where plans.ContainsKey(copy.Partition.Topic) && !check.Lost.Contains(copy.Partition.Topic)
                select (plans[copy.Partition.Topic].Partitions[copy.Partition.Partition.Value].InSync, RestoreSpace.BytesOf(copy)),
                cancellationToken
            );
        }

        return await CompleteAsync(stored, own, topics, check with { Warnings = [.. takeover, .. check.Warnings] });
    }

    private async Task<BackupReport> CompleteAsync(StoredCut stored, BackupStore? own, PlannedTopic[] topics, RestoreCheck check)
    {
        BackupReport report = BackupReport.Of(stored);
        lost = check.Lost;
        if (!IsDryRun)
        {
            await BackupSteps.RetryAsync(() => RestoreAsync(stored, own), services.Time, cancellationToken);
        }

        return report with
        {
            PartitionsDone = IsDryRun ? 0 : report.Partitions,
            Damage = check.Damage,
            Warnings =
            [
                .. report.Warnings,
                .. check.Warnings,
                .. BackupReport.Shorten([.. later.Denials.Select(static rule => $"ACL added, so that access stays denied: {rule}")]),
                .. BackupReport.Shorten([.. topics.SelectMany(static topic => topic.Plan.Warnings)]),
            ],
        };
    }

    /// <summary>
    /// A new controller repeats a job, so a repetition succeeds while the cluster has what was requested. The repetition of a partial
    /// restore must report the damage too.
    /// </summary>
    private async Task<BackupReport> ReportRepeatAsync(StoredCut stored, CutName newest)
    {
        IEnumerable<string> names = stored.Manifest.Image.Topics.Select(static topic => topic.Name);
        string[] absent = [.. names.Where(name => !Image.TryGetTopic(name, out _))];
        string detail = absent.Length == 0 ? string.Empty : $", and these topics are absent: {string.Join(", ", absent)}";
        string outcome = $"backup {stored.Name.Id} has already been restored into this cluster; nothing was changed{detail}";
        if (absent.Length > 0 && !request.AllowsPartial)
        {
            throw new BackupException(ErrorCode.PreconditionFailed, $"{outcome}; to restore one topic, add --topic");
        }

        if (newest.Key != stored.Name.Key && newest.Generation.Owner != Image.Backup?.Owner)
        {
            throw new BackupException(ErrorCode.PreconditionFailed, $"{outcome}; the newer backup {newest.Id} needs a new cluster");
        }

        BackupReport report = BackupReport.Of(stored);
        RestoreCheck? check = request.AllowsPartial
            ? await RestoreCheck.RunAsync(services, stored, request, static _ => true, defers: false, cancellationToken)
            : null;
        return report with { Damage = check?.Damage ?? [], Warnings = [.. report.Warnings, outcome] };
    }

    private bool IsMissing(TopicId topic) => !Image.TryGetTopic(topic, out _);

    private bool IsComplete(CutName cut) => Image.Backup is { IsRestoring: false } state && state.RestoredCut == cut.Key;

    /// <summary>
    /// Fails unless the cluster may take over its tiering store. A dry run does not wait for the owner, and returns a warning.
    /// </summary>
    private async Task<string[]> CheckOwnerAsync(BackupStore own, CutName cut)
    {
        Generation[] generations = await own.ListGenerationsAsync(cancellationToken);
        if (generations is not [.., var newest] || newest.Owner == Image.Backup?.Owner)
        {
            return [];
        }

        if (!request.TakesOver && await own.IsRemoteAsync(newest, cancellationToken))
        {
            throw Superseded(own);
        }

        if (!request.TakesOver && !Array.Exists(generations, one => one.Owner == cut.Generation.Owner))
        {
            throw new BackupException(
                ErrorCode.PreconditionFailed,
                $"tiering.url {own.Url} belongs to another cluster than the backup; set it to an unused prefix, or add --take-over"
            );
        }

        if (IsDryRun)
        {
            return [$"the restore will take over {own.Url}; if the cluster that owns it still runs, the restore fails without --take-over"];
        }

        owner = new OwnerActivity(services, own, cancellationToken);
        return !request.TakesOver && await owner.IsRunningAsync() ? throw InUse(own) : [];
    }

    /// <summary>A restore that does not need the tiering store must also work while that store is down.</summary>
    private async Task CheckUnusedStoreAsync()
    {
        if (services.Locations.Resolve(string.Empty) is not { IsOk: true, Value: var own })
        {
            return;
        }

        using CancellationTokenSource timeout = new(UnusedStoreTimeout, services.Time);
        try
        {
            Result<bool> isRemote = await BackupSteps
                .CatchAsync(async () =>
                    await own.ListGenerationsAsync(timeout.Token) is [.., var newest] && await own.IsRemoteAsync(newest, timeout.Token)
                )
                .UnlessCancelledAsync(timeout.Token);
            if (isRemote is { IsOk: true, Value: true })
            {
                throw Superseded(own);
            }
        }
        catch (OperationCanceledException) when (timeout.IsCancellationRequested)
        {
            // The store is down.
        }
    }

    private static BackupException Superseded(BackupStore own) =>
        new(
            ErrorCode.PreconditionFailed,
            $"{own.Url} records that a cluster in another region is the primary, and nothing was changed. "
                + "To become its standby, use --from URL --follow. If that cluster is lost, add --take-over"
        );

    private BackupException InUse(BackupStore own) =>
        new(
            ErrorCode.PreconditionFailed,
            $"a running cluster is using {own.Url}, and nothing was changed. For a drill, give this cluster another tiering.url and "
                + $"add {source.Url} to backup.locations. To replace the running cluster and stop its uploads and backups, add --take-over"
        );

    /// <summary>Places the topics that are not restored yet. Dead-letter topics come first, so that no group creates them again.</summary>
    private PlannedTopic[] Plan(CutName cut, CutManifest manifest)
    {
        MetadataImage image = Image;
        if (image.Backup?.RestoredCut != cut.Key && (image.TopicCount > 0 || manifest.Image.Topics.Any(topic => image.IsDeleted(topic.Id))))
        {
            throw new BackupException(
                ErrorCode.PreconditionFailed,
                "a restore needs a new cluster, but this cluster has "
                    + (image.Topics.Count > 0 ? $"topics, such as {image.Topics[0].Name}" : "deleted topics of the backup")
                    + "; start new nodes with empty data directories, or add --topic to restore one topic into this cluster"
            );
        }

        CheckGroups(manifest);
        BackupSteps.ThrowIfFailed(CutMetadata.CheckSchemas(manifest.Image, image));
        HashSet<TopicId> empty = [.. manifest.EmptyTopics.Select(static topic => topic.Id)];
        List<PlannedTopic> topics = [];
        foreach (TopicImage topic in manifest.Image.Topics.OrderByDescending(static topic => DeadLetterTopic.IsDeadLetterTopic(topic.Name)))
        {
            // An empty topic starts at offset 0 again, so it needs a new id.
            SavedTopic saved = new(topic, topic.Name, manifest.Image.NextProducerId)
            {
                IsEmpty = empty.Contains(topic.Id),
                IsStaged = isStaged,
                RetentionTime = isStaged
                    ? manifest
                        .Image.DeletedTopics.PauseOf(topic.Id)
                        .TimeFor(manifest.Details?.End ?? cut.Time, topic.Settings.RetentionMillis)
                    : null,
                Sources = manifest.Image.DeadLetterSources,
            };
            TopicId id = saved.IsEmpty ? saved.IdIn(image, cut.Key) : topic.Id;
            if (!image.TryGetTopic(id, out _) && !image.IsDeleted(id) && !lost.Contains(topic.Id))
            {
                topics.Add(
                    image.TryGetTopic(topic.Name, out _)
                        ? throw Conflict($"topic {topic.Name}")
                        : new PlannedTopic(saved, services.Restores.Place(saved, id, image).OrThrow(), later.Ids.EpochGap)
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

    private static bool HasTieredTopics(CutManifest manifest) => manifest.Image.Topics.Any(static topic => topic.Settings.Tiered);

    private BackupStore TieringStore() =>
        services.Locations.Resolve(string.Empty) is { IsOk: true } store
            ? store.Value
            : throw new BackupException(ErrorCode.PreconditionFailed, "the backup has tiered topics; set tiering.url on every node");

    /// <summary>Returns false if an earlier attempt has completed the restore.</summary>
    private async Task<bool> RestoreAsync(StoredCut stored, BackupStore? own)
    {
        (_, CutName cut, CutManifest manifest) = stored;
        await services.ReadMetadataAsync(cancellationToken);
        if (IsComplete(cut))
        {
            return false;
        }

        ClusterRole role = Image.Role.Next(Image.Role.Mode);
        if (role.Revision > 1 && role.Cut != cut.Key)
        {
            throw new BackupException(ErrorCode.MetadataUnavailable, "another command has replaced this restore");
        }

        PlannedTopic[] topics = Plan(cut, manifest);
        try
        {
            await new ReplicaBuilder(services, stored, own, cancellationToken).RunAsync(topics, progress);
        }
        catch (BackupException failure) when (failure.IsAboutObject)
        {
            // The full check names all damaged topics.
            await RestoreCheck.RunAsync(services, stored, request with { IsQuick = false }, IsMissing, defers: false, cancellationToken);
            throw;
        }

        if (own is not null && owner is not null && await owner.HasWrittenAsync())
        {
            throw InUse(own); // the owner came back while the replicas were built
        }

        owner = null; // this cluster's own claim follows
        BackupState state = new(services.Environment.NewId())
        {
            RestoredCut = cut.Key,
            IsRestoring = true,
            CoversAllTopics = true,
        };
        await services.ImportAsync([CutMetadata.ProgressEntry(later.Ids, state, role)], cancellationToken);
        if (own is not null)
        {
            int used = manifest.Partitions.Select(static copy => copy.LastRange?.Generation ?? 0).Append(cut.Generation.Number).Max();
            await services.Claims.TakeOverAsync(own, used, cancellationToken);
        }

        if (topics.Length + lost.Count == manifest.Image.TopicCount)
        {
            HashSet<TopicId> copied = [.. manifest.Partitions.Select(static copy => copy.Partition.Topic).Except(lost)];
            await services.ImportAsync(
                CutMetadata
                    .Entries(manifest.Image, later.Ids, copied.Contains, UnixMillis.From(services.Time))
                    .Concat(later.Denials.Select(BackupEntries.Of)),
                cancellationToken
            );
        }

        CheckGroups(manifest);
        await BackupSteps.ForEachAsync(topics.Where(static topic => !topic.Saved.IsEmpty), ConcurrentRequests, async topic =>
            (await services.Restores.InstallAsync(topic.Plan.Id, topic.Plan.Partitions, cancellationToken)).OrThrow()
        );

        if (own is not null)
        {
            await services.Claims.RequireAsync(own, cancellationToken); // a concurrent restore may have won
        }

        // A restore that needed no tiering store inherits the store later, if the original cluster has stopped.
        state = state with { IsRestoring = false, Predecessor = own is null ? cut.Generation.Owner : Guid.Empty };
        await services.ImportAsync(
            [
                .. topics.Select(topic => topic.ToEntry(UnixMillis.From(services.Time))),
                .. manifest.Image.DeletedTopics.All.Select(static deleted => BackupEntries.OfCancelled(deleted.Topic.Id)), // frees their ranges
                CutMetadata.ProgressEntry(later.Ids, state, role.Next(ClusterMode.Active)),
            ],
            cancellationToken
        );
        await services.Restores.FinishAsync(default, cancellationToken);
        return true;
    }
}
