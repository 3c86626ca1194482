namespace GoQueue.Client;

/// <summary>The members of <see cref="GoQueueMessages"/>, for dependency injection and mocks.</summary>
public interface IGoQueueMessages
{
    /// <inheritdoc cref="GoQueueMessages.SearchAsync"/>
    Task<Contracts.V1.SearchMessagesResponse> SearchAsync(
        Contracts.V1.SearchMessagesRequest request,
        CancellationToken cancellationToken = default
    );

    /// <inheritdoc cref="GoQueueMessages.GetAsync"/>
    Task<Contracts.V1.Message?> GetAsync(string topic, int partition, long offset, CancellationToken cancellationToken = default);
}
