using GoQueue.Broker.Backups.Cuts;
using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Metadata.Backups;

namespace GoQueue.Broker.Backups.Standby;

/// <summary>Stops and resumes the writes of a primary cluster. Throws <see cref="BackupException"/>.</summary>
internal sealed class ClusterFreeze(
    BackupServices services,
    ContinuousBackup continuous,
    BackupStore store,
    CancellationToken cancellationToken
)
{
    /// <summary>Returns the final backup.</summary>
    public async Task<BackupReport> FreezeAsync(BackupProgress progress)
    {
        ClusterRole role = await ReadRoleAsync();
        if (role.Mode == ClusterMode.Active)
        {
            // This backup shortens the pause, and shows that the final one can succeed.
            await BackUpAsync(progress, "the cluster is not frozen, because it cannot be backed up");
        }

        if (role.Mode != ClusterMode.Superseded)
        {
            // A new revision makes the backup final even after an interrupted undo.
            role = services.RequireMode(ClusterMode.Active, ClusterMode.Frozen);
            await services.ChangeRoleAsync(role.Next(ClusterMode.Frozen), cancellationToken);
        }

        return await BackUpAsync(progress, "the cluster is frozen, but its final backup failed; run the command again, or add --undo");
    }

    /// <param name="isForced">Whether to resume even if a standby has been promoted, or if the store cannot rule that out.</param>
    public async Task<BackupReport> UndoAsync(bool isForced)
    {
        ClusterRole role = await ReadRoleAsync();
        BackupReport report = new() { IsFinished = true, Url = store.Url };
        if (!role.IsFrozen)
        {
            return report with { Warnings = ["the cluster is not frozen; nothing was changed"] };
        }

        Result<bool> isFree = role.Mode == ClusterMode.Superseded ? false : await BackupSteps.CatchAsync(() => VoteAsync(role));
        string? obstacle =
            !isFree.IsOk ? $"a standby may have been promoted: {isFree.Error.Detail}"
            : isFree.Value ? null
            : role.Mode == ClusterMode.Superseded ? "a standby has been promoted"
            : "a standby has been promoted, or has begun a promotion that `goqueue backup promote` there completes";
        if (obstacle is not null && !isForced)
        {
            throw new BackupException(
                ErrorCode.PreconditionFailed,
                $"the cluster stays frozen, because {obstacle}. To abandon the standby and its later writes, stop it and add --force"
            );
        }

        if (isFree is { IsOk: true, Value: false })
        {
            // The standby may still claim the next number.
            Generation[] generations = await store.ListGenerationsAsync(cancellationToken);
            await services.Claims.ClaimAsync(store, generations.LastOrDefault().Number + 2, cancellationToken);
        }

        await services.ChangeRoleAsync(role.Next(ClusterMode.Active), cancellationToken);
        return report with
        {
            Warnings = obstacle is null
                ? []
                : [$"the cluster accepts writes, although {obstacle}; a promotion of the final backup lacks these writes"],
        };
    }

    /// <summary>Freezes the cluster if a promoted standby has claimed its store. The next backup saves the last writes.</summary>
    public async Task YieldAsync()
    {
        if (
            services.Role is { Mode: ClusterMode.Active or ClusterMode.Frozen } role
            && (await services.Claims.FindSupersededAsync(store, cancellationToken) is not null || await HasMissedPromotionAsync())
        )
        {
            await services.ChangeRoleAsync(role.Next(ClusterMode.Superseded), cancellationToken);
        }
    }

    /// <summary>An emptied primary can get topics before its store has the record, or while that store is down.</summary>
    private async Task<bool> HasMissedPromotionAsync() =>
        services.Metadata.Image is { Backup: null, TopicCount: > 0, Level: >= FeatureLevel.PassiveRole }
        && await store.ListGenerationsAsync(cancellationToken) is [.., var newest]
        && await store.IsRemoteAsync(newest, cancellationToken);

    private async Task<ClusterRole> ReadRoleAsync()
    {
        await services.ReadMetadataAsync(cancellationToken);
        return services.RequireMode(ClusterMode.Active, ClusterMode.Frozen, ClusterMode.Superseded);
    }

    private async Task<bool> VoteAsync(ClusterRole role)
    {
        if (await services.Claims.FindSupersededAsync(store, cancellationToken) is not null)
        {
            return false;
        }

        // An empty store may have lost the standby's vote.
        Generation own = await services.Claims.FindAsync(store, cancellationToken) ?? throw store.Missing(Generation.Root);
        return await new SwitchVotes(store, own, cancellationToken).TryResumeAsync(role.Revision);
    }

    private async Task<BackupReport> BackUpAsync(BackupProgress progress, string failure)
    {
        BackupJobRequest request = new(BackupJobKind.Create, string.Empty);
        Result<BackupReport> backup = await BackupSteps.CatchAsync(() => continuous.BackUpAsync(request, progress, cancellationToken));
        return backup.IsOk ? backup.Value : throw new BackupException(backup.Error.Code, $"{failure}: {backup.Error.Detail}");
    }
}
