using GoQueue.Client.Groups;
using GoQueue.Core;

namespace GoQueue.Client.Transactions;

/// <summary>
/// Runs the handler on batches of messages, each in a transaction that also acknowledges them. A failed batch is bisected until the failing
/// messages are isolated.
/// </summary>
internal sealed class TransactionLoop(
    GroupContext context,
    MessageSource source,
    GoQueueTransactions transactions,
    string transactionalId,
    int maxMessages,
    Func<IReadOnlyList<GroupMessage>, GoQueueTransaction, CancellationToken, Task> handler
)
{
    private int failures;

    /// <summary>Runs until <paramref name="stop"/> is cancelled and the current transaction has ended.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        try
        {
            while (!stop.IsCancellationRequested && await source.NextAsync(stop).ConfigureAwait(false) is { } first)
            {
                await CancellationCheck.RunAsync(context, first, stop).ConfigureAwait(false);
                List<GroupMessage> batch = source.TryBegin(first) ? [first] : [];
                while (batch.Count < maxMessages && source.TryNext(out GroupMessage? another))
                {
                    await CancellationCheck.RunAsync(context, another, stop).ConfigureAwait(false);
                    if (source.TryBegin(another))
                    {
                        batch.Add(another);
                    }
                }

                if (batch.Count > 0)
                {
                    await HandleAsync(batch, stop).ConfigureAwait(false);
                }
            }
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            // nothing was taken
        }
        finally
        {
            await source.StopAsync().ConfigureAwait(false);
        }
    }

    private async Task HandleAsync(List<GroupMessage> batch, CancellationToken stop)
    {
        if (await TryAsync(batch).ConfigureAwait(false) is not { } problem)
        {
            failures = 0;
            return;
        }

        if (problem is GoQueueException { Code: ErrorCode.InvalidProducerEpoch } fenced)
        {
            GiveBack(batch);
            throw fenced; // Another instance uses this transactional id; retrying would make them fence each other forever.
        }

        if (
            problem is GoQueueException { IsRetriable: true }
            || stop.IsCancellationRequested
            || batch.Exists(static message => message.IsTakenAway)
        )
        {
            GiveBack(batch); // not caused by the messages
            await Task.Delay(Backoff.After(++failures, context.Client), context.Client.Time, stop)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return;
        }

        if (batch.Count == 1)
        {
            context.HandlerFailed(batch[0], batch[0].Attempt, problem);
            batch[0].Nack(reason: FailureReason.Of(problem, context.Options));
            return;
        }

        batch.ForEach(static message => message.Result = null); // The handler runs again.
        int half = batch.Count / 2;
        foreach (List<GroupMessage> part in (List<GroupMessage>[])[batch[..half], batch[half..]])
        {
            part.RemoveAll(static message => message.IsSettled); // they will be redelivered
            if (part.Count > 0)
            {
                await HandleAsync(part, stop).ConfigureAwait(false);
            }
        }
    }

    /// <summary>Runs one transaction. Returns the error, or null if it committed.</summary>
    private async Task<Exception?> TryAsync(List<GroupMessage> batch)
    {
        try
        {
            GoQueueTransaction transaction = await transactions.BeginAsync(transactionalId).ConfigureAwait(false);
            await using (transaction.ConfigureAwait(false))
            {
                await handler(batch, transaction, CancellationToken.None).ConfigureAwait(false);
                // fails if any lease was lost
                await transaction
                    .AckAsync([.. batch.Where(static message => !message.IsSettled || message.IsTakenAway)])
                    .ConfigureAwait(false);
                await transaction.CommitAsync().ConfigureAwait(false);
                return null;
            }
        }
        catch (Exception problem)
        {
            return problem;
        }
    }

    private static void GiveBack(List<GroupMessage> batch) => batch.ForEach(static message => message.Extend(TimeSpan.Zero));
}
