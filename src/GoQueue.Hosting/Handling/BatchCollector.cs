using System.Diagnostics;
using Microsoft.Extensions.DependencyInjection;

namespace GoQueue.Hosting;

/// <summary>Calls a batch handler with the messages of a batch, the batch's scope and a cancellation token.</summary>
internal delegate Task BatchInvoker(IEnumerable<BatchItem<object>> batch, IServiceProvider services, CancellationToken cancellationToken);

/// <summary>
/// Joins concurrent deliveries into batches. Each delivery waits for the outcome of its message, so leases, key order, timeouts and
/// middleware work as they do for a single message. Thread-safe.
/// </summary>
[StackTraceHidden]
internal sealed class BatchCollector(GroupOptions options, IServiceScopeFactory scopes, BatchInvoker invoke)
{
    private readonly Lock gate = new();
    private readonly SemaphoreSlim turns = new(options.Concurrency);
    private OpenBatch? open;

    public Task HandleAsync(object message, MessageContext context, CancellationToken cancellationToken)
    {
        Member member = new(new BatchItem<object>(message, context), cancellationToken);
        context.SetTimeout(Timeout.InfiniteTimeSpan); // Waiting for the calls of other messages must not cost an attempt.
        lock (gate)
        {
            if (open is null)
            {
                OpenBatch batch = open = new OpenBatch();
                _ = Task.Run(() => RunWhenReadyAsync(batch), CancellationToken.None);
            }

            open.Members.Add(member);
            if (open.Members.Count >= options.BatchSize)
            {
                open.Full.SetResult();
                open = null;
            }
        }

        return member.Outcome.Task;
    }

    /// <summary>The batch keeps filling while it waits for its turn. Never throws.</summary>
    private async Task RunWhenReadyAsync(OpenBatch batch)
    {
        await batch.Full.Task.WaitAsync(options.BatchWait).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await turns.WaitAsync().ConfigureAwait(false);
        lock (gate)
        {
            if (open == batch)
            {
                open = null;
            }
        }

        await RunAsync(batch.Members).ConfigureAwait(false);
        turns.Release();
    }

    /// <summary>Returns on cancellation, so that a hung handler does not keep its turn. Never throws.</summary>
    private async Task RunAsync(List<Member> members)
    {
        members.ForEach(member => member.Item.Context.SetTimeout(options.HandlerTimeout));
        members.RemoveAll(static member => member.TryEndEarly());
        if (members.Count == 0)
        {
            return;
        }

        (Task<Exception?> handling, bool isCancelled) = await HandleAsync(members).ConfigureAwait(false);
        if (isCancelled)
        {
            _ = EndCancelledAsync(members, handling);
            return;
        }

        Exception? failure = await handling.ConfigureAwait(false);
        if (members.Count > 1 && failure is not null)
        {
            members.ForEach(static member => member.Item.Context.SetTimeout(Timeout.InfiniteTimeSpan));
            int half = members.Count / 2;
            await RunAsync(members[..half]).ConfigureAwait(false);
            await RunAsync(members[half..]).ConfigureAwait(false);
            return;
        }

        members.ForEach(member => member.End(failure));
    }

    /// <summary>
    /// Waits until the handler ends or a member is interrupted. A cancelled handler may still be running. A cancelled job cancels the
    /// handler only if all jobs of the batch are cancelled, because the others would lose an attempt.
    /// </summary>
    private async Task<(Task<Exception?> Handling, bool IsCancelled)> HandleAsync(List<Member> members)
    {
        using CancellationTokenSource any = new();
        List<CancellationTokenRegistration> links = members.ConvertAll(member =>
            member.Token.Register(() =>
            {
                if (!member.IsJobCancelled || members.TrueForAll(static one => one.IsJobCancelled))
                {
                    any.Cancel();
                }
            })
        );
        CancellationToken cancel = any.Token;
        Task<Exception?> handling = Task.Run(() => InvokeInScopeAsync(members, cancel), CancellationToken.None);
        await ((Task)handling.WaitAsync(cancel)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        links.ForEach(static link => link.Dispose());
        return (handling, cancel.IsCancellationRequested);
    }

    /// <summary>The work on every member may be incomplete, also on a member whose own token is not cancelled.</summary>
    private static async Task EndCancelledAsync(List<Member> members, Task<Exception?> handling)
    {
        if (members.Exists(static member => member.Item.Context.Delivery.IsLeaseLost))
        {
            await ((Task)handling.WaitAsync(MessageDispatcher.CancellationGrace)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            foreach (Member member in members.Where(static member => !member.Token.IsCancellationRequested))
            {
                member.Item.Context.Delivery.Extend(TimeSpan.Zero);
                member.End(null);
            }
        }

        // A timeout or a shutdown reaches each member's token, and the dispatcher then settles the message according to that cause.
        Exception? failure = await handling.ConfigureAwait(false);
        members.ForEach(member => member.Token.Register(() => member.End(failure)));
    }

    private async Task<Exception?> InvokeInScopeAsync(List<Member> members, CancellationToken cancellationToken)
    {
        try
        {
            AsyncServiceScope scope = scopes.CreateAsyncScope();
            await using (scope.ConfigureAwait(false))
            {
                await invoke(members.Select(static one => one.Item), scope.ServiceProvider, cancellationToken).ConfigureAwait(false);
            }

            return null;
        }
        catch (Exception failure)
        {
            return failure;
        }
    }

    private sealed class OpenBatch
    {
        public List<Member> Members { get; } = [];

        public TaskCompletionSource Full { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }

    private sealed record Member(BatchItem<object> Item, CancellationToken Token)
    {
        public bool IsJobCancelled => Item.Context.Delivery.IsCancelled;

        public TaskCompletionSource Outcome { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public void End(Exception? failure) => _ = failure is null ? Outcome.TrySetResult() : Outcome.TrySetException(failure);

        /// <summary>
        /// Returns true if the message needs no handler call, because it is already settled or its delivery was cancelled.
        /// </summary>
        public bool TryEndEarly() =>
            Token.IsCancellationRequested ? Outcome.TrySetCanceled(Token) : Item.Context.Delivery.IsSettled && Outcome.TrySetResult();
    }
}
