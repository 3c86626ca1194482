using GoQueue.Broker.PartitionLoops;
using GoQueue.Core;

namespace GoQueue.Broker.Replication.Following;

/// <summary>A FIFO job queue with bounded concurrency and at most one running job per partition.</summary>
/// <param name="maxUnderWay">At least 1.</param>
/// <param name="work">The job. It must honour cancellation and report its own failures.</param>
internal sealed class PartitionJobs(int maxUnderWay, Func<PartitionLoop, CancellationToken, Task> work)
{
    private readonly Lock gate = new();
    private readonly Queue<PartitionLoop> waiting = new();
    private readonly Dictionary<TopicPartition, PartitionLoop?> known = []; // queued or running; non-null if requested again while running
    private readonly HashSet<TopicPartition> working = [];
    private readonly QueueWorkers workers = new(maxUnderWay);
    private readonly CancellationTokenSource stopping = new();

    /// <summary>
    /// Queues a job unless one is already queued. If one is running, it runs again afterwards, because the job itself can trigger the next
    /// request before it finishes. Thread-safe.
    /// </summary>
    public void Add(PartitionLoop loop)
    {
        lock (gate)
        {
            if (stopping.IsCancellationRequested)
            {
                return;
            }

            if (known.ContainsKey(loop.Partition))
            {
                known[loop.Partition] = working.Contains(loop.Partition) ? loop : null;
                return;
            }

            Enqueue(loop);
            workers.StartIfBelowLimit(WorkAsync);
        }
    }

    public async Task StopAsync()
    {
        Task[] all;
        lock (gate)
        {
            stopping.Cancel();
            waiting.Clear();
            all = workers.ListTasks();
        }

        await Core.Scheduling.TaskWaiting.AllAsync(all);
        stopping.Dispose();
    }

    private async Task WorkAsync(QueueWorkers.Worker worker)
    {
        await Task.Yield(); // do not run inline on the partition loop
        while (Next(worker) is { } loop)
        {
            try
            {
                await work(loop, stopping.Token);
            }
            finally
            {
                Done(loop.Partition);
            }
        }
    }

    private PartitionLoop? Next(QueueWorkers.Worker worker)
    {
        lock (gate)
        {
            if (!waiting.TryDequeue(out PartitionLoop? loop))
            {
                worker.IsExiting = true;
                return null;
            }

            working.Add(loop.Partition);
            return loop;
        }
    }

    private void Done(TopicPartition partition)
    {
        lock (gate)
        {
            working.Remove(partition);
            known.Remove(partition, out PartitionLoop? again);
            if (again is not null && !stopping.IsCancellationRequested)
            {
                Enqueue(again);
            }
        }
    }

    private void Enqueue(PartitionLoop loop)
    {
        known.Add(loop.Partition, null);
        waiting.Enqueue(loop);
    }
}
