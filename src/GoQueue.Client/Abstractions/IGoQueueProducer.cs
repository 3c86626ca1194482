using GoQueue.Client.Topics;

namespace GoQueue.Client;

/// <summary>The application-facing members of <see cref="GoQueueProducer"/>, for dependency injection and mocks.</summary>
public interface IGoQueueProducer : IAsyncDisposable
{
    /// <inheritdoc cref="GoQueueProducer.Statistics"/>
    ProducerStatistics Statistics { get; }

    /// <inheritdoc cref="GoQueueProducer.SendAsync"/>
    ValueTask<DeliveryReport> SendAsync(string topic, ProducerMessage message, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="GoQueueProducer.SendBatchAsync"/>
    Task<IReadOnlyList<DeliveryReport>> SendBatchAsync(
        string topic,
        IReadOnlyList<ProducerMessage> messages,
        CancellationToken cancellationToken = default
    );

    /// <inheritdoc cref="GoQueueProducer.TryEnqueue"/>
    bool TryEnqueue(string topic, ProducerMessage message, long tag = 0);

    /// <inheritdoc cref="GoQueueProducer.EnqueueAsync"/>
    ValueTask EnqueueAsync(string topic, ProducerMessage message, long tag = 0, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="GoQueueProducer.NewMessageIdAsync"/>
    ValueTask<string> NewMessageIdAsync(string topic, CancellationToken cancellationToken = default) => new(TopicLayout.RandomMessageId());

    /// <inheritdoc cref="GoQueueProducer.FlushAsync"/>
    Task FlushAsync(CancellationToken cancellationToken = default);
}
