using GoQueue.Broker.Replication;

namespace GoQueue.Broker.Tests;

public sealed class QueueWorkersTests
{
    private readonly QueueWorkers workers = new(limit: 1);
    private readonly List<QueueWorkers.Worker> started = [];
    private readonly TaskCompletionSource completion = new();

    [Fact]
    public void A_worker_that_found_the_queue_empty_is_replaced_before_its_task_completes()
    {
        workers.StartIfBelowLimit(DrainAsync);
        workers.StartIfBelowLimit(DrainAsync);
        Assert.Single(started).IsExiting = true;

        workers.StartIfBelowLimit(DrainAsync);

        Assert.Equal(2, started.Count);
        Assert.Equal(2, workers.ListTasks().Length);
    }

    [Fact]
    public void A_worker_that_ended_abnormally_is_replaced()
    {
        workers.StartIfBelowLimit(DrainAsync);
        completion.SetCanceled();

        workers.StartIfBelowLimit(DrainAsync);

        Assert.Equal(2, started.Count);
    }

    private Task DrainAsync(QueueWorkers.Worker worker)
    {
        started.Add(worker);
        return completion.Task;
    }
}
