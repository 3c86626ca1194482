using GoQueue.Core;
using GoQueue.Metadata.Topics;

namespace GoQueue.Broker.Delayed;

/// <summary>
/// Operations on recurring schedules, routed to the partition leaders. Each schedule periodically publishes a message to its topic.
/// </summary>
public interface IScheduleRequests
{
    /// <summary>Returns a view that records the given user or address as the producer of new schedules.</summary>
    IScheduleRequests By(string? producer);

    /// <summary>
    /// Creates a schedule. Idempotent for the same rule and message. Errors: InvalidArgument, ScheduleAlreadyExists, TooManySchedules,
    /// MessageTooLarge, and those of a publish.
    /// </summary>
    /// <param name="partition">Null chooses the partition by message key, or else by schedule name.</param>
    /// <param name="batch">A record batch with the message.</param>
    ValueTask<Result<ScheduleDescription>> CreateAsync(
        TopicImage topic,
        string name,
        ScheduleRule rule,
        PartitionIndex? partition,
        ReadOnlyMemory<byte> batch,
        CancellationToken cancellationToken
    );

    /// <summary>Like <see cref="CreateAsync"/>, but replaces a different schedule with the same name.</summary>
    /// <param name="partition">Null keeps an existing schedule in its partition unless the message key changes.</param>
    ValueTask<Result<ScheduleDescription>> UpsertAsync(
        TopicImage topic,
        string name,
        ScheduleRule rule,
        PartitionIndex? partition,
        ReadOnlyMemory<byte> batch,
        CancellationToken cancellationToken
    );

    /// <summary>Lists a topic's schedules by name, without their messages.</summary>
    ValueTask<Result<ScheduleList>> ListAsync(TopicImage topic, CancellationToken cancellationToken);

    /// <summary>Gets a schedule with its message. Errors: UnknownSchedule.</summary>
    ValueTask<Result<ScheduleDescription>> GetAsync(TopicImage topic, string name, CancellationToken cancellationToken);

    /// <summary>Deletes a schedule, which publishes nothing after this succeeds. Errors: UnknownSchedule.</summary>
    ValueTask<Error> DeleteAsync(TopicImage topic, string name, CancellationToken cancellationToken);

    /// <summary>
    /// Pauses, resumes or runs a schedule. Pausing and resuming are idempotent. Errors: UnknownSchedule, InvalidArgument (below format
    /// level 3), and those of a publish.
    /// </summary>
    /// <param name="runId">If it equals the id of the latest manual run, nothing is published. Null always publishes.</param>
    ValueTask<Result<ScheduleDescription>> ControlAsync(
        TopicImage topic,
        string name,
        ScheduleAction action,
        string? runId,
        CancellationToken cancellationToken
    );

    /// <summary>Returns a rule's next occurrences. The schedule need not exist. Errors: InvalidArgument.</summary>
    /// <param name="first">The pending run of an existing schedule; null starts from now. A paused schedule has None and no runs.</param>
    Result<UnixMillis[]> Preview(ScheduleRule rule, UnixMillis? first, int count);
}
