namespace GoQueue.Client;

/// <summary>The options of <see cref="GoQueueJobs.RunWorkerAsync"/>.</summary>
public sealed record JobWorkerOptions
{
    /// <summary>The names of the job queues, without patterns.</summary>
    public required IReadOnlyList<string> Queues { get; init; }

    /// <summary>The number of jobs that run concurrently in all queues together. Default 1; 1 to 10,000.</summary>
    public int Concurrency { get; init; } = 1;

    /// <summary>Changes the options of each queue's consumer, such as its handler timeout or a lower concurrency.</summary>
    public Func<GroupConsumerOptions, GroupConsumerOptions>? ConfigureConsumer { get; init; }
}
