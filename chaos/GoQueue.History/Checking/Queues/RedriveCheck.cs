using GoQueue.History.Events;

namespace GoQueue.History.Checking.Queues;

/// <summary>
/// Checks targeted redrives (Q11): a group receives one copy for each time that it dead-lettered a message, and no other copies. Copies are
/// identified by partition and offset, because a copy can be redelivered like any message.
/// </summary>
internal sealed class RedriveCheck(CheckContext context) : Check(context)
{
    private readonly List<(ReceiveValue Receive, Delivery Copy, long Event)> received = [];
    private readonly List<HistoryEvent> deadLetters = [];

    public override void Completed(HistoryEvent invocation, HistoryEvent outcome)
    {
        if (outcome is { Type: EventType.Ok, Value: ReceiveValue receive })
        {
            received.AddRange(
                receive.Deliveries.Where(static delivery => delivery.IsRedriven).Select(copy => (receive, copy, outcome.Index))
            );
        }
    }

    public override void Observed(HistoryEvent seen)
    {
        if (seen is { Type: EventType.Ok, Value: DeadLettersValue })
        {
            deadLetters.Add(seen);
        }
    }

    public override void Finish()
    {
        foreach (HistoryEvent seen in deadLetters)
        {
            DeadLettersValue final = seen.As<DeadLettersValue>();
            Dictionary<MessageId, int> failures = final.Messages.CountBy(static message => message).ToDictionary();
            ILookup<MessageId, long> copies = received
                .Where(one => (one.Receive.Topic, one.Receive.Group) == (final.Topic, final.Group))
                .DistinctBy(static one => (one.Copy.Partition, one.Copy.Offset))
                .ToLookup(static one => one.Copy.Message, static one => one.Event);
            foreach (MessageId message in final.Messages.Union(copies.Select(static copy => copy.Key)))
            {
                (int actual, int expected) = (copies[message].Count(), failures.GetValueOrDefault(message));
                if (actual > expected || (actual < expected && final.AreRedriven))
                {
                    Report(
                        "Q11",
                        $"{final.Group} dead-lettered {message} {expected} times, but received {actual} redriven copies",
                        [.. copies[message], seen.Index]
                    );
                }
            }
        }
    }
}
