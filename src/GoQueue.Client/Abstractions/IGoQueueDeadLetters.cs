namespace GoQueue.Client;

/// <summary>The application-facing members of <see cref="GoQueueDeadLetters"/>, for dependency injection and mocks.</summary>
public interface IGoQueueDeadLetters
{
    /// <inheritdoc cref="GoQueueDeadLetters.CountAsync"/>
    Task<IReadOnlyList<ConsumerGroupPosition>> CountAsync(string topic, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="GoQueueDeadLetters.PeekAsync"/>
    IAsyncEnumerable<DeadLetter> PeekAsync(string topic, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="GoQueueDeadLetters.RedriveAsync"/>
    Task<RedriveReport> RedriveAsync(string topic, RedriveOptions? redrive = null, CancellationToken cancellationToken = default);
}
