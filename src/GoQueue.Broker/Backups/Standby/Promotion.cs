using GoQueue.Broker.Backups.Cuts;
using GoQueue.Core;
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
    /// <summary>A frozen primary is silent if its final backup is older than three intervals and this time.</summary>
    private static readonly TimeSpan Slack = TimeSpan.FromSeconds(2);

    private readonly PromotionChecks checks = new(services, cancellationToken);
    private readonly List<string> warnings = [];
    private readonly List<string> problems = [];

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
                Warnings = ["the cluster has already been promoted; nothing was changed", .. PrimaryFence.Describe(services, null)],
            };
        }

        chosen ??= await BeginAsync(role, progress);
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
            return report with
            {
                Warnings = [.. losses, .. request.TakesOver ? PrimaryFence.Describe(services, null) : [], .. warnings, .. report.Warnings],
                Damage = [.. problems, .. report.Damage],
            };
        }
        catch (BackupException failure)
            when (!request.IsPreview
                && (failure.FoundDamage || failure.IsAboutObject || failure.Error.Code == ErrorCode.DiskFull)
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
            || (interval > TimeSpan.Zero && services.Time.GetUtcNow() - time > (3 * interval) + Slack)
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

    private async Task<CutName> BeginAsync(ClusterRole role, BackupProgress progress)
    {
        BackupMirror mirror = loops.RequireMirror();
        LastCopy last = new(services, mirror, progress, cancellationToken);
        CutName chosen = await (request.TakesOver ? ChooseNewestAsync(last, mirror) : ChooseFinalAsync(last, mirror, role));
        if (!request.IsPreview)
        {
            await services.ChangeRoleAsync(role.Next(ClusterMode.Promoting) with { Cut = chosen.Key, MustFence = true }, cancellationToken);
        }

        return chosen;
    }

    private async Task<CutName> ChooseFinalAsync(LastCopy last, BackupMirror mirror, ClusterRole role)
    {
        Result<StoredCut> copied = await last.CopyAsync(TimeSpan.MaxValue);
        if (
            copied is not { IsOk: true, Value: { Name: var name, Manifest: { Details.IsFinal: true, Image.Role.Revision: long revision } } }
        )
        {
            await services.CheckControllerAsync(cancellationToken);
            throw NotSafe(
                copied.IsOk ? "the primary's newest backup is not final" : $"it cannot copy the newest backup: {copied.Error.Detail}"
            );
        }

        await CheckAsync(copied.Value, mirror, needsSource: request.IsPreview);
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

    private async Task<CutName> ChooseNewestAsync(LastCopy last, BackupMirror mirror)
    {
        string id = request.Backup.Trim();
        CutName[] copies = await ListCopiesAsync();
        string? failed = null;
        if (!Array.Exists(copies, cut => cut.Id == id))
        {
            failed = await last.CatchUpAsync(copies.LastOrDefault());
            copies = await ListCopiesAsync();
        }

        CutName chosen = Array.FindLast(copies, cut => (id.Length == 0 || cut.Id == id) && (request.AllowsPartial || !cut.IsIncomplete))
            ?? throw Rejected(
                $"the standby has copied no complete backup {id}".TrimEnd()
                    + $"; {(failed is null ? "see `goqueue backup list`" : $"{services.Role.Source} {failed}")}"
            );
        string choice =
            $"To promote backup {chosen.Id} of {StoredCut.Format(chosen.Time)} and lose the later writes, add --backup {chosen.Id}";
        if (id.Length == 0 && failed is not null)
        {
            throw PromotionChecks.Failed($"{services.Role.Source} {failed}. Run the command again to continue the copy. {choice}");
        }

        if (id.Length == 0 && copies[^1].Follows(chosen))
        {
            throw PromotionChecks.Failed(
                $"the newer backup {copies[^1].Id} of {StoredCut.Format(copies[^1].Time)} lacks the last writes of some partitions. "
                    + $"To promote it, add --allow-partial. {choice}"
            );
        }

        if (last.Unreachable is { } reason)
        {
            string newer =
                mirror.Target is { } begun && begun.Follows(chosen) ? $"has the newer backup {begun.Id}" : "can have newer backups";
            (request.IsPreview ? problems : warnings).Add($"{services.Role.Source} {newer}, but cannot be read: {reason}");
        }

        StoredCut cut = await StoredCut.OpenForRestoreAsync(own, chosen, cancellationToken);
        await CheckAsync(cut, mirror, needsSource: request.IsPreview && id.Length == 0 && last.Unreachable is null);
        return chosen;

        Task<CutName[]> ListCopiesAsync() => BackupMirror.ListCopiesAsync(own, isRecent: id.Length == 0, cancellationToken);
    }

    /// <summary>A forced promotion only warns about options and needs no spare space, because nothing else can serve the clients.</summary>
    private async Task CheckAsync(StoredCut cut, BackupMirror mirror, bool needsSource)
    {
        bool isEmergency = request is { TakesOver: true, IsPreview: false };
        if (await checks.FindMissingOptionsAsync(cut) is { } missing)
        {
            warnings.Add(isEmergency ? missing : throw PromotionChecks.Failed(missing));
        }

        if (request.IsPreview && services.Interval == TimeSpan.Zero && cut.Manifest.Details?.Interval > TimeSpan.Zero)
        {
            warnings.Add("the standby has backup.interval=0s, so it takes no backups after its promotion");
        }

        await checks.CheckWritableAsync(own);
        await (needsSource ? checks.CheckWritableAsync(mirror.Source) : Task.CompletedTask);
        await checks.CheckSpaceAsync(loops.RequireStager(), cut, mirror.Newest, hasMargin: !isEmergency);
    }

    private SwitchVotes VotesOn(CutName cut) =>
        new(services.Locations.Resolve(services.Role.Source).OrThrow(), cut.Generation, cancellationToken);
}
