using GoQueue.History.Checking.Facts;
using GoQueue.History.Events;
using GoQueue.History.Linearizability;

namespace GoQueue.History.Checking.Groups;

/// <summary>
/// O1: each committed offset is a linearizable register of commits and resets. O4: it never exceeds everything that the group committed or
/// read, and skips no message that the committing members did not receive. Transactional commits count if their transaction committed.
/// Offsets separated only by the broker's internal records are equivalent.
/// </summary>
internal sealed class CommittedOffsetCheck(CheckContext context) : Check(context)
{
    private const long None = -1;

    private readonly RegisterHistory registers = new();
    private readonly Dictionary<int, HistoryEvent> open = [];
    private readonly Dictionary<string, long> highest = new(StringComparer.Ordinal);
    private readonly Dictionary<string, HashSet<long>> written = new(StringComparer.Ordinal);

    private readonly Dictionary<(string Group, int Partition, string? Member), HashSet<long>> given = [];
    private readonly Dictionary<(string Group, int Partition), HashSet<long>> done = [];
    private readonly Dictionary<(string Group, int Partition), (long Offset, long Event)> atTheEnd = [];
    private readonly HashSet<string> reset = new(StringComparer.Ordinal);
    private readonly List<(string Key, int Partition, long Offset, long Highest, long Call, long Return)> reads = [];

    public override void Invoked(HistoryEvent invocation)
    {
        if (invocation is { Operation: Operation.ResetOffsets, Value: GroupOffsetsValue moved })
        {
            reset.Add(moved.Group);
        }

        foreach ((string key, long offset) in Writes(invocation))
        {
            open[invocation.Process] = invocation;
            Reach(key, offset);
            if (!written.TryGetValue(key, out HashSet<long>? values))
            {
                written.Add(key, values = [None]);
            }

            values.Add(offset);
        }
    }

    public override void Completed(HistoryEvent invocation, HistoryEvent outcome)
    {
        open.Remove(outcome.Process);
        foreach ((string key, long offset) in outcome.Type == EventType.Fail ? [] : Writes(outcome))
        {
            registers.Add(
                key,
                RegisterAction.Write,
                offset,
                0,
                invocation.Index,
                outcome.Type == EventType.Ok ? outcome.Index : RegisterOperation.Never
            );
        }

        switch (outcome)
        {
            case { Type: not EventType.Fail, Operation: Operation.Commit, Value: GroupOffsetsValue commit }:
                Finish(commit);
                break;
            case { Type: EventType.Ok, Operation: Operation.Committed, Value: GroupOffsetsValue read }:
                Read(outcome, read, invocation.Index);
                break;
            case { Type: EventType.Ok, Value: PollValue { Group: { } group } poll }:
                foreach (PolledPartition polled in poll.Partitions)
                {
                    long next = polled.Next ?? (polled.Records.Count > 0 ? polled.Records[^1].Offset + 1 : null) ?? -1;
                    Reach(Key(group, polled.Topic, polled.Partition), next);
                    Give((group, Context.Partitions.Number(polled.Topic, polled.Partition), poll.Member), polled.Records);
                }

                break;
            default:
                break;
        }
    }

    public override void Observed(HistoryEvent seen)
    {
        if (seen is { Operation: Operation.GroupOffsets, Type: EventType.Ok, Value: GroupOffsetsValue read })
        {
            Read(seen, read, seen.Index);
            foreach (PartitionPosition at in read.Offsets)
            {
                atTheEnd[(read.Group, Context.Partitions.Number(at.Topic, at.Partition))] = (at.Offset ?? None, seen.Index);
            }
        }
    }

    public override void Finish()
    {
        foreach (HistoryEvent invocation in open.Values.OrderBy(static invocation => invocation.Index))
        {
            foreach ((string key, long offset) in Writes(invocation))
            {
                registers.Add(key, RegisterAction.Write, offset, 0, invocation.Index, RegisterOperation.Never);
            }

            if (invocation is { Operation: Operation.Commit, Value: GroupOffsetsValue commit })
            {
                Finish(commit);
            }
        }

        CheckReads();
        foreach (string key in registers.Keys)
        {
            CheckRegister(key);
        }

        CheckSkipped();
    }

    private void Give((string Group, int Partition, string? Member) to, IReadOnlyList<HistoryRecord> records)
    {
        if (!given.TryGetValue(to, out HashSet<long>? offsets))
        {
            given.Add(to, offsets = []);
            done.TryAdd((to.Group, to.Partition), []);
        }

        offsets.UnionWith(records.Select(static record => record.Offset ?? None));
    }

    /// <summary>
    /// Marks as processed the messages below the commit that this member received. Deliveries to other members do not count.
    /// </summary>
    private void Finish(GroupOffsetsValue commit)
    {
        foreach (PartitionPosition at in commit.Offsets)
        {
            int partition = Context.Partitions.Number(at.Topic, at.Partition);
            if (given.TryGetValue((commit.Group, partition, commit.Member), out HashSet<long>? offsets))
            {
                done[(commit.Group, partition)].UnionWith(offsets.Where(offset => offset < at.Offset));
                offsets.RemoveWhere(offset => offset < at.Offset);
            }
        }
    }

    private void CheckSkipped()
    {
        foreach (((string group, int partition), (long committed, long at)) in atTheEnd)
        {
            if (
                reset.Contains(group)
                || Context.IsCompacted(partition)
                || !done.TryGetValue((group, partition), out HashSet<long>? offsets)
            )
            {
                continue;
            }

            foreach (ref readonly MessageFacts message in Context.Messages.All)
            {
                if (
                    message.Partition == partition
                    && message.AckOffset >= 0
                    && message.AckOffset < committed
                    && message.Acks == SendAcks.All
                    && !offsets.Contains(message.AckOffset)
                )
                {
                    Report(
                        "O4",
                        $"{group} is committed at {committed}, but no committing consumer received {message.Id} at {message.AckOffset}",
                        [message.OutcomeEvent, at],
                        partition,
                        message.AckOffset
                    );
                }
            }
        }
    }

    private static string Key(string group, string topic, int partition) => $"{group} {topic}-{partition}";

    private static IEnumerable<(string Key, long Offset)> Writes(HistoryEvent at) =>
        at.Value switch
        {
            GroupOffsetsValue commit when at.Operation is Operation.Commit or Operation.ResetOffsets => Writes(commit),
            TransactionValue transaction => transaction
                .Steps.Where(static step => step.Commit is not null)
                .SelectMany(static step => Writes(step.Commit!)),
            _ => [],
        };

    private static IEnumerable<(string Key, long Offset)> Writes(GroupOffsetsValue commit) =>
        commit.Offsets.Select(at => (Key(commit.Group, at.Topic, at.Partition), at.Offset ?? None));

    private void Reach(string key, long offset) => highest[key] = Math.Max(highest.GetValueOrDefault(key, None), offset);

    private void Read(HistoryEvent at, GroupOffsetsValue read, long call)
    {
        foreach (PartitionPosition position in read.Offsets)
        {
            string key = Key(read.Group, position.Topic, position.Partition);
            reads.Add(
                (
                    key,
                    Context.Partitions.Number(position.Topic, position.Partition),
                    position.Offset ?? None,
                    highest.GetValueOrDefault(key, None),
                    call,
                    at.Index
                )
            );
        }
    }

    private void CheckReads()
    {
        foreach ((string key, int partition, long offset, long reached, long call, long end) in reads)
        {
            long same = written.TryGetValue(key, out HashSet<long>? values)
                ? values.Where(value => value <= offset).DefaultIfEmpty(None).Max()
                : None;
            if (same == offset || (same != None && HoldsNoMessage(partition, same, offset)))
            {
                registers.Add(key, RegisterAction.Read, same, 0, call, end);
            }
            else if (offset > reached)
            {
                Report(
                    "O4",
                    $"{key} is committed at {offset}, but no consumer committed or read beyond {reached}",
                    [end],
                    partition,
                    offset
                );
            }
            else
            {
                Report("O1", $"{key} is committed at {offset}, which no client committed", [end], partition, offset);
            }
        }
    }

    /// <summary>Returns true if the final read proves that the offset range contains no message.</summary>
    private bool HoldsNoMessage(int partition, long from, long to)
    {
        PartitionFacts facts = Context.Partitions[partition];
        bool isKnown = facts.WasReadFinally && facts.FinalStart <= from && !Context.IsCompacted(partition);
        while (isKnown && from < to && facts.MessageAt.Get(from) == 0)
        {
            from++;
        }

        return isKnown && from == to;
    }

    private void CheckRegister(string key)
    {
        SearchResult result = registers.Search(key, None, Context.Options.MaxSearchSteps);
        if (result.Outcome == SearchOutcome.GaveUp)
        {
            Context.Doubts.Add($"the linearizability search for the commits of {key} reached its limit");
        }
        else if (result.Outcome == SearchOutcome.NotLinearizable)
        {
            RegisterOperation at = registers.Of(key)[result.At];
            Report(
                "O1",
                $"{key} was read as {at.Value} where only {string.Join(" or ", result.Before)} could be committed",
                [at.Call, at.Return]
            );
        }
    }
}
