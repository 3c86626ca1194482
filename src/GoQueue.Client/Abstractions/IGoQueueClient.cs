namespace GoQueue.Client;

/// <summary>The members of <see cref="GoQueueClient"/>, for dependency injection and mocks.</summary>
public interface IGoQueueClient : IAsyncDisposable
{
    /// <inheritdoc cref="GoQueueClient.Admin"/>
    IGoQueueAdmin Admin { get; }

    /// <inheritdoc cref="GoQueueClient.Groups"/>
    IGoQueueGroupAdmin Groups { get; }

    /// <inheritdoc cref="GoQueueClient.DeadLetters"/>
    IGoQueueDeadLetters DeadLetters { get; }

    /// <inheritdoc cref="GoQueueClient.Delayed"/>
    IGoQueueDelayed Delayed { get; }

    /// <inheritdoc cref="GoQueueClient.Schedules"/>
    IGoQueueSchedules Schedules { get; }

    /// <inheritdoc cref="GoQueueClient.Schemas"/>
    IGoQueueSchemas Schemas { get; }

    /// <inheritdoc cref="GoQueueClient.Transactions"/>
    IGoQueueTransactions Transactions { get; }

    /// <inheritdoc cref="GoQueueClient.Redrives"/>
    IGoQueueRedrives Redrives => throw MissingMember.Of(this);

    /// <inheritdoc cref="GoQueueClient.Jobs"/>
    IGoQueueJobs Jobs => throw MissingMember.Of(this);

    /// <inheritdoc cref="GoQueueClient.Traces"/>
    IGoQueueTraces Traces => throw MissingMember.Of(this);

    /// <inheritdoc cref="GoQueueClient.Messages"/>
    IGoQueueMessages Messages => throw MissingMember.Of(this);

    /// <inheritdoc cref="GoQueueClient.Monitoring"/>
    GoQueueMonitoring Monitoring => throw MissingMember.Of(this);

    /// <inheritdoc cref="GoQueueClient.Cluster"/>
    GoQueueClusterAdmin Cluster => throw MissingMember.Of(this);

    /// <inheritdoc cref="GoQueueClient.Nodes"/>
    GoQueueNodeAdmin Nodes => throw MissingMember.Of(this);

    /// <inheritdoc cref="GoQueueClient.Access"/>
    GoQueueAccessAdmin Access => throw MissingMember.Of(this);

    /// <inheritdoc cref="GoQueueClient.Tenants"/>
    GoQueueTenantAdmin Tenants => throw MissingMember.Of(this);

    /// <inheritdoc cref="GoQueueClient.Tiering"/>
    GoQueueTiering Tiering => throw MissingMember.Of(this);

    /// <inheritdoc cref="GoQueueClient.Backups"/>
    GoQueueBackups Backups => throw MissingMember.Of(this);

    /// <inheritdoc cref="GoQueueClient.CreateProducer"/>
    IGoQueueProducer CreateProducer(ProducerOptions? producer = null);

    /// <inheritdoc cref="GoQueueClient.CreateConsumer"/>
    IGoQueueConsumer CreateConsumer(ConsumerOptions consumer);

    /// <inheritdoc cref="GoQueueClient.CreateGroupConsumer"/>
    IGoQueueGroupConsumer CreateGroupConsumer(GroupConsumerOptions consumer);
}
