using System.Diagnostics;
using GoQueue.Client;
using GoQueue.Core.Text;
using Microsoft.Extensions.DependencyInjection;

namespace GoQueue.Hosting;

/// <summary>Deserializes the messages of one group and topic, and runs the handler of each message's type in its own scope.</summary>
/// <remarks>Hidden from stack traces, so that the limited space of a dead-letter reason goes to the application's frames.</remarks>
[StackTraceHidden]
internal sealed class MessageDispatcher(
    string group,
    GroupOptions options,
    IServiceScopeFactory scopes,
    IMessageSerializer serializer,
    IReadOnlyList<MessageMiddleware> middleware,
    HostingLog log
)
{
    private const int MaxReportedTypeLength = 200;

    /// <summary>How long a cancelled handler may take to return before its message is settled without it.</summary>
    internal static readonly TimeSpan CancellationGrace = TimeSpan.FromSeconds(1);

    private readonly Dictionary<string, HandlerRegistration> handlers = new(StringComparer.Ordinal);
    private readonly UnknownTypes unknownTypes = new(options.UnknownTypeTimeout, TimeProvider.System);
    private HandlerRegistration? rawHandler;
    private int inFlight;

    public int InFlight => Volatile.Read(ref inFlight);

    public bool HasBatchHandler { get; private set; }

    public void Add(HandlerRegistration handler)
    {
        HasBatchHandler |= handler.InvokeBatch is not null;
        if (HasBatchHandler && handlers.Count > 0)
        {
            throw new InvalidOperationException(
                $"Group '{group}' has a batch handler and another handler on topic '{handler.Topic}'; give the batch handler its own group"
            );
        }

        if (handler.InvokeBatch is { } invokeBatch)
        {
            handler = handler with { Invoke = new BatchCollector(options, scopes, invokeBatch).HandleAsync };
        }

        string type = MessageTypeAttribute.NameOf(handler.MessageType);
        if (!handlers.TryAdd(type, handler))
        {
            throw new InvalidOperationException(
                $"Group '{group}' has two handlers for '{type}' on topic '{handler.Topic}'; give each handler its own group"
            );
        }

        if (handler.MessageType == typeof(byte[]))
        {
            rawHandler = handler;
        }
        else
        {
            (serializer as JsonMessageSerializer)?.EnsureSupported(handler.MessageType);
        }
    }

    /// <param name="interrupted">Cancelled when the job is cancelled, the lease is lost or the group's stop timeout expires.</param>
    /// <param name="hostTimeout">Cancelled when the host's shutdown timeout expires.</param>
    public async Task DispatchAsync(GroupMessage message, CancellationToken interrupted, CancellationToken hostTimeout)
    {
        using CancellationTokenSource limit = CancellationTokenSource.CreateLinkedTokenSource(interrupted, hostTimeout);
        limit.CancelAfter(options.HandlerTimeout);
        CancellationToken cancel = limit.Token;
        Interlocked.Increment(ref inFlight);

        // Task.Run keeps the timeout effective for a handler that blocks its thread.
        Task handling = Task.Run(() => HandleInScopeAsync(message, timeout => Restart(limit, timeout), cancel), CancellationToken.None);
        await handling.WaitAsync(cancel).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (message.IsCancelled)
        {
            // The job keeps its key and its permit for as long as its handler runs.
            await handling.WaitAsync(options.HandlerTimeout, hostTimeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        await handling.WaitAsync(CancellationGrace, CancellationToken.None).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Interlocked.Decrement(ref inFlight);

        // A cancelled handler that returns may have left its work incomplete, unless it has settled the message itself.
        if (!cancel.IsCancellationRequested || (handling.IsCompletedSuccessfully && message.IsSettled))
        {
            await handling.ConfigureAwait(false);
        }
        else if (message.IsLeaseLost)
        {
            throw new OperationCanceledException("The message's lease was lost", interrupted);
        }
        else if (message.IsCancelled)
        {
            throw new OperationCanceledException("The job was cancelled", interrupted);
        }
        else if (interrupted.IsCancellationRequested || hostTimeout.IsCancellationRequested)
        {
            log.Interrupted(group, message.Topic, message.Partition, message.Offset);
            message.Extend(TimeSpan.Zero);
        }
        else
        {
            string state = handling.IsCompleted ? "was cancelled" : "is still running, because it ignores its cancellation token";
            throw new TimeoutException(
                $"The handler exceeded HandlerTimeout ({options.HandlerTimeout}) and {state}",
                handling.Exception?.InnerException
            );
        }
    }

    private static void Restart(CancellationTokenSource limit, TimeSpan timeout)
    {
        try
        {
            limit.CancelAfter(timeout);
        }
        catch (ObjectDisposedException)
        {
            // The delivery was cancelled and has ended.
        }
    }

    private async Task HandleInScopeAsync(GroupMessage message, Action<TimeSpan> setTimeout, CancellationToken cancellationToken)
    {
        using IDisposable? logScope = log.BeginScope(message, group);
        if (message.Attempt > 1)
        {
            log.Redelivered(group, message.Topic, message.Partition, message.Offset, message.Attempt);
        }

        AsyncServiceScope scope = scopes.CreateAsyncScope();
        await using (scope.ConfigureAwait(false))
        {
            MessageContext context = new(message, scope.ServiceProvider)
            {
                Group = group,
                SetTimeout = setTimeout,
                Json = (serializer as JsonMessageSerializer)?.Options,
            };
            if (FindHandler(context) is { } handler && Deserialize(context, handler) is { } body)
            {
                await InvokeAsync(0, handler, body, context, cancellationToken).ConfigureAwait(false);
            }

            if (context.DeadLetterReason is { } reason)
            {
                log.DeadLettering(group, message.Topic, message.Partition, message.Offset, reason);
                Activity.Current?.SetStatus(ActivityStatusCode.Error, reason);
            }
        }
    }

    private Task InvokeAsync(
        int step,
        HandlerRegistration handler,
        object body,
        MessageContext context,
        CancellationToken cancellationToken
    ) =>
        step == middleware.Count
            ? handler.Invoke!(body, context, cancellationToken)
            : middleware[step](body, context, () => InvokeAsync(step + 1, handler, body, context, cancellationToken), cancellationToken);

    /// <summary>Returns null after dead-lettering, releasing or ignoring the message.</summary>
    private HandlerRegistration? FindHandler(MessageContext context)
    {
        string? type = context.GetHeader(MessageTypeAttribute.HeaderName);
        if (type is null && handlers.Count == 1)
        {
            return handlers.Values.First();
        }

        HandlerRegistration? handler = handlers.GetValueOrDefault(type ?? "") ?? rawHandler;
        if (handler is null && type is null)
        {
            context.DeadLetter(
                $"The {MessageTypeAttribute.HeaderName} header is missing; the group handles {string.Join(", ", handlers.Keys)}"
            );
        }
        else if (handler is null && type is not null && !options.IgnoreUnknownTypes)
        {
            LeaveOrDeadLetter(BoundedText.Cut(type, MaxReportedTypeLength), context);
        }

        return handler;
    }

    /// <summary>During a rolling deployment, a newer instance of the application may have a handler for the type.</summary>
    private void LeaveOrDeadLetter(string type, MessageContext context)
    {
        if (!unknownTypes.ShouldLeave(type, context.Delivery, out bool isNew))
        {
            context.DeadLetter($"Unknown message type '{type}'; the group handles {string.Join(", ", handlers.Keys)}");
            return;
        }

        if (isNew)
        {
            log.LeavingUnknownType(group, type, options.UnknownTypeTimeout);
        }

        context.Delivery.ReleaseToOthers();
    }

    /// <summary>Returns null after dead-lettering the message.</summary>
    private object? Deserialize(MessageContext context, HandlerRegistration handler)
    {
        if (ReferenceEquals(handler, rawHandler))
        {
            return context.Delivery.Value ?? [];
        }

        string problem = "the payload is null";
        try
        {
            if (context.Delivery.Value is { } payload && serializer.Deserialize(payload, handler.MessageType) is { } body)
            {
                return body;
            }
        }
        catch (Exception invalid)
        {
            problem = invalid.Message;
        }

        context.DeadLetter($"Cannot deserialize the payload as {MessageTypeAttribute.NameOf(handler.MessageType)}: {problem}");
        return null;
    }
}
