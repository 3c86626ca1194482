using GoQueue.Broker.PartitionLoops;
using GoQueue.Broker.Transactions;
using GoQueue.Core;

namespace GoQueue.Broker.Delivery;

/// <summary>
/// Takes back leases whose time is over though nobody asks for messages, so that what fails for good reaches the dead letters; and tells coordinators of transactions that stay open.
/// </summary>
internal sealed class DeliveryRounds(BrokerEnvironment environment, PartitionTable partitions, DeliveryTable deliveries, TransactionTable transactions)
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(200);

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        using PeriodicTimer timer = new(Interval, environment.Rounds);
        try
        {
            while (await timer.WaitForNextTickAsync(cancellationToken))
            {
                deliveries.Sweep(LeadershipOf);
                transactions.Sweep(LeadershipOf);
            }
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            // the end is asked for
        }
    }

    private LeaderEpoch LeadershipOf(TopicPartition partition) => partitions.TryGet(partition, out PartitionLoop? loop, out _) ? loop.LeadingEpoch : LeaderEpoch.None;
}
