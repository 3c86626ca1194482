using GoQueue.Broker.Backups.Cuts;
using GoQueue.Core;
using GoQueue.Metadata.Backups;

namespace GoQueue.Broker.Backups.Standby;

/// <summary>Makes a new cluster the standby of the cluster that owns a location. Throws <see cref="BackupException"/>.</summary>
internal sealed class StandbySetup(
    BackupServices services,
    ContinuousBackup continuous,
    BackupStore source,
    CancellationToken cancellationToken
)
{
    /// <summary>Returns the primary's newest backup, which <see cref="StandbyLoops"/> then copies.</summary>
    public async Task<BackupReport> RunAsync(BackupJobRequest request)
    {
        await services.ReadMetadataAsync(cancellationToken);
        BackupSteps.ThrowIfFailed(ClusterRole.CheckUnused(services.Metadata.Image));
        ClusterRole role = services.RequireMode(ClusterMode.Active, ClusterMode.Passive, ClusterMode.Standby);
        if (source.IsTieringStore || services.Locations.Resolve(string.Empty) is not { IsOk: true, Value: var own })
        {
            throw new BackupException(
                ErrorCode.PreconditionFailed,
                "a standby needs its own tiering.url; add the primary's tiering.url to backup.locations, and name it in --from"
            );
        }

        (Generation primary, bool isClaimed) = await new BackupMirror(services, continuous, own, source.Url).CheckAsync(cancellationToken);
        CutName[] cuts = await new RecentCuts(source, primary, cancellationToken).ListAsync(null) is [_, ..] recent
            ? recent
            : await StoredCut.SelectAsync(source, request, cancellationToken);
        StoredCut newest = await StoredCut.OpenAsync(source, cuts[^1], cancellationToken);
        if (newest.Manifest.Details is not { } details)
        {
            throw new BackupException(
                ErrorCode.PreconditionFailed,
                "the primary needs format level 4; upgrade it, and run `goqueue cluster finalize-upgrade`"
            );
        }

        if (role.Mode != ClusterMode.Standby && await new OwnerActivity(services, own, cancellationToken).IsRunningAsync())
        {
            throw new BackupException(
                ErrorCode.PreconditionFailed,
                $"a running cluster is using {own.Url}; stop it, or set tiering.url to an unused prefix"
            );
        }

        if (!request.IsPreview && !isClaimed)
        {
            await own.ClaimRemoteAsync(primary, cancellationToken);
        }

        if (!request.IsPreview && role.Source != source.Url)
        {
            await services.ChangeNewRoleAsync(ClusterMode.Standby, next => next with { Source = source.Url }, cancellationToken);
        }

        BackupReport report = BackupReport.Of(newest) with { PartitionsDone = 0 };
        int nodes = services.Metadata.Image.Brokers.Count;
        if (newest.Manifest.Image.Topics.Any(topic => topic.Settings.ReplicationFactor > nodes))
        {
            report = report with
            {
                Warnings =
                [
                    .. report.Warnings,
                    $"a promotion lowers replicationFactor to {nodes}, the number of nodes, and a failback keeps that",
                ],
            };
        }

        return details.Interval > TimeSpan.Zero && details.Interval <= TimeSpan.FromSeconds(10)
            ? report
            : report with
            {
                Warnings =
                [
                    .. report.Warnings,
                    "a forced promotion loses the writes since the primary's last backup; set backup.interval=1s on the primary",
                ],
            };
    }
}
