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
    private readonly OrderedRetries retries = new(context, source);
    private readonly BlockedKeys keys = new(source);
    private int failures;

    /// <summary>Runs until <paramref name="stop"/> is cancelled and the current transaction has ended.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        try
        {
            while (!stop.IsCancellationRequested && (TakeAvailable() ?? await source.NextAsync(stop).ConfigureAwait(false)) is { } first)
            {
                await CancellationCheck.RunAsync(context, first, stop).ConfigureAwait(false);
                List<GroupMessage> batch = TryBegin(first) ? [first] : [];
                while (batch.Count < maxMessages && TakeAvailable() is { } another)
                {
                    await CancellationCheck.RunAsync(context, another, stop).ConfigureAwait(false);
                    if (TryBegin(another))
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

    private GroupMessage? TakeAvailable() =>
        keys.Unblocked.TryDequeue(out GroupMessage? message) || source.TryNext(out message) ? message : null;

    private bool TryBegin(GroupMessage message)
    {
        keys.Unblock(message);
        return source.TryBegin(message) && !keys.TryHold(message);
    }

    private async Task HandleAsync(List<GroupMessage> batch, CancellationToken stop)
    {
        if (await TryAsync(batch).ConfigureAwait(false) is not { } problem)
        {
            failures = 0;
            retries.Succeeded();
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
            Rewind();
            await Task.Delay(Backoff.After(++failures, context.Client), context.Client.Time, stop)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return;
        }

        if (problem is GoQueueException && batch.Exists(static message => message is { IsSettled: true, Outcome: null }))
        {
            Rewind(); // The abort has released the messages that the transaction acknowledged.
        }

        if (batch.Count == 1)
        {
            context.HandlerFailed(batch[0], batch[0].Attempt, problem);
            if (await retries.FailAsync(batch[0], problem, stop).ConfigureAwait(false))
            {
                keys.Block(batch[0]);
            }

            return;
        }

        batch.ForEach(static message => message.Result = null); // The handler runs again.
        int half = batch.Count / 2;
        foreach (List<GroupMessage> part in (List<GroupMessage>[])[batch[..half], batch[half..]])
        {
            part.RemoveAll(static message => message.IsSettled); // they will be redelivered
            part.RemoveAll(keys.TryHold);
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

    /// <summary>Releases all other messages after a batch was released, so that none of them overtakes the batch.</summary>
    private void Rewind()
    {
        if (retries.IsEnabled)
        {
            context.Leases.GiveBack(alsoInHands: true);
            source.ReleaseQueued();
            keys.UnblockAll();
        }
    }

    private static void GiveBack(List<GroupMessage> batch) => batch.ForEach(static message => message.Extend(TimeSpan.Zero));
}
