using GoQueue.Broker.Backups.Cuts;
using GoQueue.Core;
using GoQueue.Core.ObjectStores;
using GoQueue.Core.Peers;
using GoQueue.Core.Scheduling;
using GoQueue.Metadata;
using GoQueue.Metadata.Backups;
using GoQueue.Metadata.Commands;

namespace GoQueue.Broker.Backups.Standby;

/// <summary>
/// Reads the tiering store before a new cluster's first change. If the store names another region as the primary, the cluster becomes
/// passive. A new cluster whose store is unreachable accepts changes. Thread-safe.
/// </summary>
internal sealed class PassiveGuardLog(IMetadataLog log, BrokerEnvironment environment) : IMetadataLog
{
    /// <summary>The number of failed reads after which the store counts as unreachable. A first read is slow on a busy node.</summary>
    private const int MaxFailures = 3;

    private static readonly TimeSpan StoreTimeout = TimeSpan.FromSeconds(3);
    private static readonly ClusterRole Passive = new(1, ClusterMode.Passive);

    private volatile bool hasChecked;
    private int failures;

    public MetadataImage Image => log.Image;

    /// <summary>Whether the cluster is new and active, so that its store can make it passive.</summary>
    public bool Applies =>
        environment is { ObjectStore: not null, Backup: not null }
        && log.Image is { TopicCount: 0, Level: >= FeatureLevel.PassiveRole, Backup: null, Role.Mode: ClusterMode.Active } image
        && ClusterRole.CheckUnused(image) is null;

    public bool IsRoleKnown => hasChecked || !Applies;

    public ValueTask<Result<MetadataOutcome>> ProposeAsync(MetadataCommand command, CancellationToken cancellationToken) =>
        Applies && Passive.Check(command) is not null
            ? ProposeCheckedAsync(command, cancellationToken)
            : log.ProposeAsync(command, cancellationToken);

    public ValueTask<MetadataImage> WaitForChangeAsync(long seenVersion, CancellationToken cancellationToken) =>
        log.WaitForChangeAsync(seenVersion, cancellationToken);

    /// <summary>The log belongs to the node.</summary>
    public ValueTask DisposeAsync() => default;

    /// <summary>Returns an error if the cluster should be passive but is still active.</summary>
    public async Task<Error?> CheckAsync(CancellationToken cancellationToken)
    {
        bool? namesAnother = await NamesAnotherRegionAsync(cancellationToken);
        if (namesAnother == true && Applies)
        {
            ImportCommand command = new([
                BackupEntries.Encode(BackupEntries.Of(log.Image.Role.Next(ClusterMode.Passive)), log.Image.Level),
            ]);
            await log.ProposeAsync(command, cancellationToken);
            if (Applies)
            {
                return Passive.Rejection;
            }
        }

        if (namesAnother is not null || Interlocked.Increment(ref failures) >= MaxFailures)
        {
            hasChecked = true;
        }

        return null;
    }

    private async ValueTask<Result<MetadataOutcome>> ProposeCheckedAsync(MetadataCommand command, CancellationToken cancellationToken) =>
        await CheckAsync(cancellationToken) is { } rejection ? rejection : await log.ProposeAsync(command, cancellationToken);

    /// <summary>Returns null if the read fails.</summary>
    private async Task<bool?> NamesAnotherRegionAsync(CancellationToken cancellationToken)
    {
        using CancellationTokenSource timeout = new(StoreTimeout, environment.Time);
        try
        {
            Result<bool> read = await BackupSteps.CatchAsync(() => ReadAsync(timeout.Token)).UnlessCancelledAsync(timeout.Token);
            return read.IsOk ? read.Value : null;
        }
        catch (OperationCanceledException) when (timeout.IsCancellationRequested)
        {
            cancellationToken.ThrowIfCancellationRequested();
            return null;
        }
    }

    /// <summary>The first request is not retried, so that a store that is down delays no change.</summary>
    private async Task<bool> ReadAsync(CancellationToken cancellationToken)
    {
        BackupStore store = new(environment.ObjectStore!, environment.Time);
        StoredObject[] claims = (await store.Objects.ListAsync(Generation.Root, null, 1, cancellationToken)).OrThrow();
        return claims.Length > 0
            && await store.ListGenerationsAsync(cancellationToken) is [.., var newest]
            && (
                await store.IsRemoteAsync(newest, cancellationToken)
                || await new SwitchVotes(store, newest, cancellationToken).HasPromotionAsync()
            );
    }
}
