namespace GoQueue.Client.Transactions;

/// <summary>Collects the delivery reports of one publish call. Updated by one thread at a time.</summary>
internal sealed class PublishedMessages
{
    private readonly DeliveryReport[] reports;
    private readonly TaskCompletionSource<IReadOnlyList<DeliveryReport>> all = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int left;

    public PublishedMessages(IReadOnlyList<ProducerMessage> messages)
    {
        reports = [.. messages.Select(static message => new DeliveryReport { MessageId = message.MessageId })];
        left = messages.Count;
    }

    /// <summary>Completes with one report per message, or fails with the first error.</summary>
    public Task<IReadOnlyList<DeliveryReport>> Reports => all.Task;

    public void Fail(Exception because) => all.TrySetException(because);

    /// <summary>Records one message's result. Returns true when all messages are settled.</summary>
    public bool Settle(int index, in DeliveryReport report, GoQueueException? error)
    {
        reports[index] = report with { MessageId = reports[index].MessageId };
        if (error is not null)
        {
            Fail(error);
        }

        if (--left > 0)
        {
            return false;
        }

        all.TrySetResult(reports);
        return true;
    }
}
