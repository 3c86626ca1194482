namespace GoQueue.Client;

/// <summary>The application-facing members of <see cref="GoQueueClient"/>, for dependency injection and mocks.</summary>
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

    /// <inheritdoc cref="GoQueueClient.CreateProducer"/>
    IGoQueueProducer CreateProducer(ProducerOptions? producer = null);

    /// <inheritdoc cref="GoQueueClient.CreateConsumer"/>
    IGoQueueConsumer CreateConsumer(ConsumerOptions consumer);

    /// <inheritdoc cref="GoQueueClient.CreateGroupConsumer"/>
    IGoQueueGroupConsumer CreateGroupConsumer(GroupConsumerOptions consumer);
}
