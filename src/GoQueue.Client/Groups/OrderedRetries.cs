namespace GoQueue.Client.Groups;

/// <summary>
/// Retries the failed messages of an exclusive group in the consumer, because later messages of the key would overtake a nacked one.
/// During its backoff, a message counts as prefetched: it occupies no worker, and a stop or a rebalance releases it in log order.
/// </summary>
internal sealed class OrderedRetries(GroupContext context, MessageSource source)
{
    /// <summary>As in the broker, this many dead letters in a row indicate a faulty consumer and suspend dead-lettering.</summary>
    private const int MaxRejectsInARow = 1000;

    private readonly GroupSettingsCache settings = new(context);
    private int rejectsInARow;

    /// <summary>False in a group with <c>order: key</c>, where the broker holds back the key of a nacked message.</summary>
    public bool IsEnabled => context.Options is { IsExclusive: true, Order: HandlingOrder.PerKey } && !context.KeepsKeyOrder;

    public void Succeeded() => Volatile.Write(ref rejectsInARow, 0);

    /// <summary>
    /// Ends a failed attempt. Returns true if the source will return the message again, and the caller must hold back its key until then.
    /// Otherwise the message is settled.
    /// </summary>
    public async Task<bool> FailAsync(GroupMessage message, Exception problem, CancellationToken stop)
    {
        string reason = FailureReason.Of(problem, context.Options);
        if (message.TryRejectForResult(problem))
        {
            return false;
        }

        if (!IsEnabled || message.Key is null || message.IsSettled)
        {
            message.Nack(reason: reason);
            return false;
        }

        ConsumerGroupSettings? group = await settings.GetAsync(stop).ConfigureAwait(false);
        RetryPolicy policy = new(group, context.Catalog.Find(message.Topic));
        bool isExhausted = message.Attempt >= policy.MaxAttemptsOf(message) && !GoQueueDeadLetters.IsDeadLetterTopic(message.Topic);

        // A stop cancels the request for the group's settings, which can allow more attempts.
        if (isExhausted && !stop.IsCancellationRequested && Interlocked.Increment(ref rejectsInARow) <= MaxRejectsInARow)
        {
            message.Reject(reason);
            return false;
        }

        TimeSpan backoff = policy.BackoffAfter(message.Attempt, message.Attempt);
        message.Result = null;
        message.LocalFailures++;
        message.IsLastLocalAttempt = message.Attempt >= policy.MaxAttemptsOf(message);
        source.Suspend(message);
        _ = source.RequeueAsync(message, backoff);
        return true;
    }
}
