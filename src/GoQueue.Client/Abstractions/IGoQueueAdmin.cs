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

    /// <inheritdoc cref="GoQueueAdmin.PurgeTopicAsync"/>
    Task<IReadOnlyList<PartitionPurge>> PurgeTopicAsync(
        string topic,
        bool dryRun = false,
        IReadOnlyList<PartitionPurge>? planned = null,
        CancellationToken cancellationToken = default
    ) => throw MissingMember.Of(this);

    /// <inheritdoc cref="GoQueueAdmin.CreateTopicWithKafkaBoundsAsync"/>
    Task<TopicDescription> CreateTopicWithKafkaBoundsAsync(
        string name,
        int partitions,
        TopicConfiguration configuration,
        CancellationToken cancellationToken = default
    ) => throw MissingMember.Of(this);

    /// <inheritdoc cref="GoQueueAdmin.ListTopicPageAsync"/>
    Task<Contracts.V1.ListTopicsResponse> ListTopicPageAsync(
        Contracts.V1.ListTopicsRequest request,
        CancellationToken cancellationToken = default
    ) => throw MissingMember.Of(this);

    /// <inheritdoc cref="GoQueueAdmin.ListTopicStatsAsync"/>
    Task<Contracts.V1.ListTopicStatsResponse> ListTopicStatsAsync(
        Contracts.V1.ListTopicStatsRequest request,
        CancellationToken cancellationToken = default
    ) => throw MissingMember.Of(this);

    /// <inheritdoc cref="GoQueueAdmin.PlanPartitionsAsync"/>
    Task<Contracts.V1.Plan> PlanPartitionsAsync(string name, int total, CancellationToken cancellationToken = default) =>
        throw MissingMember.Of(this);

    /// <inheritdoc cref="GoQueueAdmin.AddPartitionsAsync(Contracts.V1.Plan, string, int, CancellationToken)"/>
    Task<TopicDescription> AddPartitionsAsync(
        Contracts.V1.Plan plan,
        string name,
        int total,
        CancellationToken cancellationToken = default
    ) => throw MissingMember.Of(this);

    /// <inheritdoc cref="GoQueueAdmin.PlanTopicAlterationAsync"/>
    Task<Contracts.V1.Plan> PlanTopicAlterationAsync(
        string name,
        TopicConfiguration changes,
        CancellationToken cancellationToken = default
    ) => throw MissingMember.Of(this);

    /// <inheritdoc cref="GoQueueAdmin.AlterTopicAsync(Contracts.V1.Plan, string, TopicConfiguration, CancellationToken)"/>
    Task<TopicDescription> AlterTopicAsync(
        Contracts.V1.Plan plan,
        string name,
        TopicConfiguration changes,
        CancellationToken cancellationToken = default
    ) => throw MissingMember.Of(this);

    /// <inheritdoc cref="GoQueueAdmin.PlanTopicDeletionAsync"/>
    Task<Contracts.V1.TopicDeletion> PlanTopicDeletionAsync(string name, CancellationToken cancellationToken = default) =>
        throw MissingMember.Of(this);

    /// <inheritdoc cref="GoQueueAdmin.DeleteTopicAsync(Contracts.V1.TopicDeletion, bool, CancellationToken)"/>
    Task DeleteTopicAsync(Contracts.V1.TopicDeletion plan, bool isForGood = false, CancellationToken cancellationToken = default) =>
        throw MissingMember.Of(this);

    /// <inheritdoc cref="GoQueueAdmin.DeleteMessagesAsync(Contracts.V1.DeleteMessagesRequest, CancellationToken)"/>
    Task<Contracts.V1.DeleteMessagesResponse> DeleteMessagesAsync(
        Contracts.V1.DeleteMessagesRequest request,
        CancellationToken cancellationToken = default
    ) => throw MissingMember.Of(this);

    /// <inheritdoc cref="GoQueueAdmin.AlterTopicWithKafkaBoundsAsync"/>
    Task<TopicDescription> AlterTopicWithKafkaBoundsAsync(
        string name,
        TopicConfiguration changes,
        CancellationToken cancellationToken = default
    ) => throw MissingMember.Of(this);
}
