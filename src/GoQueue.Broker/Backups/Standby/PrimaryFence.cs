using GoQueue.Broker.Backups.Cuts;
using GoQueue.Core;
using GoQueue.Metadata.Backups;

namespace GoQueue.Broker.Backups.Standby;

/// <summary>
/// Claims the old primary's store after a promotion, which freezes that cluster, and waits for evidence that it has stopped. Throws
/// <see cref="BackupException"/>.
/// </summary>
internal sealed class PrimaryFence(BackupServices services)
{
    private static readonly TimeSpan EvidenceInterval = TimeSpan.FromSeconds(5);

    private long? checkedAt;

    /// <summary>Returns a warning if the old primary is not known to be fenced. Removing its location declares that it is gone.</summary>
    /// <param name="failure">Why the last attempt failed, or null.</param>
    public static IEnumerable<string> Describe(BackupServices services, string? failure) =>
        services.Role is { MustFence: true, Mode: ClusterMode.Active } role && services.Locations.Resolve(role.Source).IsOk
            ?
            [
                "the old primary can still accept writes, because it is not known to be fenced: "
                    + (
                        failure is null
                            ? $"it has not confirmed the promotion in {role.Source}"
                            : $"the promotion is not recorded in {role.Source}: {failure}"
                    ),
            ]
            : [];

    /// <summary>A store that has changed its owner is left alone.</summary>
    public async Task RunAsync(ClusterRole role, BackupStore store, BackupStore source, CancellationToken cancellationToken)
    {
        if (checkedAt is { } last && services.Time.GetElapsedTime(last) < EvidenceInterval)
        {
            return;
        }

        checkedAt = null;
        Generation own = await services.Claims.RequireAsync(store, cancellationToken);
        Generation[] generations = await source.ListGenerationsAsync(cancellationToken);
        if (generations is not [.., var newest] || !(await store.ListGenerationsAsync(cancellationToken)).Contains(newest))
        {
            throw new BackupException(
                ErrorCode.PreconditionFailed,
                "it is empty, or has a new owner; if the old primary is gone, remove the location from backup.locations"
            );
        }

        if (newest != own)
        {
            await source.ClaimRemoteAsync(own, cancellationToken);
        }

        Generation primary = generations.LastOrDefault(one => one.Number < own.Number);
        if (role.Mode == ClusterMode.Active && await IsFencedAsync(role, source, primary, own, cancellationToken))
        {
            await services.ChangeRoleAsync(role.Next(role.Mode) with { MustFence = false }, cancellationToken);
        }
        else
        {
            checkedAt = services.Time.GetTimestamp();
        }
    }

    /// <summary>The old primary is fenced if it has seen the claim, if it has lost the vote, or if a standby has replaced it.</summary>
    private static async Task<bool> IsFencedAsync(
        ClusterRole role,
        BackupStore source,
        Generation primary,
        Generation own,
        CancellationToken cancellationToken
    )
    {
        if (await new RecentCuts(source, primary, cancellationToken).ListAsync(CutName.FromKey(role.Cut)) is [.., var last])
        {
            ClusterRole old = (await source.ReadAsync(last, cancellationToken)).Image.Role;
            SwitchVotes votes = new(source, primary, cancellationToken);
            if (
                old.Mode == ClusterMode.Superseded
                || (old.IsFrozen && await votes.HasPromotionAsync() && await votes.FindRivalAsync(own.Owner, old.Revision) is null)
            )
            {
                return true;
            }
        }

        return await new RecentCuts(source, own, cancellationToken).ListAsync(null) is [_, ..];
    }
}
