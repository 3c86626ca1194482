namespace GoQueue.Client;

/// <summary>The members of <see cref="GoQueueTraces"/>, for dependency injection and mocks.</summary>
public interface IGoQueueTraces
{
    /// <inheritdoc cref="GoQueueTraces.SearchAsync"/>
    Task<TraceReport> SearchAsync(TraceSearch search, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="GoQueueTraces.GetAsync(string, CancellationToken)"/>
    Task<TraceReport> GetAsync(string traceId, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="GoQueueTraces.GetAsync(string, int, long, CancellationToken)"/>
    Task<RecordedMessage?> GetAsync(string topic, int partition, long offset, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="GoQueueTraces.DescribeAsync"/>
    Task<IReadOnlyList<TraceStatistics>> DescribeAsync(CancellationToken cancellationToken = default);
}
