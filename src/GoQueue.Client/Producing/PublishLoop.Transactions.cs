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

    /// <summary>Schedules the batches that were held open. Thread-safe.</summary>
    public void SendDrafts()
    {
        if (context.Options.Linger > TimeSpan.Zero)
        {
            signal.Set(); // the loop finds them among the lingering batches
            return;
        }

        Post(() =>
        {
            TakeNewPartitions();
            foreach (PartitionQueue partition in partitions)
            {
                Schedule(partition);
            }
        });
    }

    private void EndBrokenTransaction()
    {
        if (brokenBy is { } because)
        {
            FailAll(because);
        }
    }

    private void FailAll(GoQueueException because)
    {
        TakeNewPartitions();
        foreach (PartitionQueue partition in partitions)
        {
            FailPartition(partition, because);
            partition.Accept(0);
        }

        brokenBy = null;
    }
}
