namespace GoQueue.Client;

/// <summary>The application-facing members of <see cref="GoQueueTransaction"/>, for dependency injection and mocks.</summary>
public interface IGoQueueTransaction : IAsyncDisposable
{
    /// <inheritdoc cref="GoQueueTransaction.TransactionalId"/>
    string TransactionalId { get; }

    /// <inheritdoc cref="GoQueueTransaction.PublishAsync(string, ProducerMessage, CancellationToken)"/>
    Task<DeliveryReport> PublishAsync(string topic, ProducerMessage message, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="GoQueueTransaction.PublishAsync(string, IReadOnlyList{ProducerMessage}, CancellationToken)"/>
    Task<IReadOnlyList<DeliveryReport>> PublishAsync(
        string topic,
        IReadOnlyList<ProducerMessage> messages,
        CancellationToken cancellationToken = default
    );

    /// <inheritdoc cref="GoQueueTransaction.PublishDelayedAsync"/>
    Task<DelayedReport> PublishDelayedAsync(
        string topic,
        ProducerMessage message,
        DateTimeOffset deliverAt,
        CancellationToken cancellationToken = default
    );

    /// <inheritdoc cref="GoQueueTransaction.CancelDelayedAsync"/>
    Task CancelDelayedAsync(DelayedReport delayed, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="GoQueueTransaction.AckAsync"/>
    Task AckAsync(IReadOnlyCollection<GroupMessage> messages, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="GoQueueTransaction.CommitOffsetAsync"/>
    Task CommitOffsetAsync(string group, string topic, int partition, long offset, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="GoQueueTransaction.CommitAsync"/>
    Task CommitAsync(CancellationToken cancellationToken = default);

    /// <inheritdoc cref="GoQueueTransaction.AbortAsync"/>
    Task AbortAsync(CancellationToken cancellationToken = default);
}
