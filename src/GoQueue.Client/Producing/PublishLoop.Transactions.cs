namespace GoQueue.Client.Producing;

internal sealed partial class PublishLoop
{
    private GoQueueException? brokenBy; // set when part of the transaction failed, so that the rest must fail too

    /// <summary>Fails the transaction's pending batches and completes when none remain. Thread-safe.</summary>
    public Task LeaveTransactionAsync(GoQueueException because)
    {
        TaskCompletionSource left = new(TaskCreationOptions.RunContinuationsAsynchronously);
        Post(() =>
        {
            FailAll(because);
            left.SetResult();
        });
        return left.Task;
    }

    /// <summary>Sends the batches that were held open. With a linger time, the loop finds them in its queue. Thread-safe.</summary>
    public void SendDrafts() =>
        Post(() =>
        {
            TakeNewPartitions();
            foreach (PartitionQueue partition in context.Options.Linger == TimeSpan.Zero ? partitions : [])
            {
                Schedule(partition);
            }
        });

    private void EndBrokenTransaction()
    {
        if (brokenBy is { } because)
        {
            FailAll(because);
        }
    }

    private void FailAll(GoQueueException because)
    {
        foreach (PartitionQueue partition in partitions)
        {
            partition.Route.FailMisplaced(because); // otherwise the next transaction would send them
        }

        settledSomething = true;
        TakeNewPartitions();
        foreach (PartitionQueue partition in partitions)
        {
            FailPartition(partition, because);
            partition.Accept(0);
        }

        brokenBy = null;
    }
}
