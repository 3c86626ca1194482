namespace GoQueue.Client;

/// <summary>The application-facing members of <see cref="GoQueueConsumer"/>, for dependency injection and mocks.</summary>
public interface IGoQueueConsumer : IAsyncDisposable
{
    /// <inheritdoc cref="GoQueueConsumer.Progress"/>
    IReadOnlyList<PartitionProgress> Progress { get; }

    /// <inheritdoc cref="GoQueueConsumer.PositionOf"/>
    long PositionOf(int partition);

    /// <inheritdoc cref="GoQueueConsumer.Seek"/>
    void Seek(int partition, long offset, int lastEpoch = -1);

    /// <inheritdoc cref="GoQueueConsumer.ReadAsync"/>
    IAsyncEnumerable<ConsumedMessage> ReadAsync(CancellationToken cancellationToken = default);

    /// <inheritdoc cref="GoQueueConsumer.ReadBatchesAsync"/>
    IAsyncEnumerable<MessageBatch> ReadBatchesAsync(CancellationToken cancellationToken = default);
}
