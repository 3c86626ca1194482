using GoQueue.History.Checking.Facts;
using GoQueue.History.Events;

namespace GoQueue.History.Checking.Queues;

/// <summary>
/// Q12: a message that was accepted before a purge began is not delivered by a receive that begins after the purge succeeded.
/// </summary>
internal sealed class PurgeCheck(CheckContext context) : Check(context)
{
    public override void Completed(HistoryEvent invocation, HistoryEvent outcome)
    {
        if (outcome is { Type: not EventType.Fail, Value: PurgeValue purge })
        {
            Context.Purges.Add(new RecordedPurge(purge, invocation.Index, outcome.Type == EventType.Ok ? outcome.Index : long.MaxValue));
        }
        else if (
            outcome is { Type: EventType.Ok, Value: ReceiveValue receive }
            && Context
                .Purges.Where(one => one.Affects(receive.Topic, receive.Group) && one.Ended < invocation.Index)
                .MaxBy(static one => one.Began)
                is { } latest
        )
        {
            foreach (Delivery delivery in receive.Deliveries)
            {
                ref readonly MessageFacts message = ref Context.Messages[Context.Messages.Number(delivery.Message)];
                if (message.Outcome == SendOutcome.Ok && message.Acks == SendAcks.All && message.OutcomeEvent < latest.Began)
                {
                    Report(
                        "Q12",
                        $"{delivery.Message} was delivered to {receive.Group} after it was purged",
                        [message.OutcomeEvent, latest.Ended, outcome.Index],
                        Context.Partitions.Number(receive.Topic, delivery.Partition),
                        delivery.Offset
                    );
                }
            }
        }
    }
}
