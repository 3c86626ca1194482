using GoQueue.Client;

namespace GoQueue.Hosting;

/// <summary>Publishes typed messages. Thread-safe.</summary>
public interface IMessagePublisher
{
    /// <summary>Publishes a message and waits for the broker's acknowledgement, retrying for the producer's delivery timeout.</summary>
    /// <param name="message">The object to serialize. A byte array is sent unchanged.</param>
    /// <param name="cancellationToken">Cancels the wait. The message may still be stored.</param>
    /// <exception cref="GoQueueException">The broker rejected the message or remained unavailable.</exception>
    Task<PublishResult> PublishAsync(
        string topic,
        object message,
        PublishOptions? options = null,
        CancellationToken cancellationToken = default
    );

    /// <summary>Publishes a job to a job queue, and returns a handle that awaits its result. The job gets an id if it has none.</summary>
    /// <param name="queue">A queue from <see cref="GoQueueBuilder.AddJobQueue"/> or from <c>goqueue job create-queue</c>.</param>
    /// <param name="job">The object to serialize. A byte array is sent unchanged.</param>
    /// <param name="cancellationToken">Cancels the wait. The job may still be stored.</param>
    /// <exception cref="GoQueueException">The broker rejected the job or remained unavailable.</exception>
    Task<JobHandle> EnqueueAsync(string queue, object job, PublishOptions? options = null, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException($"{GetType().Name} does not implement {nameof(EnqueueAsync)}");
}

/// <summary>The location of a published message. For a delayed message, use it to cancel or move the message.</summary>
/// <param name="IsDuplicate">Whether the broker had already stored a message with the same message id.</param>
public readonly record struct PublishResult(int Partition, long Offset, bool IsDuplicate)
{
    /// <summary>The id from the options, or the generated id of a job or a delayed message. Null if the message has no id.</summary>
    public string? MessageId { get; init; }
}
