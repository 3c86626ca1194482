namespace GoQueue.Client;

/// <summary>The application-facing members of <see cref="GoQueueGroupConsumer"/>, for dependency injection and mocks.</summary>
public interface IGoQueueGroupConsumer : IAsyncDisposable
{
    /// <inheritdoc cref="GoQueueGroupConsumer.Assignment"/>
    IReadOnlyList<PartitionName> Assignment { get; }

    /// <inheritdoc cref="GoQueueGroupConsumer.ReadAsync"/>
    IAsyncEnumerable<GroupMessage> ReadAsync(CancellationToken cancellationToken = default);

    /// <inheritdoc cref="GoQueueGroupConsumer.RunAsync"/>
    Task RunAsync(Func<GroupMessage, CancellationToken, Task> handler, CancellationToken stop = default);

    /// <inheritdoc cref="GoQueueGroupConsumer.RunTransactionsAsync"/>
    Task RunTransactionsAsync(
        string transactionalId,
        Func<IReadOnlyList<GroupMessage>, IGoQueueTransaction, CancellationToken, Task> handler,
        int maxMessages = 100,
        CancellationToken stop = default
    );

    /// <inheritdoc cref="GoQueueGroupConsumer.CommitAsync"/>
    Task CommitAsync(GroupMessage upTo, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="GoQueueGroupConsumer.FlushAsync"/>
    Task FlushAsync(CancellationToken cancellationToken = default);
}
