namespace GoQueue.Client;

/// <summary>The application-facing members of <see cref="GoQueueDelayed"/>, for dependency injection and mocks.</summary>
public interface IGoQueueDelayed
{
    /// <inheritdoc cref="GoQueueDelayed.PublishAsync(string, ProducerMessage, TimeSpan, CancellationToken)"/>
    Task<DelayedReport> PublishAsync(string topic, ProducerMessage message, TimeSpan delay, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="GoQueueDelayed.PublishAsync(string, ProducerMessage, DateTimeOffset, CancellationToken)"/>
    Task<DelayedReport> PublishAsync(
        string topic,
        ProducerMessage message,
        DateTimeOffset deliverAt,
        CancellationToken cancellationToken = default
    );

    /// <inheritdoc cref="GoQueueDelayed.PublishAsync(string, IReadOnlyList{ProducerMessage}, TimeSpan, CancellationToken)"/>
    Task<IReadOnlyList<DelayedReport>> PublishAsync(
        string topic,
        IReadOnlyList<ProducerMessage> messages,
        TimeSpan delay,
        CancellationToken cancellationToken = default
    );

    /// <inheritdoc cref="GoQueueDelayed.PublishAsync(string, IReadOnlyList{ProducerMessage}, DateTimeOffset, CancellationToken)"/>
    Task<IReadOnlyList<DelayedReport>> PublishAsync(
        string topic,
        IReadOnlyList<ProducerMessage> messages,
        DateTimeOffset deliverAt,
        CancellationToken cancellationToken = default
    );

    /// <inheritdoc cref="GoQueueDelayed.ReplaceAsync(string, string, ProducerMessage, DateTimeOffset, CancellationToken)"/>
    Task<DelayedReport> ReplaceAsync(
        string topic,
        string scheduleKey,
        ProducerMessage message,
        DateTimeOffset deliverAt,
        CancellationToken cancellationToken = default
    );

    /// <inheritdoc cref="GoQueueDelayed.ReplaceAsync(string, string, ProducerMessage, TimeSpan, CancellationToken)"/>
    Task<DelayedReport> ReplaceAsync(
        string topic,
        string scheduleKey,
        ProducerMessage message,
        TimeSpan delay,
        CancellationToken cancellationToken = default
    );

    /// <inheritdoc cref="GoQueueDelayed.GetAsync(string, string, CancellationToken)"/>
    Task<WaitingMessage?> GetAsync(string topic, string scheduleKey, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="GoQueueDelayed.CancelAsync(string, string, CancellationToken)"/>
    Task<bool> CancelAsync(string topic, string scheduleKey, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="GoQueueDelayed.MoveAsync(string, string, DateTimeOffset, CancellationToken)"/>
    Task<bool> MoveAsync(string topic, string scheduleKey, DateTimeOffset deliverAt, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="GoQueueDelayed.ListAsync"/>
    Task<IReadOnlyList<WaitingMessage>> ListAsync(string topic, int max = 100, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="GoQueueDelayed.ListAvailableAsync"/>
    Task<PartialList<WaitingMessage>> ListAvailableAsync(string topic, int max = 100, CancellationToken cancellationToken = default) =>
        throw MissingMember.Of(this);

    /// <inheritdoc cref="GoQueueDelayed.ReadAllAsync"/>
    IAsyncEnumerable<WaitingMessage> ReadAllAsync(string topic, int partitions, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="GoQueueDelayed.CountAsync"/>
    Task<long> CountAsync(string topic, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="GoQueueDelayed.DescribeAsync"/>
    Task<DelayStatistics> DescribeAsync(string topic, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="GoQueueDelayed.GetAsync(string, int, long, CancellationToken)"/>
    Task<WaitingMessage?> GetAsync(string topic, int partition, long offset, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="GoQueueDelayed.CancelAsync(string, int, long, CancellationToken)"/>
    Task<bool> CancelAsync(string topic, int partition, long offset, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="GoQueueDelayed.MoveAsync(string, int, long, DateTimeOffset, CancellationToken)"/>
    Task<bool> MoveAsync(string topic, int partition, long offset, DateTimeOffset deliverAt, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="GoQueueDelayed.CancelAsync(Contracts.V1.DelayedCancelRequest, CancellationToken)"/>
    Task<Contracts.V1.DelayedCancelResponse> CancelAsync(
        Contracts.V1.DelayedCancelRequest request,
        CancellationToken cancellationToken = default
    ) => throw MissingMember.Of(this);

    /// <inheritdoc cref="GoQueueDelayed.MoveAsync(Contracts.V1.DelayedMoveRequest, CancellationToken)"/>
    Task<Contracts.V1.DelayedMoveResponse> MoveAsync(
        Contracts.V1.DelayedMoveRequest request,
        CancellationToken cancellationToken = default
    ) => throw MissingMember.Of(this);

    /// <inheritdoc cref="GoQueueDelayed.PublishAsync(string, IReadOnlyList{ValueTuple{ProducerMessage, DateTimeOffset}}, CancellationToken)"/>
    Task<IReadOnlyList<DelayedReport>> PublishAsync(
        string topic,
        IReadOnlyList<(ProducerMessage Message, DateTimeOffset DeliverAt)> messages,
        CancellationToken cancellationToken = default
    ) => throw MissingMember.Of(this);
}
