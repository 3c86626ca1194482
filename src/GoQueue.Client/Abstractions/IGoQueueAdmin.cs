namespace GoQueue.Client;

/// <summary>The application-facing members of <see cref="GoQueueAdmin"/>, for dependency injection and mocks.</summary>
public interface IGoQueueAdmin
{
    /// <inheritdoc cref="GoQueueAdmin.CreateTopicAsync"/>
    Task<TopicDescription> CreateTopicAsync(
        string name,
        int partitions = 0,
        TopicConfiguration? configuration = null,
        CancellationToken cancellationToken = default
    );

    /// <inheritdoc cref="GoQueueAdmin.CreateTopicIfNotExistsAsync"/>
    Task<TopicDescription> CreateTopicIfNotExistsAsync(
        string name,
        int partitions = 0,
        TopicConfiguration? configuration = null,
        CancellationToken cancellationToken = default
    );

    /// <inheritdoc cref="GoQueueAdmin.ListTopicsAsync(CancellationToken)"/>
    Task<IReadOnlyList<TopicDescription>> ListTopicsAsync(CancellationToken cancellationToken = default);

    /// <inheritdoc cref="GoQueueAdmin.ListTopicsAsync(string, CancellationToken)"/>
    Task<IReadOnlyList<TopicDescription>> ListTopicsAsync(string search, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="GoQueueAdmin.DescribeTopicAsync"/>
    Task<TopicDescription> DescribeTopicAsync(string name, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="GoQueueAdmin.AlterTopicAsync(string, TopicConfiguration, long?, CancellationToken)"/>
    Task<TopicDescription> AlterTopicAsync(
        string name,
        TopicConfiguration changes,
        long? expectedVersion = null,
        CancellationToken cancellationToken = default
    );

    /// <inheritdoc cref="GoQueueAdmin.UnsetTopicSettingsAsync"/>
    Task<TopicDescription> UnsetTopicSettingsAsync(
        string name,
        IEnumerable<string> settings,
        CancellationToken cancellationToken = default
    );

    /// <inheritdoc cref="GoQueueAdmin.AddPartitionsAsync(string, int, long?, CancellationToken)"/>
    Task<TopicDescription> AddPartitionsAsync(
        string name,
        int total,
        long? expectedVersion = null,
        CancellationToken cancellationToken = default
    );

    /// <inheritdoc cref="GoQueueAdmin.DeleteTopicAsync(string, CancellationToken)"/>
    Task DeleteTopicAsync(string name, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="GoQueueAdmin.EraseTopicAsync"/>
    Task EraseTopicAsync(string name, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="GoQueueAdmin.ListDeletedTopicsAsync"/>
    Task<IReadOnlyList<DeletedTopicDescription>> ListDeletedTopicsAsync(CancellationToken cancellationToken = default);

    /// <inheritdoc cref="GoQueueAdmin.RestoreTopicAsync"/>
    Task<TopicDescription> RestoreTopicAsync(
        string name,
        string? newName = null,
        string? id = null,
        bool isDryRun = false,
        CancellationToken cancellationToken = default
    );

    /// <inheritdoc cref="GoQueueAdmin.GetOffsetsAsync(string, int, DateTimeOffset?, CancellationToken)"/>
    Task<PartitionOffsets> GetOffsetsAsync(
        string topic,
        int partition,
        DateTimeOffset? time = null,
        CancellationToken cancellationToken = default
    );

    /// <inheritdoc cref="GoQueueAdmin.DeleteMessagesAsync(string, int, long?, CancellationToken)"/>
    Task<long> DeleteMessagesAsync(string topic, int partition, long? beforeOffset, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="GoQueueAdmin.CountMessagesAsync"/>
    Task<long> CountMessagesAsync(string topic, int partition, CancellationToken cancellationToken = default);
}
