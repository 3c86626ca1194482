namespace GoQueue.Hosting;

/// <summary>Processes messages of one type. Delivery is at least once, so a handler must tolerate duplicates.</summary>
public interface IMessageHandler<in TMessage>
{
    /// <summary>Returning acknowledges the message. An exception causes a retry, or a dead letter after the last attempt.</summary>
    /// <param name="cancellationToken">
    /// Cancelled when the lease is lost, or when the handler timeout or the shutdown timeout expires.
    /// </param>
    Task HandleAsync(TMessage message, MessageContext context, CancellationToken cancellationToken);
}
