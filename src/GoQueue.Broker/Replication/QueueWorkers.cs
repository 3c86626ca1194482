namespace GoQueue.Broker.Replication;

/// <summary>Limits the number of tasks that drain one queue. Use it and its workers only under the lock of that queue.</summary>
internal sealed class QueueWorkers(int limit)
{
    private readonly List<Worker> workers = [];

    /// <summary>Call this after adding an item to the queue.</summary>
    /// <param name="drain">Processes items until the queue is empty.</param>
    public void StartIfBelowLimit(Func<Worker, Task> drain)
    {
        workers.RemoveAll(static worker => worker.Completion.IsCompleted);
        if (workers.Count(static worker => !worker.IsExiting) < limit)
        {
            Worker started = new();
            started.Completion = drain(started);
            workers.Add(started);
        }
    }

    /// <summary>Returns the tasks to await at shutdown.</summary>
    public Task[] ListTasks() => [.. workers.Select(static worker => worker.Completion)];

    internal sealed class Worker
    {
        public Task Completion { get; set; } = Task.CompletedTask;

        /// <summary>
        /// The worker sets this when it finds the queue empty. Its task completes later, outside the lock, and an item that is added in
        /// between needs another worker.
        /// </summary>
        public bool IsExiting { get; set; }
    }
}
