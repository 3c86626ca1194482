using GoQueue.Broker.PartitionLoops;

namespace GoQueue.Broker.Maintenance;

/// <summary>
/// Verifies stored data in the background, to find corruption while other replicas are still intact. Separate from
/// <see cref="MaintenanceLoop"/> so that a slow, rate-limited pass does not delay retention.
/// </summary>
internal sealed class ScrubLoop(BrokerOptions options, BrokerEnvironment environment, PartitionTable partitions)
{
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        using PeriodicTimer timer = new(options.MaintenanceInterval, environment.Time);
        try
        {
            while (await timer.WaitForNextTickAsync(cancellationToken))
            {
                if (options.ScrubBytesPerSecond == 0)
                {
                    continue; // currently disabled
                }

                foreach (PartitionLoop loop in partitions.InOrder().TakeWhile(_ => options.ScrubBytesPerSecond > 0))
                {
                    cancellationToken.ThrowIfCancellationRequested();
                    await ScrubAsync(loop, cancellationToken);
                }

                environment.Metrics.ScrubRoundEnded();
            }
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            // Shutting down.
        }
    }

    private async Task ScrubAsync(PartitionLoop loop, CancellationToken cancellationToken)
    {
        try
        {
            await loop.Maintenance.ScrubAsync(options.ScrubBytesPerSecond, options.ScrubInterval, cancellationToken);
        }
        catch (IOException failure)
        {
            Log.MaintenanceFailed(environment.Logger, failure, loop.Partition);
        }
    }
}
