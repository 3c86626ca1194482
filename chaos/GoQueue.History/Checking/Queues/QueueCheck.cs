using GoQueue.History.Checking.Facts;
using GoQueue.History.Events;
using GoQueue.History.Format;

namespace GoQueue.History.Checking.Queues;

/// <summary>
/// Checks leases, settlements and the final state of queued messages (Q1 to Q8). A lease certainly holds from the receive's response until
/// its invocation time plus the lease duration, minus the clock error bound. Outside that interval its state is uncertain.
/// </summary>
internal sealed class QueueCheck(CheckContext context) : Check(context)
{
    private readonly Dictionary<(int Process, MessageId Message), string> staleAtCall = [];
    private readonly List<Forgettable> forgettable = [];
    private readonly SortedDictionary<string, QueueFacts> queues = new(StringComparer.Ordinal);

    private long ClockBound => CheckContext.Nanos(Context.Configuration.ClockBoundMillis);

    public override void Invoked(HistoryEvent invocation)
    {
        if (invocation.Value is SettleValue settle)
        {
            QueueFacts queue = Queue(settle.Topic, settle.Group);
            foreach (SettledMessage settled in settle.Messages)
            {
                QueuedFacts message = queue.Message(Context.Messages.Number(settled.Message));
                message.AckCalls += invocation.Operation is Operation.Ack or Operation.Reject ? 1 : 0;
                if (invocation.Operation == Operation.Extend && Context.Topic(settle.Topic) is { IsSqsQueue: true, HasOrderedKeys: false })
                {
                    (message.VisibilityChanges ??= [])[invocation.Index] = (settled.Receipt, long.MaxValue);
                }

                if (IsStale(message, settled.Receipt, invocation) is { } reason)
                {
                    staleAtCall[(invocation.Process, settled.Message)] = reason;
                }

                Change(message, settled.Receipt, lease =>
                    lease with
                    {
                        IsReleased = true,
                        Uses = lease.Uses + 1,
                        ExtendedUntil = 0,
                        IsOpenEnded = lease.IsOpenEnded || invocation.Operation == Operation.Extend,
                    }
                );
            }
        }
    }

    public override void Completed(HistoryEvent invocation, HistoryEvent outcome)
    {
        switch (outcome.Value)
        {
            case ReceiveValue receive when outcome.Type == EventType.Ok:
                Received(invocation, outcome, receive);
                break;
            case SendValue send when outcome.Type == EventType.Ok:
                Sent(send);
                break;
            case SettleValue settle:
                Settled(invocation, outcome, settle);
                break;
            case TopicValue topic when outcome.Operation == Operation.Delete && outcome.Type != EventType.Fail:
                foreach ((string name, QueueFacts queue) in queues)
                {
                    queue.IsDeleted |= name.StartsWith(topic.Topic + "/", StringComparison.Ordinal);
                }

                break;
            default:
                break;
        }
    }

    public override void Observed(HistoryEvent seen)
    {
        switch (seen.Value)
        {
            case QueueStateValue state when seen.Type == EventType.Ok:
                QueueFacts queue = Queue(state.Topic, state.Group);
                queue.StateEvent = seen;
                foreach (QueuedMessage message in state.Messages)
                {
                    QueuedFacts facts = queue.Message(Context.Messages.Number(message.Message));
                    facts.IsInQueue |= message.State != QueuedState.Acked;
                    facts.IsAckedInState |= message.State == QueuedState.Acked;
                }

                break;
            case DeadLettersValue dead when seen.Type == EventType.Ok:
                QueueFacts source = Queue(dead.Topic, dead.Group);
                source.DeadLettersEvent = seen;
                foreach (MessageId message in dead.Messages)
                {
                    source.Message(Context.Messages.Number(message)).DeadLetters++;
                }

                break;
            default:
                break;
        }
    }

    public override void Finish()
    {
        foreach ((string name, QueueFacts queue) in queues)
        {
            if (queue.StateEvent is { Value: QueueStateValue { Stuck: > 0 } state } end)
            {
                Report(
                    "Q8",
                    $"{state.Stuck} messages remain for {name}, but no consumer received one within the recovery limit",
                    [end.Index]
                );
            }

            foreach ((int number, QueuedFacts message) in queue.Messages)
            {
                CheckFinalState(queue, number, message);
                CheckStuck(queue, number, message);
            }

            foreach ((int earlier, int later, long at) in queue.OutOfOrder)
            {
                // otherwise the message may have been dead-lettered
                if (queue.Message(earlier).DeadLetters == 0 && (queue.DeadLettersEvent is not null || !queue.IsDeleted))
                {
                    Report("Q7", $"{Id(later)} was delivered while {Id(earlier)} of its key was not settled", [at]);
                }
            }
        }

        CheckLost();
        foreach (Forgettable one in forgettable)
        {
            bool isExcused =
                !Context.Configuration.DoLeasesSurviveFaults
                && !(one.Id == "Q3" && Context.TopicOf(one.Partition) is { HasDurableLeases: true })
                && Context.Leaders.MayHaveChanged(
                    one.Partition,
                    one.Since,
                    one.Until,
                    CheckContext.Nanos(Context.Configuration.ObservationBoundMillis)
                );
            Report(one.Id, one.Text, one.Events, one.Partition, one.Offset, isExcused ? AnomalyLevel.Information : AnomalyLevel.Error);
        }
    }

    private MessageId Id(int number) => Context.Messages[number].Id;

    private QueueFacts Queue(string topic, string group)
    {
        string name = $"{topic}/{group}";
        if (!queues.TryGetValue(name, out QueueFacts? queue))
        {
            queues.Add(name, queue = new QueueFacts());
        }

        return queue;
    }

    /// <summary>Messages of a key, in the order they were acknowledged.</summary>
    private void Sent(SendValue send)
    {
        // other sends may be lost and never settled
        if (Context.Topic(send.Topic) is not { HasOrderedKeys: true } topic || send.Acks != SendAcks.All)
        {
            return;
        }

        foreach (HistoryRecord record in send.Records)
        {
            if (record.Message is { } id && Context.Messages.Number(id) is var number && Context.Messages[number].Key is >= 0 and var key)
            {
                foreach (string group in topic.Queues)
                {
                    Queue(topic.Name, group).ByKey(key).Add(number);
                }
            }
        }
    }

    private void Received(HistoryEvent invocation, HistoryEvent outcome, ReceiveValue receive)
    {
        QueueFacts queue = Queue(receive.Topic, receive.Group);
        queue.LastReceive = invocation;
        foreach (Delivery delivery in receive.Deliveries.Where(static delivery => !delivery.IsRedriven))
        {
            int number = Context.Messages.Number(delivery.Message);
            QueuedFacts message = queue.Message(number);
            CheckDelivery(invocation, outcome, delivery, message);
            if (Context.Topic(receive.Topic)?.HasOrderedKeys == true)
            {
                CheckKeyOrder(queue, number, outcome);
            }

            if (!message.Known.Exists(lease => lease.Receipt == delivery.Receipt))
            {
                message.Known.Add(
                    new Lease(
                        delivery.Receipt,
                        outcome.Process,
                        invocation.Time,
                        outcome.Time,
                        CheckContext.Nanos(receive.LeaseMillis),
                        outcome.Index,
                        IsReleased: FollowsSameKey(receive, number)
                    )
                    {
                        MayBeUnstarted = FollowsSameKey(receive, number),
                    }
                );
            }
        }
    }

    /// <summary>
    /// Returns whether the same response has an earlier message with this key. In a key-ordered group, returning that message also returns
    /// this one.
    /// </summary>
    private bool FollowsSameKey(ReceiveValue receive, int number)
    {
        int key = Context.Messages[number].Key;
        return key >= 0
            && receive
                .Deliveries.TakeWhile(delivery => delivery.Message != Id(number))
                .Any(delivery => Context.Messages[Context.Messages.Number(delivery.Message)].Key == key);
    }

    private void CheckDelivery(HistoryEvent invocation, HistoryEvent outcome, Delivery delivery, QueuedFacts message)
    {
        int partition = Context.Partitions.Number(outcome.As<ReceiveValue>().Topic, delivery.Partition);
        if (message.AckedAt >= 0 && message.AckedAt < invocation.Index)
        {
            Report(
                "Q2",
                $"{delivery.Message} was redelivered after it was acknowledged",
                [message.AckedAt, outcome.Index],
                partition,
                delivery.Offset
            );
        }

        int before = 0;
        foreach (Lease lease in message.Known)
        {
            before += lease.Event < invocation.Index && !lease.MayBeUnstarted ? 1 : 0;
            if (message.MayBeShortened(lease.Receipt, Math.Min(lease.Invoked, invocation.Time)))
            {
                continue;
            }

            if (lease.Receipt != delivery.Receipt && lease.Event < invocation.Index && outcome.Time < lease.ExtendedUntil - ClockBound)
            {
                ReportUnlessForgotten(
                    "Q3",
                    $"{delivery.Message} was delivered during the extension of another lease",
                    lease,
                    invocation,
                    outcome,
                    partition,
                    delivery.Offset
                );
            }

            if (lease.Receipt == delivery.Receipt || lease.IsReleased)
            {
                continue;
            }

            // Whichever lease came first, it was granted before its response and lasted at least until its invocation plus its duration.
            long length = CheckContext.Nanos(outcome.As<ReceiveValue>().LeaseMillis);
            if (
                outcome.Time < lease.Invoked + lease.Length - ClockBound
                && lease.RespondedAt < invocation.Time + length - ClockBound
                && lease.Process != outcome.Process
            )
            {
                ReportUnlessForgotten(
                    "Q3",
                    $"{delivery.Message} has two concurrent leases",
                    lease,
                    invocation,
                    outcome,
                    partition,
                    delivery.Offset
                );
            }
        }

        if (delivery.Attempt < before + 1)
        {
            ReportUnlessForgotten(
                "Q5",
                $"{delivery.Message} was delivered at least {before + 1} times, but its attempt number is {delivery.Attempt}",
                message.Known.MinBy(static lease => lease.Invoked),
                invocation,
                outcome,
                partition,
                delivery.Offset
            );
        }

        if (before > 0 && !delivery.IsRedelivered)
        {
            ReportUnlessForgotten(
                "Q6",
                $"{delivery.Message} was delivered before but is not marked as redelivered",
                message.Known.MinBy(static lease => lease.Invoked),
                invocation,
                outcome,
                partition,
                delivery.Offset
            );
        }

        if (Context.Topic(outcome.As<ReceiveValue>().Topic)?.MaxDeliveries is { } most && Math.Max(delivery.Attempt, before + 1) > most)
        {
            Report(
                "Q5",
                $"{delivery.Message} was delivered {Math.Max(delivery.Attempt, before + 1)} times, but the limit is {most}",
                outcome,
                partition,
                delivery.Offset
            );
        }
    }

    /// <summary>Reports an error unless a leader change may have lost the other lease. The order of the two leases is unknown.</summary>
    private void ReportUnlessForgotten(
        string id,
        string text,
        in Lease other,
        HistoryEvent invocation,
        HistoryEvent outcome,
        int partition,
        long offset
    ) =>
        forgettable.Add(
            new Forgettable(
                id,
                text,
                [other.Event, outcome.Index],
                partition,
                offset,
                Math.Min(other.Invoked, invocation.Time),
                outcome.Time
            )
        );

    /// <summary>
    /// Messages with the same key that were acknowledged before this one was sent must be settled, or precede it in the same response.
    /// </summary>
    private void CheckKeyOrder(QueueFacts queue, int number, HistoryEvent outcome)
    {
        ref readonly MessageFacts message = ref Context.Messages[number];
        if (message.Key < 0)
        {
            return;
        }

        KeyOrder order = queue.ByKey(message.Key);
        order.Skip(settled => queue.Message(settled).AckInvoked);
        foreach (int earlier in order.Left)
        {
            if (earlier == number)
            {
                return;
            }

            ref readonly MessageFacts before = ref Context.Messages[earlier];
            bool isInFront = outcome
                .As<ReceiveValue>()
                .Deliveries.TakeWhile(delivery => delivery.Message != Id(number))
                .Any(delivery => delivery.Message == Id(earlier));
            if (before.OutcomeEvent < message.SentEvent && !queue.Message(earlier).AckInvoked && !isInFront)
            {
                queue.OutOfOrder.Add((earlier, number, outcome.Index));
                return;
            }
        }
    }

    private void Settled(HistoryEvent invocation, HistoryEvent outcome, SettleValue settle)
    {
        QueueFacts queue = Queue(settle.Topic, settle.Group);
        foreach (SettledMessage settled in settle.Messages)
        {
            QueuedFacts message = queue.Message(Context.Messages.Number(settled.Message));
            bool wasStale = staleAtCall.Remove((outcome.Process, settled.Message), out string? reason);
            if (outcome is { Type: EventType.Fail, Operation: Operation.Ack or Operation.Reject })
            {
                message.AckCalls--;
            }

            if (outcome.Type != EventType.Info && message.VisibilityChanges?.ContainsKey(invocation.Index) is true)
            {
                message.VisibilityChanges[invocation.Index] = (
                    settled.Receipt,
                    outcome.Type == EventType.Ok ? outcome.Time : long.MinValue
                );
            }

            message.MayBeAcked |= outcome is { Type: EventType.Info, Operation: Operation.Ack };
            if (outcome is { Type: EventType.Fail, Operation: Operation.Extend })
            {
                Change(message, settled.Receipt, static lease => lease with { IsOpenEnded = false });
            }

            if (outcome.Type != EventType.Ok)
            {
                continue;
            }

            if (wasStale && !AcceptsStaleReceipt(settle.Topic, outcome.Operation, message))
            {
                Report(
                    "Q4",
                    $"{outcome.Operation.Name()} of {settled.Message} worked with a receipt that {reason}",
                    [invocation.Index, outcome.Index]
                );
            }

            if (outcome.Operation is Operation.Ack && message.AckedAt < 0)
            {
                message.AckedAt = outcome.Index;
            }

            message.RejectedAt = outcome.Operation == Operation.Reject ? outcome.Index : message.RejectedAt;
            if (outcome.Operation == Operation.Extend)
            {
                long end = outcome.Time + CheckContext.Nanos(settle.LeaseMillis ?? 0); // at the latest
                bool isSqsQueue = Context.Topic(settle.Topic) is { IsSqsQueue: true };
                Change(message, settled.Receipt, lease =>
                    lease with
                    {
                        Length = Math.Max(lease.Length, end - lease.RespondedAt),
                        IsOpenEnded = false,
                        ExtendedUntil =
                            isSqsQueue && WasExtendedInTime(lease, outcome)
                                ? invocation.Time + CheckContext.Nanos(settle.LeaseMillis ?? 0)
                                : 0,
                    }
                );
            }
        }
    }

    /// <summary>A standard SQS queue also accepts a late extension, which may apply to another consumer's lease.</summary>
    private bool WasExtendedInTime(in Lease lease, HistoryEvent outcome) =>
        lease is { Uses: 1, MayBeUnstarted: false } && outcome.Time < lease.Invoked + lease.Length - ClockBound;

    private bool AcceptsStaleReceipt(string topic, Operation settlement, QueuedFacts message) =>
        Context.Topic(topic) is { IsSqsQueue: true } queue
        && (!queue.HasOrderedKeys || (settlement == Operation.Ack && message.AckCalls > 1));

    private string? IsStale(QueuedFacts message, string receipt, HistoryEvent invocation)
    {
        int at = message.Known.FindIndex(lease => lease.Receipt == receipt);
        if (at < 0)
        {
            return null;
        }

        Lease lease = message.Known[at];
        if (message.Known.Exists(other => other.Receipt != receipt && other.Invoked > lease.RespondedAt))
        {
            return "had been replaced";
        }

        return !lease.IsOpenEnded && invocation.Time > lease.RespondedAt + lease.Length + ClockBound ? "had expired" : null;
    }

    private static void Change(QueuedFacts message, string receipt, Func<Lease, Lease> change)
    {
        int at = message.Known.FindIndex(lease => lease.Receipt == receipt);
        if (at >= 0)
        {
            message.Known[at] = change(message.Known[at]);
        }
    }

    private void CheckFinalState(QueueFacts queue, int number, QueuedFacts message)
    {
        List<string> places = [];
        if (message.IsInQueue)
        {
            places.Add("in the queue");
        }

        if (message.DeadLetters > 0)
        {
            places.Add(message.DeadLetters > 1 ? $"dead-lettered {message.DeadLetters} times" : "a dead letter");
        }

        if (message.AckedAt >= 0 && message.RejectedAt < 0)
        {
            places.Add("acked");
        }

        if (places.Count > 1 || message.DeadLetters > 1)
        {
            Report(
                "Q5",
                $"{Id(number)} is {string.Join(" and ", places)}",
                [message.AckedAt >= 0 ? message.AckedAt : -1, queue.StateEvent?.Index ?? queue.DeadLettersEvent!.Index],
                level: message.IsInQueue || Context.Configuration.AreDeadLettersExactlyOnce ? AnomalyLevel.Error : AnomalyLevel.Information
            );
        }
    }

    private void CheckStuck(QueueFacts queue, int number, QueuedFacts message)
    {
        if (!message.IsInQueue || message.Known.Count == 0 || message.AckInvoked || queue.StateEvent is not { } state)
        {
            return;
        }

        Lease last = message.Known[^1];
        long due =
            Math.Max(last.RespondedAt + last.Length + ClockBound, Context.Faults.QuietSince)
            + CheckContext.Nanos(Context.Configuration.RecoveryBoundMillis);
        if (state.Time > due && queue.LastReceive is { } receive && receive.Time > due)
        {
            Report(
                "Q8",
                $"the lease on {Id(number)} expired {(state.Time - due) / 1_000_000} ms before the recovery limit, but the message was not redelivered",
                [last.Event, receive.Index]
            );
        }
    }

    private void CheckLost()
    {
        for (int number = 0; number < Context.Messages.Count; number++)
        {
            ref readonly MessageFacts message = ref Context.Messages[number];
            if (
                message.Outcome != SendOutcome.Ok
                || message.Kind != SendKind.Plain
                || message.Acks != SendAcks.All
                || message.Partition < 0
                || Context.TopicOf(message.Partition) is not { Queues.Count: > 0 } topic
            )
            {
                continue;
            }

            foreach (string group in topic.Queues)
            {
                QueueFacts queue = Queue(topic.Name, group);
                bool isKnown = queue.Messages.TryGetValue(number, out QueuedFacts? facts);
                bool isThere = isKnown && (facts!.AckInvoked || facts.IsInQueue || facts.IsAckedInState || facts.DeadLetters > 0);
                if (
                    isKnown
                    && facts is { RejectedAt: >= 0, DeadLetters: 0, AckedAt: < 0, MayBeAcked: false, IsInQueue: false }
                    && queue.DeadLettersEvent is { } deadLetters
                )
                {
                    Report(
                        "Q1",
                        $"{message.Id} was rejected by {group} but not dead-lettered",
                        [facts.RejectedAt, deadLetters.Index],
                        message.Partition,
                        message.AckOffset
                    );
                }
                else if (
                    queue.StateEvent is { Value: QueueStateValue { Stuck: 0 } } state
                    && !isThere
                    && !Context.IsFiltered(topic.Name, message.Key)
                    && !MayBePurged(topic.Name, group, message.SentEvent)
                    && !Context.Cancellations.ContainsKey((topic.Name, group, message.Id))
                )
                {
                    Report(
                        "Q1",
                        $"{message.Id} was never settled by {group}, and is neither in its queue nor a dead letter",
                        [message.SentEvent, state.Index],
                        message.Partition,
                        message.AckOffset
                    );
                }
            }
        }
    }

    private bool MayBePurged(string topic, string group, long sent) =>
        Context.Purges.Exists(purge => purge.Affects(topic, group) && sent < purge.Ended);

    /// <summary>A finding that a change of the leader may excuse.</summary>
    /// <param name="Since">The invocation time of the earlier receive, in nanoseconds.</param>
    private readonly record struct Forgettable(string Id, string Text, long[] Events, int Partition, long Offset, long Since, long Until);
}
