using GoQueue.Core;
using GoQueue.Metadata.Topics;

namespace GoQueue.Broker.Delayed;

/// <summary>Recurring schedules: each belongs to a topic and publishes its message there again and again, wherever the partition is led.</summary>
public interface IScheduleRequests
{
    /// <summary>The same, but the schedules that it makes name their producer: a user, or an address.</summary>
    IScheduleRequests By(string? producer);

    /// <summary>
    /// Makes a schedule. Doing it again with the same rule and message is answered like the first time. Codes: InvalidArgument, ScheduleAlreadyExists, TooManySchedules, MessageTooLarge, those of a publish.
    /// </summary>
    /// <param name="partition">None: that of the message's key, or one that follows from the name.</param>
    /// <param name="batch">A record batch with the message.</param>
    ValueTask<Result<ScheduleDescription>> CreateAsync(TopicImage topic, string name, ScheduleRule rule, PartitionIndex? partition, ReadOnlyMemory<byte> batch, CancellationToken cancellationToken);

    /// <summary>All of a topic, by name, without their messages.</summary>
    ValueTask<Result<ScheduleDescription[]>> ListAsync(TopicImage topic, CancellationToken cancellationToken);

    /// <summary>One with its message. Codes: UnknownSchedule.</summary>
    ValueTask<Result<ScheduleDescription>> GetAsync(TopicImage topic, string name, CancellationToken cancellationToken);

    /// <summary>The schedule publishes nothing once this is answered. Codes: UnknownSchedule.</summary>
    ValueTask<Error> DeleteAsync(TopicImage topic, string name, CancellationToken cancellationToken);

    /// <summary>The next times of a rule, whether there is such a schedule or not. Codes: InvalidArgument.</summary>
    /// <param name="first">The run that waits, when there is such a schedule; else it begins now.</param>
    Result<UnixMillis[]> Preview(ScheduleRule rule, UnixMillis? first, int count);
}
