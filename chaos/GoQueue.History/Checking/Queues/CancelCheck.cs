using GoQueue.History.Events;

namespace GoQueue.History.Checking.Queues;

/// <summary>Q17: a receive that begins after a job was cancelled does not deliver it.</summary>
internal sealed class CancelCheck(CheckContext context) : Check(context)
{
    public override void Completed(HistoryEvent invocation, HistoryEvent outcome)
    {
        if (outcome is { Type: not EventType.Fail, Value: CancelJobValue cancel })
        {
            (string, string, MessageId) job = (cancel.Topic, cancel.Group, cancel.Message);
            long succeeded = outcome.Type == EventType.Ok ? outcome.Index : long.MaxValue;
            Context.Cancellations[job] = Math.Min(succeeded, Context.Cancellations.GetValueOrDefault(job, long.MaxValue));
        }
        else if (outcome is { Type: EventType.Ok, Value: ReceiveValue receive })
        {
            foreach (Delivery delivery in receive.Deliveries)
            {
                if (
                    Context.Cancellations.TryGetValue((receive.Topic, receive.Group, delivery.Message), out long cancelled)
                    && cancelled < invocation.Index
                )
                {
                    Report(
                        "Q17",
                        $"{delivery.Message} was delivered to {receive.Group} after it was cancelled",
                        [cancelled, outcome.Index],
                        Context.Partitions.Number(receive.Topic, delivery.Partition),
                        delivery.Offset
                    );
                }
            }
        }
    }
}
