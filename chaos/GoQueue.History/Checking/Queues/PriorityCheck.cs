using GoQueue.History.Events;

namespace GoQueue.History.Checking.Queues;

/// <summary>
/// Checks queue priorities. Q9: a message keeps its priority, even on redelivery. Q10: no priority starves while others are delivered. A
/// message is known to be waiting from its publish acknowledgement or first nack until its next delivery.
/// </summary>
internal sealed class PriorityCheck(CheckContext context) : Check(context)
{
    /// <summary>
    /// How many later messages of the same priority may overtake a waiting one. A correct queue allows none; the margin ensures that more
    /// than one poll shows it.
    /// </summary>
    private const int MaxPassed = 20;

    /// <summary>The default number of delivery attempts before dead-lettering.</summary>
    private const int DefaultAttempts = 3;

    private readonly Dictionary<int, string> published = []; // by message, here and below
    private readonly Dictionary<string, PriorityFacts> queues = new(StringComparer.Ordinal);
    private readonly List<Gap> gaps = [];

    private long ClockBound => CheckContext.Nanos(Context.Configuration.ClockBoundMillis);

    private long ObservationBound => CheckContext.Nanos(Context.Configuration.ObservationBoundMillis);

    private int Attempts(string topic) => Context.Topic(topic)?.MaxDeliveries ?? DefaultAttempts;

    public override void Invoked(HistoryEvent invocation)
    {
        if (invocation.Value is ReceiveValue receive && Queue(receive.Topic, receive.Group) is { } queue)
        {
            queue.Open++;
        }
        else if (invocation.Value is SettleValue settle && Queue(settle.Topic, settle.Group) is { } settled)
        {
            settle.Messages.ToList().ForEach(message => settled.Waiting.Remove(Context.Messages.Number(message.Message)));
        }
    }

    public override void Completed(HistoryEvent invocation, HistoryEvent outcome)
    {
        switch (outcome.Value)
        {
            case SendValue { Priority: { } priority } send:
                Sent(outcome, send, priority);
                break;
            case ReceiveValue receive:
                CheckReportedPriority(outcome, receive);
                if (Queue(receive.Topic, receive.Group) is not { } queue)
                {
                    break;
                }

                queue.Open--;
                if (outcome.Type == EventType.Ok)
                {
                    Received(queue, invocation, outcome, receive);
                }
                else
                {
                    queue.Lost++;
                    // the lost response may have leased messages
                    queue.DoubtUntil = outcome.Time + CheckContext.Nanos(receive.LeaseMillis) + ObservationBound;
                }

                break;
            case SettleValue settle
                when outcome is { Type: EventType.Ok, Operation: Operation.Nack }
                    && settle.DelayMillis is { } delay
                    && Queue(settle.Topic, settle.Group) is { } returned:
                foreach (SettledMessage message in settle.Messages)
                {
                    int number = Context.Messages.Number(message.Message);
                    // a second failure may have been the final attempt
                    if (returned.Returned.Add(number) && returned.Positions.TryGetValue(number, out PrioritizedPosition position))
                    {
                        returned.Waiting[number] = new WaitingMessage(
                            position,
                            outcome.Time + CheckContext.Nanos(delay),
                            outcome.Index,
                            returned.Lost + Attempts(settle.Topic) - 1
                        );
                    }
                }

                break;
            default:
                break;
        }
    }

    public override void Finish()
    {
        foreach (Gap gap in gaps)
        {
            Report(
                "Q10",
                $"priority {gap.Priority} got nothing for {(gap.Until - gap.Since) / 1_000_000} ms while others were delivered",
                [gap.Waiting, gap.Event],
                gap.Partition,
                level: Context.Leaders.MayHaveChanged(gap.Partition, gap.Since, gap.Until, ObservationBound)
                    ? AnomalyLevel.Information
                    : AnomalyLevel.Error
            );
        }
    }

    private PriorityFacts? Queue(string topic, string group)
    {
        if (Context.Topic(topic)?.HasPriorities != true)
        {
            return null;
        }

        string name = $"{topic}/{group}";
        if (!queues.TryGetValue(name, out PriorityFacts? queue))
        {
            queues.Add(name, queue = new PriorityFacts());
        }

        return queue;
    }

    private void Sent(HistoryEvent outcome, SendValue send, string priority)
    {
        foreach (HistoryRecord record in send.Records)
        {
            if (record.Message is not { } id)
            {
                continue;
            }

            int number = Context.Messages.Number(id);
            published[number] = priority;
            if (
                Context.Topic(send.Topic) is { HasPriorities: true } topic
                && outcome.Type == EventType.Ok
                && record.Offset is { } offset
                && send.Partition is { } partition
            )
            {
                PrioritizedPosition position = new(Context.Partitions.Number(send.Topic, partition), offset, priority);
                foreach (
                    PriorityFacts queue in topic
                        .Queues.Select(group => Queue(send.Topic, group)!)
                        .Where(queue => !queue.Positions.ContainsKey(number))
                )
                {
                    queue.Waiting[number] = new WaitingMessage(position, outcome.Time, outcome.Index, queue.Lost + Attempts(send.Topic));
                }
            }
        }
    }

    private void CheckReportedPriority(HistoryEvent outcome, ReceiveValue receive)
    {
        foreach (Delivery delivery in receive.Deliveries)
        {
            if (
                delivery.Priority is { } told
                && published.TryGetValue(Context.Messages.Number(delivery.Message), out string? priority)
                && told != priority
            )
            {
                Report(
                    "Q9",
                    $"{delivery.Message} was published with priority {priority}, and delivered with {told}",
                    outcome,
                    Context.Partitions.Number(receive.Topic, delivery.Partition),
                    delivery.Offset
                );
            }
        }
    }

    private void Received(PriorityFacts queue, HistoryEvent invocation, HistoryEvent outcome, ReceiveValue receive)
    {
        List<PrioritizedPosition> places = [];
        foreach (Delivery delivery in receive.Deliveries)
        {
            int number = Context.Messages.Number(delivery.Message);
            int partition = Context.Partitions.Number(receive.Topic, delivery.Partition);
            string priority = published.GetValueOrDefault(number) ?? delivery.Priority ?? "normal";
            queue.Waiting.Remove(number);
            places.Add(queue.Positions[number] = new PrioritizedPosition(partition, delivery.Offset, priority));
        }

        if (queue.Open == 0 && invocation.Time > queue.DoubtUntil)
        {
            foreach (IGrouping<int, PrioritizedPosition> some in places.GroupBy(static position => position.Partition))
            {
                CheckPassed(queue, invocation, outcome, [.. some]);
                CheckStarved(queue, invocation, outcome, [.. some]);
            }
        }

        foreach (PrioritizedPosition prioritizedPosition in places)
        {
            queue.Served[(prioritizedPosition.Partition, prioritizedPosition.Priority)] = outcome.Time;
        }
    }

    private void CheckPassed(PriorityFacts queue, HistoryEvent invocation, HistoryEvent outcome, PrioritizedPosition[] delivered)
    {
        foreach ((int number, WaitingMessage message) in queue.Waiting)
        {
            if (
                message.Position.Partition != delivered[0].Partition
                || message.Since + ClockBound >= invocation.Time
                || message.Passed > MaxPassed
                || queue.Lost >= message.EndsWith
            )
            {
                continue;
            }

            message.Passed += delivered.Count(position =>
                position.Priority == message.Position.Priority && position.Offset > message.Position.Offset
            );
            if (message.Passed > MaxPassed)
            {
                Report(
                    "Q9",
                    $"{message.Passed} later messages of priority {message.Position.Priority} were delivered while {Context.Messages[number].Id} waited{(queue.Returned.Contains(number) ? " to be delivered again" : "")}",
                    [message.Event, outcome.Index],
                    message.Position.Partition,
                    message.Position.Offset
                );
            }
        }
    }

    private void CheckStarved(PriorityFacts queue, HistoryEvent invocation, HistoryEvent outcome, PrioritizedPosition[] delivered)
    {
        int partition = delivered[0].Partition;
        foreach (
            IGrouping<string, WaitingMessage> some in queue
                .Waiting.Values.Where(message => message.Position.Partition == partition && queue.Lost < message.EndsWith)
                .GroupBy(static message => message.Position.Priority)
        )
        {
            WaitingMessage first = some.MinBy(static message => message.Since)!;
            long since = Math.Max(Math.Max(first.Since, queue.DoubtUntil), queue.Served.GetValueOrDefault((partition, some.Key)));
            if (
                invocation.Time - since > CheckContext.Nanos(Context.Configuration.StarvationBoundMillis)
                && !delivered.Any(position => position.Priority == some.Key)
            )
            {
                gaps.Add(new Gap(partition, some.Key, since, invocation.Time, first.Event, outcome.Index));
                queue.Served[(partition, some.Key)] = invocation.Time; // report each starvation period once
            }
        }
    }

    /// <param name="Since">In nanoseconds, as <paramref name="Until"/>.</param>
    /// <param name="Waiting">The event after which a message was certainly waiting.</param>
    private sealed record Gap(int Partition, string Priority, long Since, long Until, long Waiting, long Event);
}
