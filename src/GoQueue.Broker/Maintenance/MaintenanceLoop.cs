using GoQueue.Broker.PartitionLoops;
using GoQueue.Core.Scheduling;
using GoQueue.Metadata.Topics;

namespace GoQueue.Broker.Maintenance;

/// <summary>
/// Periodically applies retention, producer expiry and compaction to each partition in turn. Also retries partitions that failed to open
/// and removes stray replicas.
/// </summary>
internal sealed class MaintenanceLoop(
    BrokerOptions options,
    BrokerEnvironment environment,
    PartitionTable partitions,
    Func<CancellationToken, Task> surveyReaders,
    TombstoneChecks tombstones
)
{
    /// <summary>Partitions processed per work item.</summary>
    private const int ChunkSize = 100;

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        using PeriodicTimer timer = new(options.MaintenanceInterval, environment.Time);
        try
        {
            while (await timer.WaitForNextTickAsync(cancellationToken))
            {
                partitions.RequestDirectoryCheck();
                await surveyReaders(cancellationToken);
                foreach (PartitionLoop[] some in partitions.InOrder().Chunk(ChunkSize))
                {
                    cancellationToken.ThrowIfCancellationRequested();
                    await TaskWaiting.AllAsync(
                        await (environment.Openers ?? environment.Readers).RunAsync(() =>
                            Array.ConvertAll(some, static loop => loop.MaintainAsync(TurnsHere.Instance))
                        )
                    );
                    foreach (PartitionLoop loop in some.Where(static loop => loop.Topic.CleanupPolicy.Compacts()))
                    {
                        await CompactAsync(loop, cancellationToken);
                    }
                }

                await tombstones.RunAsync(partitions.InOrder(), cancellationToken);
            }
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            // Shutting down.
        }
    }

    private async Task CompactAsync(PartitionLoop loop, CancellationToken cancellationToken)
    {
        try
        {
            await loop.Maintenance.CompactAsync(tombstones.Guard(loop), options.CompactionBytesPerSecond, cancellationToken);
        }
        catch (IOException failure)
        {
            Log.MaintenanceFailed(environment.Logger, failure, loop.Partition);
        }
    }
}
