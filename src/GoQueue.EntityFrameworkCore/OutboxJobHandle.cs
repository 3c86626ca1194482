using System.Diagnostics;
using System.Text.Json;
using GoQueue.Client;
using GoQueue.Contracts.V1;
using GoQueue.Core.Records;
using ErrorCode = GoQueue.Core.ErrorCode;

namespace GoQueue.EntityFrameworkCore;

/// <param name="Token">The token of a unique job, or null.</param>
internal sealed record OutboxJob(string Group, string Topic, string Id, string? Token);

/// <summary>
/// Follows a job from its outbox row to its end. After the relay has published the row, it behaves like a <see cref="JobHandle"/>. It does
/// not use the context that created it. This class is thread-safe.
/// </summary>
public sealed class OutboxJobHandle
{
    private const double MinPollMillis = 10;
    private const double MaxPollMillis = 5000;

    private readonly IOutboxStore store;
    private readonly IGoQueueJobs jobs;
    private readonly OutboxJob job;
    private JobHandle? published;
    private volatile bool isSaved = true;

    internal OutboxJobHandle(IOutboxStore store, IGoQueueJobs jobs, OutboxJob job) =>
        (this.store, this.jobs, this.job) = (store, jobs, job);

    /// <summary>The message id. With tenants, an id from the options becomes <c>TENANT/ID</c>.</summary>
    public string Id => job.Id;

    internal bool IsSaved
    {
        get => isSaved;
        set => isSaved = value;
    }

    /// <summary>Returns the job in its current state. While its row exists, the job is waiting, with partition and offset -1.</summary>
    public async Task<Job> GetAsync(CancellationToken cancellationToken = default)
    {
        if (await FindWaitingAsync(cancellationToken).ConfigureAwait(false) is { } waiting)
        {
            return waiting;
        }

        return await FollowAsync(handle => handle.GetAsync(cancellationToken), changes: false, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Returns the handle of the run that has replaced this run. Null if there is none, or while the row exists.</summary>
    public async Task<JobHandle?> GetSuccessorAsync(CancellationToken cancellationToken = default)
    {
        Job current = await GetAsync(cancellationToken).ConfigureAwait(false);
        return current.HasReplacedBy ? new JobHandle(jobs, job.Group, job.Topic, Id) { RunId = current.ReplacedBy } : null;
    }

    /// <summary>Waits for the relay, and cancels the job. A worker can start the job first. Error codes: UnknownJob.</summary>
    public async Task<JobResult> CancelAsync(string? reason = null, CancellationToken cancellationToken = default)
    {
        await AwaitRelayAsync(null, cancellationToken).ConfigureAwait(false);
        return await FollowAsync(CancelKnownAsync, changes: true, cancellationToken).ConfigureAwait(false);

        async Task<JobResult> CancelKnownAsync(JobHandle handle)
        {
            JobResult result = await handle.CancelAsync(reason, cancellationToken).ConfigureAwait(false);
            return result.Job.State == JobState.Unspecified
                ? throw GoQueueModelFactory.Exception(ErrorCode.UnknownJob, result.Detail)
                : result;
        }
    }

    /// <inheritdoc cref="JobHandle.ResultAsync(TimeSpan?, CancellationToken)"/>
    public async Task<JsonElement?> ResultAsync(TimeSpan? timeout = null, CancellationToken cancellationToken = default)
    {
        TimeSpan? left = await AwaitRelayAsync(timeout, cancellationToken).ConfigureAwait(false);
        return await FollowAsync(handle => handle.ResultAsync(left, cancellationToken), changes: false, cancellationToken)
            .ConfigureAwait(false);
    }

    /// <inheritdoc cref="JobHandle.ResultAsync{T}"/>
    public async Task<T?> ResultAsync<T>(
        TimeSpan? timeout = null,
        JsonSerializerOptions? json = null,
        CancellationToken cancellationToken = default
    )
    {
        TimeSpan? left = await AwaitRelayAsync(timeout, cancellationToken).ConfigureAwait(false);
        return await FollowAsync(handle => handle.ResultAsync<T>(left, json, cancellationToken), changes: false, cancellationToken)
            .ConfigureAwait(false);
    }

    private async Task<Job?> FindWaitingAsync(CancellationToken cancellationToken)
    {
        if (!IsSaved)
        {
            throw new InvalidOperationException("The job is not in the outbox yet; call SaveChanges and commit before you use its handle");
        }

        return published is null ? await store.FindWaitingAsync(job.Topic, Id, job.Token, cancellationToken).ConfigureAwait(false) : null;
    }

    /// <summary>Returns the rest of the timeout; null means no limit.</summary>
    private async Task<TimeSpan?> AwaitRelayAsync(TimeSpan? timeout, CancellationToken cancellationToken)
    {
        TimeSpan? limit = timeout == Timeout.InfiniteTimeSpan ? null : timeout;
        ArgumentOutOfRangeException.ThrowIfLessThan(limit.GetValueOrDefault(), TimeSpan.Zero, nameof(timeout));
        long started = Stopwatch.GetTimestamp();
        while (await FindWaitingAsync(cancellationToken).ConfigureAwait(false) is { } waiting)
        {
            if (Left() == TimeSpan.Zero)
            {
                throw new JobResultException(Id, waiting);
            }

            // The queries become rarer, so that an outage of the broker does not load the database.
            double millis = Math.Clamp(Stopwatch.GetElapsedTime(started).TotalMilliseconds / 4, MinPollMillis, MaxPollMillis);
            TimeSpan delay = TimeSpan.FromMilliseconds(Math.Min(millis, Left()?.TotalMilliseconds + 1 ?? millis));
            await Task.Delay(delay, cancellationToken).ConfigureAwait(false);
        }

        return Left();

        TimeSpan? Left() => limit is { } time ? TimeSpan.FromTicks(Math.Max(0, (time - Stopwatch.GetElapsedTime(started)).Ticks)) : null;
    }

    /// <summary>
    /// Calls the handle of the row's own run. If the broker has never had this run, a read follows the run that had the id at the first
    /// call, and a change fails, because the row may have been rolled back.
    /// </summary>
    private async Task<T> FollowAsync<T>(Func<JobHandle, Task<T>> call, bool changes, CancellationToken cancellationToken)
    {
        JobHandle handle = Volatile.Read(ref published) ?? await FindAsync(cancellationToken).ConfigureAwait(false);
        handle = Interlocked.CompareExchange(ref published, handle, null) ?? handle;
        return changes && handle.IsDuplicate
            ? throw GoQueueModelFactory.Exception(
                ErrorCode.UnknownJob,
                $"the outbox row has started no run of job {Id}: it was a duplicate or was rolled back; cancel another run by its id"
            )
            : await call(handle).ConfigureAwait(false);
    }

    private async Task<JobHandle> FindAsync(CancellationToken cancellationToken)
    {
        JobHandle latest = new(jobs, job.Group, job.Topic, Id);
        if (job.Token is not { } token)
        {
            return latest;
        }

        JobHandle own = new(jobs, job.Group, job.Topic, Id) { RunId = UniqueJob.RunIdOf(token, Id) };
        try
        {
            await own.GetAsync(cancellationToken).ConfigureAwait(false);
            return own;
        }
        catch (GoQueueException failure) when (failure.Code == ErrorCode.InvalidArgument)
        {
            return latest; // the cluster has no run ids
        }
        catch (GoQueueException failure) when (failure.Code == ErrorCode.UnknownJob)
        {
            Job other = await latest.GetAsync(cancellationToken).ConfigureAwait(false);
            return new JobHandle(jobs, job.Group, job.Topic, Id)
            {
                RunId = other.HasRunId ? other.RunId : null,
                IsDuplicate = other.RunId != own.RunId,
            };
        }
    }
}
