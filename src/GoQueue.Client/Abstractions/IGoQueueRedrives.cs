namespace GoQueue.Client;

/// <summary>The members of <see cref="GoQueueRedrives"/>, for dependency injection and mocks.</summary>
public interface IGoQueueRedrives
{
    /// <inheritdoc cref="GoQueueRedrives.PlanAsync"/>
    Task<Contracts.V1.Redrive> PlanAsync(Contracts.V1.RedrivesPlanRequest plan, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="GoQueueRedrives.StartAsync"/>
    Task<Contracts.V1.Redrive> StartAsync(long id, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="GoQueueRedrives.PauseAsync"/>
    Task<Contracts.V1.Redrive> PauseAsync(long id, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="GoQueueRedrives.CancelAsync"/>
    Task<Contracts.V1.Redrive> CancelAsync(long id, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="GoQueueRedrives.GetAsync"/>
    Task<Contracts.V1.Redrive> GetAsync(long id, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="GoQueueRedrives.ListAsync"/>
    Task<IReadOnlyList<Contracts.V1.Redrive>> ListAsync(CancellationToken cancellationToken = default);

    /// <inheritdoc cref="GoQueueRedrives.WaitAsync"/>
    Task<Contracts.V1.Redrive> WaitAsync(
        long id,
        Action<Contracts.V1.Redrive>? onProgress = null,
        CancellationToken cancellationToken = default
    );
}
