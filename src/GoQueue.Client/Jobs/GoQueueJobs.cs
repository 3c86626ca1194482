using System.Runtime.CompilerServices;
using Google.Protobuf;
using GoQueue.Client.Transport;
using GoQueue.Contracts.V1;

namespace GoQueue.Client;

/// <summary>
/// Shows and controls the single jobs of a shared group. An action affects one group and is safe to repeat. A job that it does not apply
/// to stays unchanged, and its result has the actual state. This class is thread-safe. Failures throw <see cref="GoQueueException"/>, also
/// if only some partitions have failed.
/// </summary>
public sealed class GoQueueJobs : IGoQueueJobs
{
    private const string Service = "/goqueue.v1.Jobs/";
    private const int PageSize = 200;

    private readonly ClusterCaller caller;

    internal GoQueueJobs(ClusterCaller caller)
    {
        this.caller = caller;
    }

    /// <summary>Counts the jobs of a group by state.</summary>
    /// <param name="group">The group name.</param>
    /// <param name="topic">Null counts all topics of the group.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public Task<JobsCountResponse> CountAsync(string group, string? topic = null, CancellationToken cancellationToken = default)
    {
        JobsCountRequest request = new() { Group = group };
        if (topic is not null)
        {
            request.Topic = topic;
        }

        return CallAsync("Count", request, JobsCountResponse.Parser, cancellationToken);
    }

    /// <summary>Returns one page of the jobs in a state. A page with a next token can be short or empty.</summary>
    /// <param name="request">The group, the state, and optional filters.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public Task<JobsListResponse> ListPageAsync(JobsListRequest request, CancellationToken cancellationToken = default) =>
        CallAsync("List", request, JobsListResponse.Parser, cancellationToken);

    /// <summary>Enumerates the jobs in a state by topic, partition and offset, and fetches the pages as needed.</summary>
    /// <param name="group">The group name.</param>
    /// <param name="state">Any state from waiting to dead.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public IAsyncEnumerable<Job> ListAsync(string group, JobState state, CancellationToken cancellationToken = default) =>
        EnumerateAsync(
            new JobsListRequest
            {
                Group = group,
                State = state,
                PageSize = PageSize,
            },
            cancellationToken
        );

    /// <summary>Returns the job at a position. Error codes: UnknownJob.</summary>
    /// <param name="group">The group name.</param>
    /// <param name="topic">The topic name.</param>
    /// <param name="partition">The partition of the job.</param>
    /// <param name="offset">The offset of the job.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public Task<Job> GetAsync(string group, string topic, int partition, long offset, CancellationToken cancellationToken = default) =>
        GetAsync(
            new JobsGetRequest
            {
                Group = group,
                Topic = topic,
                Position = new JobPosition { Partition = partition, Offset = offset },
            },
            cancellationToken
        );

    /// <summary>Returns the job whose message has an id. Error codes: UnknownJob, also after the topic's deduplication window.</summary>
    /// <param name="group">The group name.</param>
    /// <param name="topic">The topic name.</param>
    /// <param name="messageId">See <see cref="ProducerMessage.MessageId"/>.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public Task<Job> FindAsync(string group, string topic, string messageId, CancellationToken cancellationToken = default) =>
        GetAsync(
            new JobsGetRequest
            {
                Group = group,
                Topic = topic,
                MessageId = messageId,
            },
            cancellationToken
        );

    /// <summary>Makes retrying and snoozed jobs due now. Their attempt counts stay.</summary>
    /// <param name="jobs">The jobs.</param>
    /// <param name="cancellationToken">Cancels the wait. Jobs may still be changed.</param>
    public Task<IReadOnlyList<JobResult>> RetryAsync(JobTarget jobs, CancellationToken cancellationToken = default) =>
        ApplyAsync(jobs, async selection =>
        {
            JobsRetryRequest request = new()
            {
                Group = jobs.Group,
                Topic = jobs.Topic,
                Positions = { jobs.Positions },
                MessageIds = { jobs.MessageIds },
                Selection = selection,
                DryRun = jobs.IsDryRun,
            };
            JobsRetryResponse response = await CallAsync("Retry", request, JobsRetryResponse.Parser, cancellationToken)
                .ConfigureAwait(false);
            return (response.Results, response.NextPageToken);
        });

    /// <summary>Moves jobs that are not running to the dead-letter topic.</summary>
    /// <param name="jobs">The jobs.</param>
    /// <param name="reason">Stored with the dead-lettered message or in the trace.</param>
    /// <param name="cancellationToken">Cancels the wait. Jobs may still be changed.</param>
    public Task<IReadOnlyList<JobResult>> DeadLetterAsync(
        JobTarget jobs,
        string? reason = null,
        CancellationToken cancellationToken = default
    ) => ApplyAsync(jobs, async selection =>
        {
            JobsDeadLetterRequest request = new()
            {
                Group = jobs.Group,
                Topic = jobs.Topic,
                Positions = { jobs.Positions },
                MessageIds = { jobs.MessageIds },
                Selection = selection,
                DryRun = jobs.IsDryRun,
            };
            if (reason is not null)
            {
                request.Reason = reason;
            }

            JobsDeadLetterResponse response = await CallAsync("DeadLetter", request, JobsDeadLetterResponse.Parser, cancellationToken)
                .ConfigureAwait(false);
            return (response.Results, response.NextPageToken);
        });

    /// <summary>Cancels jobs for one group. The handler of a running job is cancelled at its next lease renewal.</summary>
    /// <param name="jobs">The jobs.</param>
    /// <param name="reason">Stored with the dead-lettered message or in the trace.</param>
    /// <param name="cancellationToken">Cancels the wait. Jobs may still be changed.</param>
    public Task<IReadOnlyList<JobResult>> CancelAsync(
        JobTarget jobs,
        string? reason = null,
        CancellationToken cancellationToken = default
    ) => ApplyAsync(jobs, async selection =>
        {
            JobsCancelRequest request = new()
            {
                Group = jobs.Group,
                Topic = jobs.Topic,
                Positions = { jobs.Positions },
                MessageIds = { jobs.MessageIds },
                Selection = selection,
                DryRun = jobs.IsDryRun,
            };
            if (reason is not null)
            {
                request.Reason = reason;
            }

            JobsCancelResponse response = await CallAsync("Cancel", request, JobsCancelResponse.Parser, cancellationToken)
                .ConfigureAwait(false);
            return (response.Results, response.NextPageToken);
        });

    /// <param name="send">Sends one request. It returns an empty token after the last page.</param>
    private static async Task<IReadOnlyList<JobResult>> ApplyAsync(
        JobTarget jobs,
        Func<JobSelection?, Task<(IReadOnlyList<JobResult> Results, string Next)>> send
    )
    {
        ArgumentNullException.ThrowIfNull(jobs);
        List<JobResult> all = [];
        JobSelection? selection = jobs.Selection;
        do
        {
            (IReadOnlyList<JobResult> results, string next) = await send(selection).ConfigureAwait(false);
            all.AddRange(results);
            if (results.FirstOrDefault(static result => result.HasError) is { } failed)
            {
                int changed = all.Count(static result => result.Changed);
                throw new GoQueueException(
                    (Core.ErrorCode)failed.Error,
                    $"{failed.Detail} ({changed} other jobs were changed; it is safe to repeat the action)"
                );
            }

            selection = next.Length > 0 ? new JobSelection(selection) { PageToken = next } : null;
        } while (selection is not null);

        return all;
    }

    private async IAsyncEnumerable<Job> EnumerateAsync(
        JobsListRequest request,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        do
        {
            JobsListResponse page = await ListPageAsync(request, cancellationToken).ConfigureAwait(false);
            foreach (Job job in page.Jobs)
            {
                yield return job;
            }

            request.PageToken = page.NextPageToken;
        } while (request.PageToken.Length > 0);
    }

    private async Task<Job> GetAsync(JobsGetRequest request, CancellationToken cancellationToken) =>
        (await CallAsync("Get", request, JobsGetResponse.Parser, cancellationToken).ConfigureAwait(false)).Job;

    private Task<TResponse> CallAsync<TResponse>(
        string method,
        IMessage request,
        MessageParser<TResponse> parser,
        CancellationToken cancellationToken
    )
        where TResponse : IMessage<TResponse> => caller.CallAsync(Service + method, request, parser, isRepeatable: true, cancellationToken);
}
