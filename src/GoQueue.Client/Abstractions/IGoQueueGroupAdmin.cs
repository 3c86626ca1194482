namespace GoQueue.Client;

/// <summary>The application-facing members of <see cref="GoQueueGroupAdmin"/>, for dependency injection and mocks.</summary>
public interface IGoQueueGroupAdmin
{
    /// <inheritdoc cref="GoQueueGroupAdmin.CreateAsync"/>
    Task<ConsumerGroupDefinition> CreateAsync(ConsumerGroupDefinition group, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="GoQueueGroupAdmin.DeclareAsync"/>
    Task<ConsumerGroupDefinition> DeclareAsync(ConsumerGroupDefinition group, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="GoQueueGroupAdmin.AlterAsync"/>
    Task<ConsumerGroupDefinition> AlterAsync(
        string group,
        ConsumerGroupSettings changes,
        IEnumerable<string>? unset = null,
        CancellationToken cancellationToken = default
    );

    /// <inheritdoc cref="GoQueueGroupAdmin.ListAsync(CancellationToken)"/>
    Task<IReadOnlyList<ConsumerGroup>> ListAsync(CancellationToken cancellationToken = default);

    /// <inheritdoc cref="GoQueueGroupAdmin.ListAsync(string, CancellationToken)"/>
    Task<IReadOnlyList<ConsumerGroup>> ListAsync(string search, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="GoQueueGroupAdmin.DescribeAsync"/>
    Task<ConsumerGroupDescription> DescribeAsync(string group, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="GoQueueGroupAdmin.DescribeMessageAsync"/>
    Task<ConsumerGroupMessage> DescribeMessageAsync(
        string group,
        PartitionName partition,
        long offset,
        CancellationToken cancellationToken = default
    );

    /// <inheritdoc cref="GoQueueGroupAdmin.GetPrioritiesAsync"/>
    Task<IReadOnlyList<PriorityStatistics>> GetPrioritiesAsync(
        string? topic = null,
        string? group = null,
        CancellationToken cancellationToken = default
    );

    /// <inheritdoc cref="GoQueueGroupAdmin.DeleteAsync(string, CancellationToken)"/>
    Task DeleteAsync(string group, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="GoQueueGroupAdmin.ResetOffsetsAsync(string, string, StartPosition, int?, bool, CancellationToken)"/>
    Task<IReadOnlyList<PositionMove>> ResetOffsetsAsync(
        string group,
        string topic,
        StartPosition to,
        int? partition = null,
        bool dryRun = false,
        CancellationToken cancellationToken = default
    );

    /// <inheritdoc cref="GoQueueGroupAdmin.ResetOffsetsAsync(string, string, IEnumerable{PositionMove}, CancellationToken)"/>
    Task<IReadOnlyList<PositionMove>> ResetOffsetsAsync(
        string group,
        string topic,
        IEnumerable<PositionMove> planned,
        CancellationToken cancellationToken = default
    );

    /// <inheritdoc cref="GoQueueGroupAdmin.CommitAsync(string, IReadOnlyDictionary{PartitionName, long}, CancellationToken)"/>
    Task CommitAsync(string group, IReadOnlyDictionary<PartitionName, long> positions, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="GoQueueGroupAdmin.CommitAsync(string, IReadOnlyDictionary{PartitionName, long}, ConsumerGroupType, CancellationToken)"/>
    Task CommitAsync(
        string group,
        IReadOnlyDictionary<PartitionName, long> positions,
        ConsumerGroupType type,
        CancellationToken cancellationToken = default
    );

    /// <inheritdoc cref="GoQueueGroupAdmin.PauseAsync(string, CancellationToken)"/>
    Task PauseAsync(string group, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="GoQueueGroupAdmin.ResumeAsync"/>
    Task ResumeAsync(string group, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="GoQueueGroupAdmin.PurgeAsync"/>
    Task<IReadOnlyList<PartitionPurge>> PurgeAsync(
        string group,
        string topic,
        bool dryRun = false,
        IReadOnlyList<PartitionPurge>? planned = null,
        CancellationToken cancellationToken = default
    ) => throw MissingMember.Of(this);

    /// <inheritdoc cref="GoQueueGroupAdmin.DeleteAsync(Contracts.V1.GroupsDeleteRequest, CancellationToken)"/>
    Task<Contracts.V1.GroupsDeleteResponse> DeleteAsync(
        Contracts.V1.GroupsDeleteRequest request,
        CancellationToken cancellationToken = default
    ) => throw MissingMember.Of(this);

    /// <inheritdoc cref="GoQueueGroupAdmin.PauseAsync(Contracts.V1.GroupsPauseRequest, CancellationToken)"/>
    Task<Contracts.V1.GroupsPauseResponse> PauseAsync(
        Contracts.V1.GroupsPauseRequest request,
        CancellationToken cancellationToken = default
    ) => throw MissingMember.Of(this);

    /// <inheritdoc cref="GoQueueGroupAdmin.CommitAsync(Contracts.V1.GroupsCommitRequest, CancellationToken)"/>
    Task<Contracts.V1.GroupsCommitResponse> CommitAsync(
        Contracts.V1.GroupsCommitRequest request,
        CancellationToken cancellationToken = default
    ) => throw MissingMember.Of(this);
}
