namespace GoQueue.Client;

/// <summary>The application-facing members of <see cref="GoQueueTransactions"/>, for dependency injection and mocks.</summary>
public interface IGoQueueTransactions
{
    /// <inheritdoc cref="GoQueueTransactions.BeginAsync"/>
    Task<IGoQueueTransaction> BeginAsync(string transactionalId, TimeSpan? timeout = null, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="GoQueueTransactions.ListAsync"/>
    Task<IReadOnlyList<OpenTransaction>> ListAsync(CancellationToken cancellationToken = default);

    /// <inheritdoc cref="GoQueueTransactions.DescribeAsync"/>
    Task<OpenTransaction> DescribeAsync(string transactionalId, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="GoQueueTransactions.AbortAsync(string, CancellationToken)"/>
    Task AbortAsync(string transactionalId, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="GoQueueTransactions.AbortAsync(Contracts.V1.TransactionsCancelRequest, CancellationToken)"/>
    Task<Contracts.V1.TransactionsCancelResponse> AbortAsync(
        Contracts.V1.TransactionsCancelRequest request,
        CancellationToken cancellationToken = default
    ) => throw MissingMember.Of(this);

    /// <inheritdoc cref="GoQueueTransactions.CommitAsync"/>
    Task CommitAsync(OpenTransaction open, CancellationToken cancellationToken = default) => throw MissingMember.Of(this);
}
