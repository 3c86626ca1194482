using GoQueue.History.Events;

namespace GoQueue.History.Checking.Log;

/// <summary>
/// Makes the verdict unknown if consumers lagged too far, because the final reads alone miss many transient anomalies. Counts the consumers
/// that still polled after the last fault.
/// </summary>
internal sealed class ReadingCheck(CheckContext context) : Check(context)
{
    private readonly Dictionary<int, Reader> readers = [];
    private bool isHealed;

    public override void Completed(HistoryEvent invocation, HistoryEvent outcome)
    {
        if (outcome is { Type: EventType.Ok, Value: AssignValue assign })
        {
            foreach (PartitionPosition at in assign.Partitions.Where(static at => at.Offset is not null))
            {
                Of(outcome.Process).Reaches(Context.Partitions.Number(at.Topic, at.Partition), at.Offset!.Value);
            }
        }
        else if (outcome is { Type: EventType.Ok, Value: PollValue poll } && readers.TryGetValue(outcome.Process, out Reader? reader))
        {
            reader.PolledAtTheEnd |= isHealed;
            foreach (PolledPartition polled in poll.Partitions.Where(static polled => polled.Next is not null))
            {
                reader.Reaches(Context.Partitions.Number(polled.Topic, polled.Partition), polled.Next!.Value);
            }
        }
    }

    public override void Observed(HistoryEvent seen) => isHealed |= seen.Value is PhaseValue { Phase: RunPhase.Healed };

    public override void Finish()
    {
        long read = 0;
        long there = 0;
        foreach (
            (int partition, (long from, long next)) in readers
                .Values.Where(static reader => reader.PolledAtTheEnd)
                .SelectMany(static reader => reader.Places)
        )
        {
            read += next - from;
            there += Math.Max(next, Context.Partitions[partition].MaxAcknowledged + 1) - from;
        }

        if (read * 100 < there * Context.Configuration.LeastReadPercent)
        {
            Context.Doubts.Add(
                $"the readers had read {read * 100 / there} % of the available messages, at least {Context.Configuration.LeastReadPercent} % are needed: "
                    + "anomalies in the unread messages cannot be detected"
            );
        }
    }

    private Reader Of(int process)
    {
        if (!readers.TryGetValue(process, out Reader? reader))
        {
            readers.Add(process, reader = new Reader());
        }

        return reader;
    }

    private sealed class Reader
    {
        /// <summary>Where it began and where it is, by partition.</summary>
        public Dictionary<int, (long From, long Next)> Places { get; } = [];

        public bool PolledAtTheEnd { get; set; }

        public void Reaches(int partition, long next) =>
            Places[partition] = (Places.TryGetValue(partition, out (long From, long Next) before) ? before.From : next, next);
    }
}
