namespace GoQueue.Hosting;

/// <summary>Processes several messages of one type in one call. Delivery is at least once, so a handler must tolerate duplicates.</summary>
public interface IBatchHandler<TMessage>
{
    /// <summary>
    /// Returning acknowledges every message that the handler has not settled through its context. After an exception, the handler is called
    /// again for each half of the batch, until only the failing messages remain. Those are retried and finally dead-lettered.
    /// </summary>
    /// <param name="cancellationToken">Cancelled when a message of the batch loses its lease, or when a timeout expires.</param>
    Task HandleAsync(IReadOnlyList<BatchItem<TMessage>> batch, CancellationToken cancellationToken);
}

/// <summary>One message of a batch.</summary>
/// <param name="Message">The deserialized message.</param>
/// <param name="Context">The message's own delivery, through which the handler can retry or dead-letter it.</param>
public sealed record BatchItem<TMessage>(TMessage Message, MessageContext Context);
