using GoQueue.Broker.Backups.Cuts;
using GoQueue.Core;
using GoQueue.Core.Scheduling;
using GoQueue.Metadata;
using GoQueue.Metadata.Backups;

namespace GoQueue.Broker.Backups.Standby;

/// <summary>Makes a standby the active cluster, by restoring a backup from its own store. Throws <see cref="BackupException"/>.</summary>
internal sealed class Promotion(
    BackupServices services,
    StandbyLoops loops,
    BackupStore own,
    BackupJobRequest request,
    CancellationToken cancellationToken
)
{
    /// <summary>How long a forced promotion waits for a newer backup, in case the source still responds.</summary>
    private static readonly TimeSpan LastCopyTime = TimeSpan.FromSeconds(2);

    /// <param name="health">The known damage decides whether the restore first reads every object.</param>
    public async Task<BackupReport> RunAsync(BackupHealth health, BackupProgress progress)
    {
        MetadataImage image = await services.ReadMetadataAsync(cancellationToken);
        (ClusterRole role, CutName? chosen) = (image.Role, CutName.FromKey(image.Role.Cut));
        if (role is { IsStandby: false } and not { Mode: ClusterMode.Active, Source.Length: > 0, Cut.Length: > 0 })
        {
            throw Rejected("this cluster is not a standby; check --server");
        }

        if (chosen is not null && request.Backup.Trim() is { Length: > 0 } other && other != chosen.Id)
        {
            throw Rejected($"the promotion has already chosen backup {chosen.Id}");
        }

        if (!role.IsStandby)
        {
            return new BackupReport
            {
                IsFinished = true,
                Url = own.Url,
                Backup = chosen!.Id,
                Time = chosen.Time,
                Topics = image.TopicCount,
                Warnings = ["the cluster has already been promoted; nothing was changed"],
            };
        }

        chosen ??= await BeginAsync(role);
        BackupJobRequest restore = new(request.IsPreview ? BackupJobKind.DryRun : BackupJobKind.Restore, string.Empty)
        {
            Backup = chosen.Id,
            AllowsPartial = request.AllowsPartial,
        };
        try
        {
            StoredCut cut = await StoredCut.OpenForRestoreAsync(own, chosen, cancellationToken);
            string[] losses = [.. DescribeLosses(cut)];
            BackupReport report = await new ClusterRestore(services, own, restore, progress, cancellationToken).PromoteAsync(
                cut,
                isSuspect: request.IsPreview || health.DamagedBackups.Contains(chosen.Id, StringComparer.Ordinal)
            );
            return report with { Warnings = [.. losses, .. report.Warnings] };
        }
        catch (BackupException failure)
            when (!request.IsPreview
                && (failure.FoundDamage || failure.IsAboutObject)
                && services.Metadata.Image is { Backup: not { IsRestoring: true }, Role: { Mode: ClusterMode.Promoting } current }
            )
        {
            await services.ChangeRoleAsync(
                current.Next(ClusterMode.Standby) with
                {
                    Cut = string.Empty,
                    MustFence = false,
                },
                cancellationToken
            );
            if (!request.TakesOver)
            {
                await VotesOn(chosen).WithdrawAsync(await services.Claims.OwnerAsync(cancellationToken));
            }

            throw;
        }
    }

    private static BackupException Rejected(string reason) => new(ErrorCode.PreconditionFailed, reason);

    private static BackupException NotSafe(string reason) =>
        Rejected(
            $"the standby is not promoted, because {reason}. Run `goqueue cluster freeze` on the primary first. "
                + "If the primary is lost, add --force, which loses its newest writes"
        );

    private IEnumerable<string> DescribeLosses(StoredCut cut)
    {
        // A frozen primary repeats its final backup. A silent one may have resumed by force.
        DateTimeOffset time = DateTimeOffset.FromUnixTimeMilliseconds(cut.Name.Time.Value);
        if (
            request.TakesOver
            || cut.Manifest.Details is not { IsFinal: true, Interval: var interval }
            || (interval > TimeSpan.Zero && services.Time.GetUtcNow() - time > (3 * interval) + LastCopyTime)
        )
        {
            yield return FormattableString.Invariant(
                $"the standby has the data up to {time:yyyy-MM-ddTHH:mm:ss.fff}Z; later writes and transactions that committed later can be missing"
            );
        }

        if (
            services.Metadata.Image.Brokers.Count > 1
            && cut.Manifest.Image.Topics.Count(static topic => topic.Settings.ReplicationFactor == 1) is > 0 and var single
        )
        {
            yield return $"{single} topics have one replica, as on the primary; raise their replicationFactor and minInSyncReplicas";
        }

        if (cut.Manifest.Image.Jobs.Values.Any(static job => job.IsActive))
        {
            yield return "the primary had unfinished redrives; start them again";
        }

        if (cut.Manifest.Image.DeletedTopics.All.Any())
        {
            yield return "the primary's deleted topics cannot be undeleted here; `goqueue backup restore --topic` can restore them";
        }
    }

    private async Task<CutName> BeginAsync(ClusterRole role)
    {
        BackupMirror mirror = loops.Mirror ?? throw new BackupException(ErrorCode.MetadataUnavailable, "the controller is changing; retry");
        CutName chosen = await (request.TakesOver ? ChooseNewestAsync(mirror) : ChooseFinalAsync(mirror, role));
        if (!request.IsPreview)
        {
            await services.ChangeRoleAsync(role.Next(ClusterMode.Promoting) with { Cut = chosen.Key, MustFence = true }, cancellationToken);
        }

        return chosen;
    }

    private async Task<CutName> ChooseFinalAsync(BackupMirror mirror, ClusterRole role)
    {
        Result<StoredCut> copied = await BackupSteps.CatchAsync(() => mirror.UpdateAsync(isRoutine: false, cancellationToken));
        if (
            copied is not { IsOk: true, Value: { Name: var name, Manifest: { Details.IsFinal: true, Image.Role.Revision: long revision } } }
        )
        {
            await services.CheckControllerAsync(cancellationToken);
            throw NotSafe(
                copied.IsOk ? "the primary's newest backup is not final" : $"it cannot copy the newest backup: {copied.Error.Detail}"
            );
        }

        (SwitchVotes votes, Guid self) = (VotesOn(name), await services.Claims.OwnerAsync(cancellationToken));
        await (request.IsPreview ? Task.CompletedTask : votes.PromoteAsync(self));
        if (await votes.FindRivalAsync(self, revision) is not { } rival)
        {
            return name;
        }

        if (!request.IsPreview)
        {
            // The new revision keeps an earlier attempt, which saw no rival, from proceeding without its vote.
            await services.ChangeRoleAsync(role.Next(ClusterMode.Standby), cancellationToken);
            await votes.WithdrawAsync(self);
        }

        throw NotSafe(rival);
    }

    private async Task<CutName> ChooseNewestAsync(BackupMirror mirror)
    {
        using CancellationTokenSource timeout = new(LastCopyTime, services.Time);
        try
        {
            await BackupSteps.CatchAsync(() => mirror.UpdateAsync(isRoutine: false, timeout.Token)).UnlessCancelledAsync(timeout.Token);
        }
        catch (OperationCanceledException) when (timeout.IsCancellationRequested)
        {
            // The source is lost.
        }

        string id = request.Backup.Trim();
        CutName[] copies = await BackupMirror.ListCopiesAsync(own, cancellationToken);
        return Array.FindLast(copies, cut => (id.Length == 0 || cut.Id == id) && (request.AllowsPartial || !cut.IsIncomplete))
            ?? throw Rejected($"the standby has copied no complete backup {id}".TrimEnd() + "; see `goqueue backup list`");
    }

    private SwitchVotes VotesOn(CutName cut) =>
        new(services.Locations.Resolve(services.Role.Source).OrThrow(), cut.Generation, cancellationToken);
}
