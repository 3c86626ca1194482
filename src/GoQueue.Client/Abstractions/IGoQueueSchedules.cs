namespace GoQueue.Client;

/// <summary>The application-facing members of <see cref="GoQueueSchedules"/>, for dependency injection and mocks.</summary>
public interface IGoQueueSchedules
{
    /// <inheritdoc cref="GoQueueSchedules.CreateAsync"/>
    Task<ScheduleDescription> CreateAsync(
        string topic,
        string name,
        ScheduleRule rule,
        ProducerMessage message,
        CancellationToken cancellationToken = default
    );

    /// <inheritdoc cref="GoQueueSchedules.UpsertAsync"/>
    Task<ScheduleDescription> UpsertAsync(
        string topic,
        string name,
        ScheduleRule rule,
        ProducerMessage message,
        CancellationToken cancellationToken = default
    );

    /// <inheritdoc cref="GoQueueSchedules.ListAvailableAsync"/>
    Task<PartialList<ScheduleDescription>> ListAvailableAsync(string topic, CancellationToken cancellationToken = default) =>
        throw MissingMember.Of(this);

    /// <inheritdoc cref="GoQueueSchedules.ListAsync"/>
    Task<IReadOnlyList<ScheduleDescription>> ListAsync(string topic, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="GoQueueSchedules.GetAsync(string, string, CancellationToken)"/>
    Task<ScheduleDescription> GetAsync(string topic, string name, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="GoQueueSchedules.NextAsync"/>
    Task<IReadOnlyList<DateTimeOffset>> NextAsync(string topic, string name, int count = 10, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="GoQueueSchedules.PreviewAsync"/>
    Task<IReadOnlyList<DateTimeOffset>> PreviewAsync(ScheduleRule rule, int count = 10, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="GoQueueSchedules.DeleteAsync(string, string, CancellationToken)"/>
    Task<bool> DeleteAsync(string topic, string name, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="GoQueueSchedules.DeleteAsync(Contracts.V1.SchedulesDeleteRequest, CancellationToken)"/>
    Task<Contracts.V1.SchedulesDeleteResponse> DeleteAsync(
        Contracts.V1.SchedulesDeleteRequest request,
        CancellationToken cancellationToken = default
    ) => throw MissingMember.Of(this);

    /// <inheritdoc cref="GoQueueSchedules.PauseAsync"/>
    Task<ScheduleDescription> PauseAsync(string topic, string name, CancellationToken cancellationToken = default) =>
        throw MissingMember.Of(this);

    /// <inheritdoc cref="GoQueueSchedules.ResumeAsync"/>
    Task<ScheduleDescription> ResumeAsync(string topic, string name, CancellationToken cancellationToken = default) =>
        throw MissingMember.Of(this);

    /// <inheritdoc cref="GoQueueSchedules.RunAsync"/>
    Task<ScheduleDescription> RunAsync(string topic, string name, CancellationToken cancellationToken = default) =>
        throw MissingMember.Of(this);
}
