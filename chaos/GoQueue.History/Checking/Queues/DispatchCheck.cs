using GoQueue.History.Events;

namespace GoQueue.History.Checking.Queues;

/// <summary>
/// Checks the topics with a policy: no deliverable message waits indefinitely while a worker polls (Q15), and no attempt is charged without
/// a delivery (Q16).
/// </summary>
internal sealed class DispatchCheck(CheckContext context) : Check(context)
{
    private readonly SortedDictionary<(string Topic, string Group), Backlog> backlogs = new(
        Comparer<(string Topic, string Group)>.Create(
            static (one, other) => string.CompareOrdinal($"{one.Topic}/{one.Group}", $"{other.Topic}/{other.Group}")
        )
    );

    public override void Invoked(HistoryEvent invocation)
    {
        if (invocation.Value is SendValue send)
        {
            foreach (Backlog backlog in BacklogsOf(send.Topic))
            {
                foreach (MessageId message in send.Records.Select(static record => record.Message).OfType<MessageId>())
                {
                    backlog.Jobs.TryAdd(message, new Job(invocation));
                }
            }
        }
        else if (invocation.Value is SettleValue settle && Find(settle.Topic, settle.Group) is { } settled)
        {
            foreach (Job job in settled.JobsOf(settle.Messages.Select(static one => one.Message)))
            {
                job.MayBeSettled |= invocation.Operation is Operation.Ack or Operation.Reject;
                job.MayBeRejected |= invocation.Operation == Operation.Reject;
            }
        }
    }

    public override void Completed(HistoryEvent invocation, HistoryEvent outcome)
    {
        switch (outcome.Value)
        {
            case SendValue { Acks: SendAcks.All } send when outcome.Type == EventType.Ok:
                Sent(send, outcome);
                break;
            case ReceiveValue receive when Find(receive.Topic, receive.Group) is { } backlog:
                Received(backlog, receive, invocation, outcome);
                break;
            case SettleValue settle when Find(settle.Topic, settle.Group) is { } backlog:
                backlog.BusyUntil = Math.Max(
                    backlog.BusyUntil,
                    outcome.Time + CheckContext.Nanos(settle.LeaseMillis ?? settle.DelayMillis ?? 0)
                );
                break;
            default:
                break;
        }
    }

    public override void Observed(HistoryEvent seen)
    {
        if (seen is not { Type: EventType.Ok, Value: DeadLettersValue dead } || Find(dead.Topic, dead.Group) is not { } backlog)
        {
            return;
        }

        // A request without a response can still take effect for a moment.
        long grace = CheckContext.Nanos(Context.Configuration.ObservationBoundMillis);
        foreach (MessageId message in dead.Messages.Distinct().Where(backlog.Jobs.ContainsKey))
        {
            Job job = backlog.Jobs[message];
            job.IsDeadLettered = true;
            int possible = job.Deliveries + backlog.LostResponses.Count(time => time + grace >= job.Sent.Time);
            if (!job.MayBeRejected && possible < Context.Topic(dead.Topic)!.Policy!.MaxAttempts)
            {
                Report(
                    "Q16",
                    $"{message} used all its attempts in {dead.Group} with at most {possible} deliveries",
                    [job.Sent.Index, seen.Index]
                );
            }
        }
    }

    public override void Finish()
    {
        foreach (((_, string group), Backlog backlog) in backlogs)
        {
            if (backlog.Stall is var (poll, waiting) && waiting.FindAll(one => !backlog.Jobs[one].IsDeadLettered) is [var message, ..])
            {
                Report(
                    "Q15",
                    $"{message} was deliverable, but the polls of {group} returned nothing for {Context.Configuration.RecoveryBoundMillis} ms",
                    [backlog.Jobs[message].Sent.Index, poll]
                );
            }
        }
    }

    private IEnumerable<Backlog> BacklogsOf(string topic) =>
        (Context.Topic(topic)?.Queues ?? []).Select(group => Find(topic, group)).OfType<Backlog>();

    private Backlog? Find(string topic, string group)
    {
        if (!backlogs.TryGetValue((topic, group), out Backlog? backlog) && Context.Topic(topic)?.Policy is not null)
        {
            backlog = new Backlog();
            backlogs.Add((topic, group), backlog);
        }

        return backlog;
    }

    private void Sent(SendValue send, HistoryEvent outcome)
    {
        foreach (Backlog backlog in BacklogsOf(send.Topic))
        {
            IEnumerable<MessageId> matching = send
                .Records.Select(static record => record.Message)
                .OfType<MessageId>()
                .Where(message => !Context.IsFiltered(send.Topic, Context.Messages[Context.Messages.Number(message)].Key));
            foreach (Job job in backlog.JobsOf(matching))
            {
                job.StoredAt = outcome.Time;
            }
        }
    }

    /// <summary>
    /// Limits and key order can hold a message back while others are delivered, so only a stall of the whole group counts.
    /// </summary>
    private void Received(Backlog backlog, ReceiveValue receive, HistoryEvent invocation, HistoryEvent outcome)
    {
        if (outcome.Type != EventType.Ok)
        {
            backlog.LostResponses.Add(outcome.Time);
        }

        if (outcome.Type != EventType.Ok || receive.Deliveries.Count > 0)
        {
            backlog.BusyUntil = Math.Max(backlog.BusyUntil, outcome.Time + CheckContext.Nanos(receive.LeaseMillis));
            foreach (Job job in backlog.JobsOf(receive.Deliveries.Select(static delivery => delivery.Message)))
            {
                job.Deliveries++;
            }

            return;
        }

        long since = invocation.Time - CheckContext.Nanos(Context.Configuration.RecoveryBoundMillis);
        if (Context.Faults.IsQuiet && since > Math.Max(backlog.BusyUntil, Context.Faults.QuietSince))
        {
            List<MessageId> waiting =
            [
                .. backlog.Jobs.Where(one => !one.Value.MayBeSettled && one.Value.StoredAt < since).Select(static one => one.Key),
            ];
            if (waiting.Count > 0)
            {
                backlog.Stall = (outcome.Index, waiting);
            }
        }
    }

    private sealed class Job(HistoryEvent sent)
    {
        public HistoryEvent Sent => sent;

        /// <summary>Null unless the publish was acknowledged and the message matches the filter.</summary>
        public long? StoredAt { get; set; }

        public int Deliveries { get; set; }

        public bool MayBeSettled { get; set; }

        public bool MayBeRejected { get; set; }

        public bool IsDeadLettered { get; set; }
    }

    private sealed class Backlog
    {
        public Dictionary<MessageId, Job> Jobs { get; } = [];

        /// <summary>The end times of the receives that may have delivered unknown messages.</summary>
        public List<long> LostResponses { get; } = [];

        /// <summary>Until this time, a message may be leased or delayed.</summary>
        public long BusyUntil { get; set; }

        /// <summary>The last empty receive after the time limit, and the messages that it should have returned.</summary>
        public (long Poll, List<MessageId> Waiting)? Stall { get; set; }

        public IEnumerable<Job> JobsOf(IEnumerable<MessageId> messages) =>
            messages.Select(message => Jobs.GetValueOrDefault(message)).OfType<Job>();
    }
}
