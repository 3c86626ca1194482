using GoQueue.Broker.Operations;
using GoQueue.Metadata;
using GoQueue.Replication;

namespace GoQueue.Broker.Backups.Cuts;

/// <summary>The dependencies that the backups and restores of one node share.</summary>
internal sealed record BackupServices(
    BrokerOptions Options,
    BrokerEnvironment Environment,
    IMetadataLog Metadata,
    IPartitionRequests Routes,
    RestoreRequests Restores
)
{
    /// <summary>Each concurrent copy can hold a range of 16 MiB. Together they use at most a quarter of the memory budget.</summary>
    private const int BudgetPerCopy = 64 << 20;

    public StoreClaims Claims { get; } = new(Environment, Metadata);

    public BackupLocations Locations { get; } = new(Environment);

    public TimeProvider Time => Environment.Time;

    /// <summary>The number of partitions that are copied concurrently.</summary>
    public int Concurrency => (int)Math.Clamp(Environment.Memory.MaxBytes / BudgetPerCopy, 1, Environment.Backup?.MaxConcurrency ?? 1);

    public bool IsController => Environment.Quorum is not { Status.IsLeader: false };

    /// <summary>A deliberate bug.</summary>
    public bool IgnoresCut => Options.Replication.Replica.Has(DeliberateBugs.IgnoreCut);

    /// <summary>Returns an image with everything that was committed before the call.</summary>
    public Task<MetadataImage> ReadMetadataAsync(CancellationToken cancellationToken) =>
        BackupSteps.RetryAsync(
            async () =>
                await BackupRequests.CheckClusterAsync(Environment, Metadata, cancellationToken) is { } error
                    ? throw new BackupException(error)
                    : Metadata.Image,
            Time,
            cancellationToken
        );
}
