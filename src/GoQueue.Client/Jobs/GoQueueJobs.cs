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

    private readonly GoQueueClient client;
    private readonly ClusterCaller caller;
    private readonly GoQueueClientOptions clientOptions;
    private readonly Lazy<GoQueueProducer> producer;
    private readonly ResultWaits waits = new();

    internal GoQueueJobs(GoQueueClient client, ClusterCaller caller, GoQueueClientOptions clientOptions)
    {
        this.client = client;
        this.caller = caller;
        this.clientOptions = clientOptions;
        producer = new(() => client.CreateProducer());
    }

    /// <summary>
    /// Creates a topic that keeps unprocessed jobs and has a job history, and a shared group with durable leases and 10 attempts over
    /// about three days. The call is idempotent, and keeps existing settings. Error codes: GroupTypeMismatch; InvalidConfiguration if the
    /// topic exists without a history, or the group exists for other topics.
    /// </summary>
    /// <param name="name">The topic name.</param>
    /// <param name="options">Null uses the defaults.</param>
    /// <param name="cancellationToken">Cancels the wait. A later call completes the queue.</param>
    public Task<TopicDescription> CreateQueueAsync(
        string name,
        JobQueueOptions? options = null,
        CancellationToken cancellationToken = default
    ) =>
        WithRetriesAsync(
            () => JobQueueSetup.RunAsync(client, caller.Nodes.Log, name, options ?? new(), cancellationToken),
            cancellationToken
        );

    /// <summary>Publishes a job and returns its handle. The client retries the publish without creating a duplicate.</summary>
    /// <param name="topic">The topic name.</param>
    /// <param name="message">The message. The client generates a missing id, unless the job is unique.</param>
    /// <param name="options">Null uses the defaults.</param>
    /// <param name="cancellationToken">Cancels the wait. The job may still be stored.</param>
    public async Task<JobHandle> EnqueueAsync(
        string topic,
        ProducerMessage message,
        EnqueueOptions? options = null,
        CancellationToken cancellationToken = default
    )
    {
        string id = message.MessageId ?? await producer.Value.NewMessageIdAsync(topic, cancellationToken).ConfigureAwait(false);
        ProducerMessage job = message with
        {
            IsUnique = message.IsUnique || options?.IsUnique == true,
            Replace = message.Replace || options?.Replace == true,
        };
        if (options?.Token is { } token)
        {
            job = job.NeedsToken
                ? job.WithUniqueToken(token)
                : throw new ArgumentException("Token requires IsUnique or Replace", nameof(options));
        }

        job = job.WithToken() with { MessageId = id };
        bool isDuplicate;
        JobPosition origin = new();
        if (options?.Delay is { Ticks: not 0 } delay)
        {
            DelayedReport report = await WithRetriesAsync(
                    () => client.Delayed.PublishAsync(topic, job, delay, cancellationToken),
                    cancellationToken
                )
                .ConfigureAwait(false);
            (isDuplicate, origin.Partition, origin.Offset) = (report.IsDuplicate, report.Partition, report.Offset);
        }
        else
        {
            Task<DeliveryReport> sending = producer.Value.SendAsync(topic, job, cancellationToken).AsTask();
            DeliveryReport report = await sending.WaitOrLeaveAsync(cancellationToken).ConfigureAwait(false);
            (isDuplicate, origin.Partition, origin.Offset) = (report.IsDuplicate, report.Partition, report.Offset);
        }

        // The duplicate of a generated id can only be a retry of this call.
        return new JobHandle(this, options?.Group ?? topic, topic, id)
        {
            IsDuplicate = isDuplicate && message.MessageId is not null,
            Origin = origin,
        };
    }

    /// <summary>
    /// Runs one handler for several job queues, which take turns for its concurrency. Each queue is polled as the group of its name. See
    /// <see cref="GoQueueGroupConsumer.RunAsync"/> for the outcomes. A permanent error of one queue stops all of them.
    /// </summary>
    /// <param name="options">The queues and the concurrency.</param>
    /// <param name="handler">Processes a job. <see cref="ConsumedMessage.Topic"/> is its queue.</param>
    /// <param name="stop">Stops the worker gracefully, without an exception.</param>
    /// <exception cref="ArgumentException">An option is out of range.</exception>
    public Task RunWorkerAsync(
        JobWorkerOptions options,
        Func<GroupMessage, CancellationToken, Task> handler,
        CancellationToken stop = default
    ) => JobWorker.RunAsync(client, options, handler, stop);

    /// <summary>Returns a job when it has ended, or the pending job at the timeout. The wait continues through failovers.</summary>
    /// <param name="request">The group, the topic, and the position or the message id.</param>
    /// <param name="timeout">Can be infinite. An unresponsive node can add one <see cref="GoQueueClientOptions.RequestTimeout"/>.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public async Task<Job> WaitAsync(JobsGetRequest request, TimeSpan timeout, CancellationToken cancellationToken = default)
    {
        TimeSpan limit = timeout == Timeout.InfiniteTimeSpan ? TimeSpan.MaxValue : timeout;
        ArgumentOutOfRangeException.ThrowIfLessThan(limit, TimeSpan.Zero, nameof(timeout));
        long started = clientOptions.Time.GetTimestamp();
        Job? job = null;
        for (int failures = 1; ; failures++)
        {
            try
            {
                job = await (limit > TimeSpan.Zero ? waits.TakeTurnAsync(PollAsync, cancellationToken) : PollAsync(0)).ConfigureAwait(
                    false
                );
                failures = 0;
            }
            catch (GoQueueException failure) when (failure.IsRetriable && (job is not null || MillisLeft() > 0))
            {
                caller.Nodes.Log.Retrying("The wait for a job", request.Topic, failure);
            }

            if (job is not null && (!job.IsPending || MillisLeft() <= 0))
            {
                return job;
            }

            await Task.Delay(Backoff.After(failures + 1, clientOptions), clientOptions.Time, cancellationToken).ConfigureAwait(false);
        }

        Task<Job> PollAsync(int maxMillis)
        {
            double longest = Math.Min(maxMillis, clientOptions.RequestTimeout.TotalMilliseconds / 2);
            JobsGetRequest poll = new(request) { WaitMs = (int)Math.Clamp(MillisLeft(), 0, longest) };
            if (job is { HasRunId: true } && poll.HasMessageId)
            {
                poll.RunId = job.RunId;
            }

            return GetAsync(poll, cancellationToken);
        }

        double MillisLeft() => Math.Ceiling((limit - clientOptions.Time.GetElapsedTime(started)).TotalMilliseconds);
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

    /// <summary>
    /// Enumerates the jobs in a state by topic, partition and offset, and fetches the pages as needed. If a partition is unavailable, the
    /// enumeration fails with NotLeader after the jobs of the other partitions.
    /// </summary>
    /// <param name="group">The group name.</param>
    /// <param name="state">Any state from waiting to dead. With a job history also finished or cancelled, newest first.</param>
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

    /// <summary>
    /// Returns the job whose message has an id. An id is known for the topic's job history, or else for its deduplication window. Error
    /// codes: UnknownJob.
    /// </summary>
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
            if (jobs.RunId is not null)
            {
                request.RunId = jobs.RunId;
            }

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
            if (jobs.RunId is not null)
            {
                request.RunId = jobs.RunId;
            }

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
                Origin = jobs.Origin,
                Positions = { jobs.Positions },
                MessageIds = { jobs.MessageIds },
                Selection = selection,
                DryRun = jobs.IsDryRun,
            };
            if (jobs.RunId is not null)
            {
                request.RunId = jobs.RunId;
            }

            if (reason is not null)
            {
                request.Reason = reason;
            }

            JobsCancelResponse response = await CallAsync("Cancel", request, JobsCancelResponse.Parser, cancellationToken)
                .ConfigureAwait(false);
            return (response.Results, response.NextPageToken);
        });

    internal ValueTask CloseAsync() => producer.IsValueCreated ? producer.Value.DisposeAsync() : default;

    private async Task<T> WithRetriesAsync<T>(Func<Task<T>> call, CancellationToken cancellationToken)
    {
        long started = clientOptions.Time.GetTimestamp();
        for (int failures = 1; ; failures++)
        {
            try
            {
                return await call().ConfigureAwait(false);
            }
            catch (GoQueueException failure)
                when (failure.IsRetriable && clientOptions.Time.GetElapsedTime(started) < clientOptions.RequestTimeout)
            {
                await Task.Delay(Backoff.After(failures, clientOptions), clientOptions.Time, cancellationToken).ConfigureAwait(false);
            }
        }
    }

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
        List<UnavailablePartition> unavailable = [];
        do
        {
            JobsListResponse page = await ListPageAsync(request, cancellationToken).ConfigureAwait(false);
            unavailable.AddRange(page.Unavailable);
            foreach (Job job in page.Jobs)
            {
                yield return job;
            }

            request.PageToken = page.NextPageToken;
        } while (request.PageToken.Length > 0);

        IncompleteResult.ThrowIfAny(unavailable);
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
