using GoQueue.Contracts.V1;

namespace GoQueue.Client;

/// <summary>The members of <see cref="GoQueueJobs"/>, for dependency injection and mocks.</summary>
public interface IGoQueueJobs
{
    /// <inheritdoc cref="GoQueueJobs.CountAsync"/>
    Task<JobsCountResponse> CountAsync(string group, string? topic = null, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="GoQueueJobs.ListPageAsync"/>
    Task<JobsListResponse> ListPageAsync(JobsListRequest request, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="GoQueueJobs.ListAsync"/>
    IAsyncEnumerable<Job> ListAsync(string group, JobState state, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="GoQueueJobs.GetAsync(string, string, int, long, CancellationToken)"/>
    Task<Job> GetAsync(string group, string topic, int partition, long offset, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="GoQueueJobs.FindAsync"/>
    Task<Job> FindAsync(string group, string topic, string messageId, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="GoQueueJobs.RetryAsync"/>
    Task<IReadOnlyList<JobResult>> RetryAsync(JobTarget jobs, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="GoQueueJobs.DeadLetterAsync"/>
    Task<IReadOnlyList<JobResult>> DeadLetterAsync(JobTarget jobs, string? reason = null, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="GoQueueJobs.CancelAsync"/>
    Task<IReadOnlyList<JobResult>> CancelAsync(JobTarget jobs, string? reason = null, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="GoQueueJobs.CreateQueueAsync"/>
    Task<TopicDescription> CreateQueueAsync(string name, JobQueueOptions? options = null, CancellationToken cancellationToken = default) =>
        throw MissingMember.Of(this);

    /// <inheritdoc cref="GoQueueJobs.EnqueueAsync"/>
    Task<JobHandle> EnqueueAsync(
        string topic,
        ProducerMessage message,
        EnqueueOptions? options = null,
        CancellationToken cancellationToken = default
    ) => throw MissingMember.Of(this);

    /// <inheritdoc cref="GoQueueJobs.RunWorkerAsync"/>
    Task RunWorkerAsync(JobWorkerOptions options, Func<GroupMessage, CancellationToken, Task> handler, CancellationToken stop = default) =>
        throw MissingMember.Of(this);

    /// <inheritdoc cref="GoQueueJobs.WaitAsync"/>
    Task<Job> WaitAsync(JobsGetRequest request, TimeSpan timeout, CancellationToken cancellationToken = default) =>
        throw MissingMember.Of(this);
}
