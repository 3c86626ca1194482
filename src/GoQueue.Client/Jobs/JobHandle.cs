using System.Diagnostics;
using System.Text.Json;
using GoQueue.Contracts.V1;

namespace GoQueue.Client;

/// <summary>
/// Follows one job by its message id. Get a handle from <see cref="GoQueueJobs.EnqueueAsync"/>, or construct one from a stored id. The
/// topic needs a <see cref="TopicConfiguration.JobHistory"/>. This class is thread-safe.
/// </summary>
/// <param name="jobs">See <see cref="GoQueueClient.Jobs"/>.</param>
/// <param name="group">The group name.</param>
/// <param name="topic">The topic name.</param>
/// <param name="id">The message id.</param>
public sealed class JobHandle(IGoQueueJobs jobs, string group, string topic, string id)
{
    /// <summary>Bounds a wait that follows successors after its timeout, because the id may be replaced continuously.</summary>
    private const int MaxLateLookups = 100;

    private string? runId;
    private volatile JobHandle? latestSuccessor;

    /// <summary>The message id.</summary>
    public string Id => id;

    /// <summary>
    /// The run of a unique job that the handle follows. Set it to a stored <see cref="Job.RunId"/>, which needs format level 5. A handle
    /// from an enqueue learns it from its first response. Without it, a handle for a stored id follows the latest run.
    /// </summary>
    public string? RunId
    {
        get => Volatile.Read(ref runId);
        init => runId = value;
    }

    /// <summary>Whether the broker already had a job with this id. The handle then follows that job.</summary>
    public bool IsDuplicate { get; init; }

    /// <summary>The position that the publish has returned, which tells this job from later jobs with its id.</summary>
    public (int Partition, long Offset)? PublishedAt
    {
        get => Origin is { } origin ? (origin.Partition, origin.Offset) : null;
        init => Origin = value is var (partition, offset) ? new() { Partition = partition, Offset = offset } : null;
    }

    internal JobPosition? Origin { get; init; }

    /// <summary>The default options of <see cref="ResultAsync{T}"/>. Null uses camel-case names.</summary>
    public JsonSerializerOptions? Json { get; init; }

    /// <summary>Returns the job in its current state. A replaced run has <see cref="Job.ReplacedBy"/>. Error codes: UnknownJob.</summary>
    public Task<Job> GetAsync(CancellationToken cancellationToken = default) => LookUpAsync(TimeSpan.Zero, cancellationToken);

    /// <summary>Returns the handle of the run that has replaced this run, or null if there is none. Error codes: UnknownJob.</summary>
    public async Task<JobHandle?> GetSuccessorAsync(CancellationToken cancellationToken = default) =>
        SuccessorOf(await GetAsync(cancellationToken).ConfigureAwait(false));

    /// <summary>Returns the job when it has ended, or the pending job at the timeout. The wait follows a replaced run's successors.</summary>
    /// <param name="timeout">Null waits indefinitely.</param>
    /// <param name="cancellationToken">Cancels the wait, but not the job.</param>
    public async Task<Job> WaitAsync(TimeSpan? timeout = null, CancellationToken cancellationToken = default)
    {
        long started = Stopwatch.GetTimestamp();
        TimeSpan left = timeout ?? Timeout.InfiniteTimeSpan;
        JobHandle run = latestSuccessor ?? this;
        for (int lateLookups = 0; ; lateLookups += left == TimeSpan.Zero ? 1 : 0)
        {
            Job job = await run.LookUpAsync(left, cancellationToken).ConfigureAwait(false);
            if (SuccessorOf(job) is not { } successor || lateLookups >= MaxLateLookups)
            {
                return job;
            }

            // The next wait continues here, unless this handle follows the latest run of its id.
            run = successor;
            latestSuccessor = RunId is null ? null : run;
            if (left != Timeout.InfiniteTimeSpan)
            {
                left = TimeSpan.FromTicks(Math.Max(0, (timeout!.Value - Stopwatch.GetElapsedTime(started)).Ticks));
            }
        }
    }

    /// <summary>Cancels the job. A job that has ended stays unchanged, and the response has its actual state.</summary>
    public async Task<JobResult> CancelAsync(string? reason = null, CancellationToken cancellationToken = default)
    {
        JobTarget target = JobTarget.WithIds(group, topic, id) with { Origin = Origin, RunId = RunId };
        IReadOnlyList<JobResult> results = await jobs.CancelAsync(target, reason, cancellationToken).ConfigureAwait(false);
        Remember(results[0].Job);
        return results[0];
    }

    /// <summary>
    /// Waits until the job has finished, also through failovers. A replaced run has the result of its successor. Returns null if the
    /// handler has set no result.
    /// </summary>
    /// <param name="timeout">Null waits indefinitely.</param>
    /// <param name="cancellationToken">Cancels the wait, but not the job.</param>
    /// <exception cref="JobResultException">The job has not succeeded within the timeout, or its result is hidden.</exception>
    /// <exception cref="GoQueueException">UnknownJob, another permanent error, or no response within the timeout.</exception>
    public async Task<JsonElement?> ResultAsync(TimeSpan? timeout = null, CancellationToken cancellationToken = default)
    {
        Job job = await WaitAsync(timeout, cancellationToken).ConfigureAwait(false);
        if (job.State != JobState.Finished || job.ResultHidden)
        {
            throw new JobResultException(id, job);
        }

        return job.HasResult ? ResultJson.Parse(job.Result) : null;
    }

    /// <summary>Like <see cref="ResultAsync(TimeSpan?, CancellationToken)"/>, but deserializes the result or returns the default.</summary>
    /// <param name="timeout">Null waits indefinitely.</param>
    /// <param name="json">Null uses <see cref="Json"/>.</param>
    /// <param name="cancellationToken">Cancels the wait, but not the job.</param>
    public async Task<T?> ResultAsync<T>(
        TimeSpan? timeout = null,
        JsonSerializerOptions? json = null,
        CancellationToken cancellationToken = default
    )
    {
        JsonElement? result = await ResultAsync(timeout, cancellationToken).ConfigureAwait(false);
        return result is { } element ? ResultJson.Decode<T>(element, json ?? Json) : default;
    }

    private JobHandle? SuccessorOf(Job job) =>
        job.HasReplacedBy ? new JobHandle(jobs, group, topic, id) { RunId = job.ReplacedBy, Json = Json } : null;

    private async Task<Job> LookUpAsync(TimeSpan timeout, CancellationToken cancellationToken)
    {
        JobsGetRequest request = new()
        {
            Group = group,
            Topic = topic,
            MessageId = id,
            Origin = Origin,
        };
        if (RunId is { } known)
        {
            request.RunId = known;
        }

        Job job = await jobs.WaitAsync(request, timeout, cancellationToken).ConfigureAwait(false);
        Remember(job);
        return job;
    }

    private void Remember(Job? job)
    {
        if (Origin is not null && job is { HasRunId: true })
        {
            Interlocked.CompareExchange(ref runId, job.RunId, null);
        }
    }
}
