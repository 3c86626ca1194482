using GoQueue.Broker.Backups.Standby;
using GoQueue.Core;
using GoQueue.Metadata;
using GoQueue.Metadata.Backups;

namespace GoQueue.Broker.Backups.Cuts;

/// <summary>Carries out one request on the controller. Throws <see cref="BackupException"/>.</summary>
internal sealed class BackupJob(
    BackupServices services,
    ContinuousBackup continuous,
    StandbyLoops standby,
    BackupJobRequest request,
    BackupProgress progress,
    CancellationToken cancellationToken
)
{
    public async Task<BackupReport> RunAsync()
    {
        BackupStore store = services.Locations.Resolve(request.Url).OrThrow();
        if (request.Kind is BackupJobKind.Create or BackupJobKind.Delete or BackupJobKind.Pin)
        {
            await CheckWritableAsync(store);
        }

        int readers =
            store.IsTieringStore && (request.IsReadOnly || request.Kind is BackupJobKind.Restore or BackupJobKind.Promote) ? 1 : 0;
        continuous.Retention.AddReaders(readers);
        try
        {
            return await (
                request.Kind switch
                {
                    BackupJobKind.Create => CreateAsync(store),
                    BackupJobKind.Verify => VerifyAsync(store),
                    BackupJobKind.Follow => new StandbySetup(services, continuous, store, cancellationToken).RunAsync(request),
                    BackupJobKind.Promote => new Promotion(services, standby, store, request, cancellationToken).RunAsync(
                        continuous.Health,
                        progress
                    ),
                    BackupJobKind.Freeze => new ClusterFreeze(services, continuous, store, cancellationToken).FreezeAsync(progress),
                    BackupJobKind.Unfreeze => new ClusterFreeze(services, continuous, store, cancellationToken).UndoAsync(
                        request.TakesOver
                    ),
                    BackupJobKind.Delete or BackupJobKind.Pin when services.Role.IsStandby => standby
                        .RequireMirror()
                        .ChangeAsync(image => ChangeAsync(store, image), cancellationToken),
                    BackupJobKind.Delete or BackupJobKind.Pin when store.IsTieringStore && !request.IsPreview => continuous.ChangeAsync(
                        store,
                        () => ChangeAsync(store),
                        cancellationToken
                    ),
                    BackupJobKind.Delete or BackupJobKind.Pin => ChangeAsync(store),
                    _ when request.Topic.Length > 0 => new TopicRestore(services, store, request, progress, cancellationToken).RunAsync(),
                    _ => new ClusterRestore(services, store, request, progress, cancellationToken).RunAsync(),
                }
            );
        }
        catch (BackupException failure) when (store.IsTieringStore && failure.FoundDamage)
        {
            continuous.Suspect();
            throw;
        }
        finally
        {
            continuous.Retention.AddReaders(-readers);
        }
    }

    /// <summary>The claims in a standby's store name its primary, which must not write there.</summary>
    private async Task CheckWritableAsync(BackupStore store)
    {
        if (
            store.IsTieringStore
            && (services.Role.Mode, request)
                is
                    (ClusterMode.Standby, { Kind: not BackupJobKind.Create })
                    or
                    (ClusterMode.Passive, { Kind: BackupJobKind.Create, TakesOver: true })
        )
        {
            return;
        }

        services.RequireMode(ClusterMode.Active, ClusterMode.Restoring, ClusterMode.Frozen, ClusterMode.Superseded);
        if (
            !store.IsTieringStore
            && await store.ListGenerationsAsync(cancellationToken) is [.., var newest]
            && await store.IsRemoteAsync(newest, cancellationToken)
        )
        {
            throw new BackupException(
                ErrorCode.PreconditionFailed,
                $"{store.Url} belongs to a standby or to a former primary, so this cluster only reads it; a standby changes its own store"
            );
        }
    }

    private async Task<BackupReport> CreateAsync(BackupStore store)
    {
        if (request.Url.Length > 0 && store.IsTieringStore)
        {
            throw new BackupException(
                ErrorCode.InvalidArgument,
                $"{store.Url} holds the continuous backup; omit the URL to update it now, or use "
                    + $"{store.Url}/{BackupLocations.OneOffPath}/NAME for a separate copy"
            );
        }

        if (request.TakesOver)
        {
            services.RequireMode(ClusterMode.Active, ClusterMode.Passive);
            await services.Claims.SeizeAsync(store, cancellationToken);
            if (services.Role is { Mode: ClusterMode.Passive } passive)
            {
                await services.ChangeRoleAsync(passive.Next(ClusterMode.Active), cancellationToken);
            }
        }

        if (store.IsTieringStore)
        {
            BackupReport report = await continuous.BackUpAsync(request, progress, cancellationToken);
            return request.TakesOver ? await CheckTakenOverAsync(store, report) : report;
        }

        // No background verification reads this location, so every part is checked before it is reused.
        BackupVerifier verifier = new(services, store, cancellationToken);
        CutWriter writer = new(services, store, progress, cancellationToken) { AllowsPartial = request.AllowsPartial, Pins = request.Pins };
        StoredCut cut = await writer.WriteAsync(async previous =>
            (await verifier.VerifyPartsAsync(previous, previous.Manifest.Partitions, static _ => true)).Select(static one => one.Partition)
        );
        BackupDamage[] gaps = await verifier.VerifyAsync(
            cut,
            [.. cut.Manifest.Partitions.IntersectBy(writer.Damaged, static copy => copy.Partition)]
        );
        string[] problems = [.. cut.DescribeOutdated(static _ => true), .. gaps.Select(gap => gap.Describe(cut.Manifest))];
        return BackupReport.Of(cut) with { Damage = [.. BackupReport.Shorten(problems)] };
    }

    /// <summary>The backup refers to ranges that may have been lost with the store, or deleted by its other owner.</summary>
    private async Task<BackupReport> CheckTakenOverAsync(BackupStore store, BackupReport report)
    {
        BackupVerifier verifier = new(services, store, cancellationToken) { IsQuick = true, Repairs = true };
        CutName[] cuts = Array.FindAll(await store.ListCutsAsync(cancellationToken), cut => cut.Id == report.Backup);
        BackupAudit audit = await BackupAudit.RunAsync(verifier, store, cuts, progress, cancellationToken);
        string[] problems = [.. audit.Damage.SelectMany(static one => one.Problems).Select(static problem => problem.Text)];
        if (problems.Length == 0)
        {
            return report; // intact footers do not make a verified backup
        }

        continuous.Record(audit);
        return report with { Damage = [.. report.Damage.Union(BackupReport.Shorten(problems), StringComparer.Ordinal)] };
    }

    private async Task<BackupReport> VerifyAsync(BackupStore store)
    {
        bool isOwn =
            store.IsTieringStore
            && await BackupSteps.CatchAsync(() => services.Claims.FindAsync(store, cancellationToken)) is { IsOk: true, Value: not null };
        BackupVerifier verifier = new(services, store, cancellationToken) { Repairs = isOwn };
        CutName[] cuts =
        [
            .. (await StoredCut.SelectAsync(store, request, cancellationToken)).DistinctBy(static cut => cut with { IsPinned = false }),
        ];
        BackupAudit audit = await BackupAudit.RunAsync(verifier, store, cuts, progress, cancellationToken);
        if (isOwn || (store.IsTieringStore && services.Role.IsStandby))
        {
            continuous.Record(audit);
        }

        if (isOwn && cuts.Length == 1 && audit.Damage is [{ Problems.Length: > 0 }])
        {
            continuous.Suspect();
        }

        BackupReport report = audit.Newest is { } newest ? BackupReport.Of(newest) : new() { IsFinished = true, Url = store.Url };
        return report with
        {
            Damage = [.. BackupReport.Shorten(audit.Describe())],
            Warnings =
            [
                .. report.Warnings,
                .. BackupReport.Shorten([.. audit.Newest?.DescribeOutdated(static _ => true) ?? []]),
                .. BackupReport.Shorten([
                    .. verifier.Repaired.Select(static key => $"object {key} was damaged and has been uploaded again"),
                ]),
            ],
        };
    }

    private Task<BackupReport> ChangeAsync(BackupStore store, MetadataImage? primary = null)
    {
        CutCollector collector = new(services, store, cancellationToken) { IsDryRun = request.IsPreview, Image = primary };
        return request.Kind == BackupJobKind.Pin ? PinAsync(store)
            : request.Topic.Length > 0 ? collector.EraseAsync(request.Topic)
            : collector.DeleteAsync(request.Backup.Trim());
    }

    /// <summary>Stores the manifest under a second key. A concurrent listing could miss a renamed key.</summary>
    private async Task<BackupReport> PinAsync(BackupStore store)
    {
        await services.Claims.RequireRightToDeleteAsync(store, cancellationToken);
        CutName name = (await StoredCut.SelectAsync(store, request, cancellationToken))[^1];
        CutName pinned = name with { IsPinned = true };
        if (!name.IsPinned)
        {
            await store.PutAsync(pinned.Key, await store.GetAsync(name, cancellationToken), cancellationToken);
        }

        return BackupReport.Of(await StoredCut.OpenAsync(store, pinned, cancellationToken));
    }
}
