namespace GoQueue.Hosting;

/// <inheritdoc cref="IMessageMiddleware.InvokeAsync"/>
public delegate Task MessageMiddleware(object message, MessageContext context, Func<Task> next, CancellationToken cancellationToken);

/// <summary>Runs around the handler of each message, in the delivery's dependency injection scope.</summary>
public interface IMessageMiddleware
{
    /// <summary>Returning acknowledges the message unless it is already settled. An exception fails the attempt.</summary>
    /// <param name="message">The deserialized message.</param>
    /// <param name="next">Runs the remaining middleware and the handler. Omit the call to skip the message.</param>
    Task InvokeAsync(object message, MessageContext context, Func<Task> next, CancellationToken cancellationToken);
}
