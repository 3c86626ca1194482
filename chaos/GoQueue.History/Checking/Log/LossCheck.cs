using GoQueue.History.Checking.Facts;
using GoQueue.History.Events;

namespace GoQueue.History.Checking.Log;

/// <summary>
/// Checks the final reads. L1: they contain every acknowledged or observed message. L2: they contain every polled message. L4: offsets
/// match acknowledgements. L6: no rejected message appears. Transactional and delayed messages have their own checks.
/// </summary>
internal sealed class LossCheck(CheckContext context) : Check(context)
{
    private readonly HashSet<int> unread = [];

    /// <summary>The acknowledged messages whose responses name no partition.</summary>
    private readonly List<(MessageId Message, string Topic)> withoutPartition = [];

    public override void Completed(HistoryEvent invocation, HistoryEvent outcome)
    {
        if (outcome is { Type: EventType.Ok, Value: SendValue { Partition: null, Acks: SendAcks.All } send })
        {
            withoutPartition.AddRange(
                send.Records.Select(static record => record.Message).OfType<MessageId>().Select(id => (id, send.Topic))
            );
        }
    }

    public override void Finish()
    {
        foreach ((MessageId id, string topic) in withoutPartition)
        {
            CheckLostFromTopic(Context.Messages[Context.Messages.Number(id)], topic);
        }

        foreach (ref readonly MessageFacts message in Context.Messages.All)
        {
            CheckOffset(message);
            CheckRefused(message);
            if (message.Has(MessageMarks.Polled) && !message.Has(MessageMarks.FinalAtFirst) && message.SeenOffset >= 0)
            {
                CheckVanished(message);
            }

            if (message.Kind == SendKind.Plain && !message.Has(MessageMarks.Final))
            {
                CheckLost(message);
            }
        }

        foreach (int partition in unread)
        {
            Context.Doubts.Add($"{Context.Partitions.Name(partition)} accepted messages and was not read at the end on any replica");
        }
    }

    private void CheckOffset(in MessageFacts message)
    {
        if (
            message.AckOffset >= 0
            && message.SeenOffset >= 0
            && !message.Has(MessageMarks.SeenAtAck)
            && message.Kind != SendKind.Scheduled
            && !IsPerhapsARepeat(message)
        )
        {
            Report(
                "L4",
                $"{message.Id} was acknowledged at {message.AckOffset} but appears at {message.SeenOffset} of {Context.Partitions.Name(message.SeenPartition)}",
                [message.OutcomeEvent, message.SeenEvent],
                message.Partition,
                message.AckOffset
            );
        }
    }

    /// <summary>
    /// A non-idempotent send may be stored twice (L5, informational), and cleanup may remove the acknowledged copy before it is read.
    /// </summary>
    private bool IsPerhapsARepeat(in MessageFacts message) =>
        !message.Has(MessageMarks.Idempotent)
        && message.SeenPartition == message.Partition
        && message.SeenOffset > message.AckOffset
        && (
            (Context.IsCompacted(message.Partition) && message.Key >= 0)
            || (Context.Partitions[message.Partition] is { WasReadFinally: true } partition && message.AckOffset < partition.FinalStart)
        );

    private void CheckRefused(in MessageFacts message)
    {
        if (message.Outcome == SendOutcome.Fail && message.Kind != SendKind.Transaction && message.Has(MessageMarks.SeenCommitted))
        {
            Report(
                "L6",
                $"{message.Id} was rejected but was read at {message.SeenOffset}",
                [message.OutcomeEvent, message.SeenEvent],
                message.SeenPartition,
                message.SeenOffset
            );
        }
    }

    private void CheckVanished(in MessageFacts message)
    {
        PartitionFacts partition = Context.Partitions[message.SeenPartition];
        if (IsExpectedAt(message.SeenPartition, message.SeenOffset, message) && message.Has(MessageMarks.SeenCommitted))
        {
            Report(
                "L2",
                $"{message.Id} was read at {message.SeenOffset}, and the final read has it {(message.Has(MessageMarks.Final) ? "elsewhere" : "nowhere")}",
                [message.SeenEvent, partition.FinalEvent],
                message.SeenPartition,
                message.SeenOffset
            );
        }
    }

    private void CheckLost(in MessageFacts message)
    {
        bool isAcknowledged = message.Outcome == SendOutcome.Ok && message.Acks != SendAcks.None;
        bool wasSeen = message.Has(MessageMarks.SeenCommitted) && message.Outcome is SendOutcome.Info or SendOutcome.Open or SendOutcome.Ok;
        if ((!isAcknowledged && !wasSeen) || message.Partition < 0)
        {
            return;
        }

        long offset = message.AckOffset >= 0 ? message.AckOffset : message.SeenOffset;
        if (!IsExpectedAt(message.Partition, offset, message))
        {
            return;
        }

        PartitionFacts partition = Context.Partitions[message.Partition];
        Report(
            "L1",
            $"{message.Id}, {(isAcknowledged ? "acknowledged" : "read")} at {offset}, is lost ({(offset >= 0 && partition.MaxFinal > offset ? "hole" : "tail")}: the final read goes up to {partition.MaxFinal})",
            [message.SentEvent, isAcknowledged ? message.OutcomeEvent : message.SeenEvent, partition.FinalEvent],
            message.Partition,
            offset,
            message.Acks == SendAcks.All || wasSeen ? AnomalyLevel.Error : AnomalyLevel.Information
        );
    }

    /// <summary>A message whose partition is unknown is lost if every partition of its topic was read from offset 0 without it.</summary>
    private void CheckLostFromTopic(in MessageFacts message, string name)
    {
        if (message.Partition >= 0 || Context.Topic(name) is not { } topic)
        {
            return;
        }

        for (int index = 0; index < topic.Partitions; index++)
        {
            if (!IsExpectedAt(Context.Partitions.Number(name, index), 0, message))
            {
                return;
            }
        }

        Report("L1", $"{message.Id} was acknowledged, but is in no partition of {name}", [message.SentEvent, message.OutcomeEvent]);
    }

    /// <summary>
    /// Returns whether a message must still exist: neither retention (checked by L13) nor compaction can have removed it.
    /// </summary>
    private bool IsExpectedAt(int partition, long offset, in MessageFacts message)
    {
        PartitionFacts facts = Context.Partitions[partition];
        if (!facts.WasReadFinally)
        {
            if (Context.Options.NeedsFinalPhase && !Context.Findings.IsForgiven(facts.Name.Topic))
            {
                unread.Add(partition);
            }

            return false;
        }

        return (offset < 0 || offset >= facts.FinalStart)
            && !Context.FreesSettled(partition)
            && !(Context.IsCompacted(partition) && message.Key >= 0);
    }
}
