using Google.Protobuf;
using GoQueue.Client.Transport;
using GoQueue.Contracts.V1;
using GoQueue.Core;

namespace GoQueue.Client;

/// <summary>
/// Manages recurring schedules. Each occurrence publishes exactly one message, even if brokers fail. Each method makes one call to any node
/// within <see cref="GoQueueClientOptions.RequestTimeout"/>. This class is thread-safe. Failures throw <see cref="GoQueueException"/>.
/// </summary>
public sealed class GoQueueSchedules : IGoQueueSchedules
{
    private const string Service = "/goqueue.v1.Schedules/";

    private readonly ClusterCaller caller;

    internal GoQueueSchedules(ClusterCaller caller)
    {
        this.caller = caller;
    }

    /// <summary>
    /// Creates a schedule. The call is idempotent for the same rule and message, so an application can make it at startup.
    /// </summary>
    /// <param name="topic">The topic name.</param>
    /// <param name="name">A name that is unique in the topic: 1 to 249 characters from <c>A-Z a-z 0-9 . _ -</c>.</param>
    /// <param name="rule">The interval or cron expression.</param>
    /// <param name="message">The message to publish at each occurrence.</param>
    /// <param name="cancellationToken">Cancels the wait. The schedule may still be created.</param>
    public async Task<ScheduleDescription> CreateAsync(
        string topic,
        string name,
        ScheduleRule rule,
        ProducerMessage message,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentNullException.ThrowIfNull(rule);
        SchedulesCreateRequest request = new()
        {
            Topic = topic,
            Name = name,
            Rule = rule.ToWire(),
            Message = WireMessage.Of(message.ForSchedule()),
        };
        if (message.Partition is { } partition)
        {
            request.Partition = partition;
        }

        return ScheduleDescription.Of(
            (await CallAsync("Create", request, SchedulesCreateResponse.Parser, cancellationToken).ConfigureAwait(false)).Schedule
        );
    }

    /// <summary>
    /// Creates a schedule, or replaces the rule and message of the schedule with this name. An unchanged rule keeps the next run time.
    /// Use this method at application startup.
    /// </summary>
    /// <param name="topic">The topic name.</param>
    /// <param name="name">A name that is unique in the topic: 1 to 249 characters from <c>A-Z a-z 0-9 . _ -</c>.</param>
    /// <param name="rule">The interval or cron expression.</param>
    /// <param name="message">The message to publish at each occurrence.</param>
    /// <param name="cancellationToken">Cancels the wait. The schedule may still be stored.</param>
    public async Task<ScheduleDescription> UpsertAsync(
        string topic,
        string name,
        ScheduleRule rule,
        ProducerMessage message,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentNullException.ThrowIfNull(rule);
        SchedulesUpsertRequest request = new()
        {
            Topic = topic,
            Name = name,
            Rule = rule.ToWire(),
            Message = WireMessage.Of(message.ForSchedule()),
        };
        if (message.Partition is { } partition)
        {
            request.Partition = partition;
        }

        return ScheduleDescription.Of(
            (await CallAsync("Upsert", request, SchedulesUpsertResponse.Parser, cancellationToken).ConfigureAwait(false)).Schedule
        );
    }

    /// <summary>
    /// Lists the schedules of a topic, ordered by name, without their messages. Error codes: NotLeader if a partition is unavailable.
    /// </summary>
    /// <param name="topic">The topic name.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public async Task<IReadOnlyList<ScheduleDescription>> ListAsync(string topic, CancellationToken cancellationToken = default) =>
        (await ListAvailableAsync(topic, cancellationToken).ConfigureAwait(false)).Complete().Items;

    /// <summary>Lists the schedules in the available partitions of a topic, and names the other partitions.</summary>
    /// <param name="topic">The topic name.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public async Task<PartialList<ScheduleDescription>> ListAvailableAsync(string topic, CancellationToken cancellationToken = default)
    {
        SchedulesListResponse response = await CallAsync(
                "List",
                new SchedulesListRequest { Topic = topic },
                SchedulesListResponse.Parser,
                cancellationToken
            )
            .ConfigureAwait(false);
        return new([.. response.Schedules.Select(ScheduleDescription.Of)], response.Schedules.Count, response.Unavailable);
    }

    /// <summary>Returns a schedule with its message.</summary>
    /// <param name="topic">The topic name.</param>
    /// <param name="name">The schedule name.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public async Task<ScheduleDescription> GetAsync(string topic, string name, CancellationToken cancellationToken = default) =>
        ScheduleDescription.Of((await GetAsync(topic, name, 0, cancellationToken).ConfigureAwait(false)).Schedule);

    /// <summary>Returns the next run times of a schedule.</summary>
    /// <param name="topic">The topic name.</param>
    /// <param name="name">The schedule name.</param>
    /// <param name="count">The number of run times, at most 1000.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public async Task<IReadOnlyList<DateTimeOffset>> NextAsync(
        string topic,
        string name,
        int count = 10,
        CancellationToken cancellationToken = default
    ) => Times((await GetAsync(topic, name, count, cancellationToken).ConfigureAwait(false)).RunsMs);

    /// <summary>Returns the run times of an interval or cron expression without creating a schedule.</summary>
    /// <param name="rule">The interval or cron expression.</param>
    /// <param name="count">The number of run times, at most 1000.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public async Task<IReadOnlyList<DateTimeOffset>> PreviewAsync(
        ScheduleRule rule,
        int count = 10,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentNullException.ThrowIfNull(rule);
        return Times(
            (
                await CallAsync(
                        "Preview",
                        new SchedulesPreviewRequest { Rule = rule.ToWire(), MaxRuns = count },
                        SchedulesPreviewResponse.Parser,
                        cancellationToken
                    )
                    .ConfigureAwait(false)
            ).RunsMs
        );
    }

    /// <summary>
    /// Deletes a schedule, which then publishes no more messages. Returns false if the topic has no schedule with this name.
    /// </summary>
    /// <param name="topic">The topic name.</param>
    /// <param name="name">The schedule name.</param>
    /// <param name="cancellationToken">Cancels the wait. The schedule may still be deleted.</param>
    public async Task<bool> DeleteAsync(string topic, string name, CancellationToken cancellationToken = default)
    {
        try
        {
            await CallAsync(
                    "Delete",
                    new SchedulesDeleteRequest { Topic = topic, Name = name },
                    SchedulesDeleteResponse.Parser,
                    cancellationToken
                )
                .ConfigureAwait(false);
            return true;
        }
        catch (GoQueueException gone) when (gone.Code == Core.ErrorCode.UnknownSchedule)
        {
            return false;
        }
    }

    /// <summary>
    /// Deletes a schedule. A dry run returns a plan and changes nothing. A request with a plan id applies exactly that plan. Error codes:
    /// UnknownSchedule, PreconditionFailed.
    /// </summary>
    /// <param name="request">The topic and the schedule name, with an optional dry-run flag or plan id.</param>
    /// <param name="cancellationToken">Cancels the wait. The schedule may still be deleted.</param>
    public Task<SchedulesDeleteResponse> DeleteAsync(SchedulesDeleteRequest request, CancellationToken cancellationToken = default) =>
        CallAsync("Delete", request, SchedulesDeleteResponse.Parser, cancellationToken);

    /// <summary>Stops the runs of a schedule until it is resumed. An upsert keeps the schedule paused. The call is idempotent.</summary>
    /// <param name="topic">The topic name.</param>
    /// <param name="name">The schedule name.</param>
    /// <param name="cancellationToken">Cancels the wait. The call may still take effect.</param>
    public async Task<ScheduleDescription> PauseAsync(string topic, string name, CancellationToken cancellationToken = default)
    {
        SchedulesPauseRequest request = new() { Topic = topic, Name = name };
        return ScheduleDescription.Of(
            (await CallAsync("Pause", request, SchedulesPauseResponse.Parser, cancellationToken).ConfigureAwait(false)).Schedule
        );
    }

    /// <summary>Continues with the next occurrence, and skips the occurrences during the pause. The call is idempotent.</summary>
    /// <param name="topic">The topic name.</param>
    /// <param name="name">The schedule name.</param>
    /// <param name="cancellationToken">Cancels the wait. The call may still take effect.</param>
    public async Task<ScheduleDescription> ResumeAsync(string topic, string name, CancellationToken cancellationToken = default)
    {
        SchedulesResumeRequest request = new() { Topic = topic, Name = name };
        return ScheduleDescription.Of(
            (await CallAsync("Resume", request, SchedulesResumeResponse.Parser, cancellationToken).ConfigureAwait(false)).Schedule
        );
    }

    /// <summary>Publishes the schedule's message once, now. The next run stays, and a paused schedule stays paused.</summary>
    /// <param name="topic">The topic name.</param>
    /// <param name="name">The schedule name.</param>
    /// <param name="cancellationToken">Cancels the wait. The call may still take effect.</param>
    public async Task<ScheduleDescription> RunAsync(string topic, string name, CancellationToken cancellationToken = default)
    {
        SchedulesRunRequest request = new()
        {
            Topic = topic,
            Name = name,
            RunId = Guid.NewGuid().ToString("N"),
        };
        return ScheduleDescription.Of(
            (await CallAsync("Run", request, SchedulesRunResponse.Parser, cancellationToken).ConfigureAwait(false)).Schedule
        );
    }

    private Task<SchedulesGetResponse> GetAsync(string topic, string name, int count, CancellationToken cancellationToken) =>
        CallAsync(
            "Get",
            new SchedulesGetRequest
            {
                Topic = topic,
                Name = name,
                MaxRuns = count,
            },
            SchedulesGetResponse.Parser,
            cancellationToken
        );

    private Task<TResponse> CallAsync<TResponse>(
        string method,
        IMessage request,
        MessageParser<TResponse> parser,
        CancellationToken cancellationToken
    )
        where TResponse : IMessage<TResponse> => caller.CallAsync(Service + method, request, parser, isRepeatable: true, cancellationToken);

    private static DateTimeOffset[] Times(IEnumerable<long> millis) => [.. millis.Select(DateTimeOffset.FromUnixTimeMilliseconds)];
}
