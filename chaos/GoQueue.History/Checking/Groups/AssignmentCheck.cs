using GoQueue.History.Events;

namespace GoQueue.History.Checking.Groups;

/// <summary>
/// Checks partition ownership. O2: no commit from an older generation is accepted once a newer owner has started on the partition; a member
/// that keeps its partition may still use an older generation. O3: one owner per generation. O5: no member starts below the committed
/// offset or receives messages committed before its request. O6: no partition stays unassigned for long.
/// </summary>
internal sealed class AssignmentCheck(CheckContext context) : Check(context)
{
    private readonly Dictionary<(string Group, int Partition), Owner> begun = [];
    private readonly Dictionary<int, (int Partition, Owner Owner)> newerAtCall = [];
    private readonly Dictionary<(string Group, long Generation, int Partition), (string Member, long Event)> owners = [];
    private readonly Dictionary<(string Group, int Partition), (long Offset, long Event)> committed = [];
    private readonly Dictionary<(string Group, int Partition), Orphan> orphans = [];

    public override void Invoked(HistoryEvent invocation)
    {
        if (invocation is { Operation: Operation.Commit, Value: GroupOffsetsValue commit })
        {
            foreach (int partition in commit.Offsets.Select(Number))
            {
                if (
                    begun.TryGetValue((commit.Group, partition), out Owner owner)
                    && commit.Generation < owner.Generation
                    && (commit.Member is null || commit.Member != owner.Member)
                )
                {
                    newerAtCall[invocation.Process] = (partition, owner);
                }
            }
        }
        else if (invocation is { Operation: Operation.ResetOffsets, Value: GroupOffsetsValue reset })
        {
            foreach (PartitionPosition at in reset.Offsets)
            {
                committed.Remove((reset.Group, Number(at))); // it may have happened
            }
        }
    }

    public override void Completed(HistoryEvent invocation, HistoryEvent outcome)
    {
        if (outcome is { Type: EventType.Ok, Value: PollValue { Group: not null } poll })
        {
            Polled(invocation, outcome, poll);
        }

        if (outcome.Value is not GroupOffsetsValue value || outcome.Operation is not (Operation.Commit or Operation.ResetOffsets))
        {
            return;
        }

        bool hadNewer = newerAtCall.Remove(outcome.Process, out (int Partition, Owner Owner) newer);
        if (outcome.Type == EventType.Fail)
        {
            return;
        }

        foreach (PartitionPosition at in value.Offsets)
        {
            if (outcome.Type == EventType.Ok && at.Offset is { } offset)
            {
                committed[(value.Group, Number(at))] = (offset, outcome.Index);
            }
            else if (committed.TryGetValue((value.Group, Number(at)), out (long Offset, long Event) was) && at.Offset < was.Offset)
            {
                committed.Remove((value.Group, Number(at))); // a lower one may have happened
            }
        }

        if (outcome is { Type: EventType.Ok, Operation: Operation.Commit } && hadNewer)
        {
            Report(
                "O2",
                $"a commit of generation {value.Generation} of {value.Group} was accepted after {newer.Owner.Member} had begun in generation {newer.Owner.Generation}",
                [newer.Owner.Event, outcome.Index],
                newer.Partition
            );
        }
    }

    public override void Observed(HistoryEvent seen)
    {
        switch (seen.Value)
        {
            case AssignmentValue assignment when seen.Type == EventType.Ok:
                Assigned(seen, assignment);
                break;
            case GroupStateValue state when seen.Type == EventType.Ok:
                CheckOrphans(seen, state);
                break;
            default:
                break;
        }
    }

    private int Number(PartitionPosition at) => Context.Partitions.Number(at.Topic, at.Partition);

    private void Polled(HistoryEvent invocation, HistoryEvent at, PollValue poll)
    {
        foreach (PolledPartition polled in poll.Partitions.Where(static polled => polled.Records.Count > 0))
        {
            int partition = Context.Partitions.Number(polled.Topic, polled.Partition);
            if (poll is { Generation: { } generation, Member: { } member })
            {
                Begin(poll.Group!, partition, new Owner(member, generation, at.Index));
            }

            if (
                !poll.ReadsAhead
                && committed.TryGetValue((poll.Group!, partition), out (long Offset, long Event) commit)
                && commit.Event < invocation.Index
                && polled.Records[0].Offset is { } first
                && first < commit.Offset
            )
            {
                Report(
                    "O5",
                    $"{poll.Member ?? "a member"} of {poll.Group} received {first}, below the committed offset {commit.Offset}",
                    [commit.Event, at.Index],
                    partition,
                    first
                );
            }
        }
    }

    private void Begin(string group, int partition, Owner owner)
    {
        if (!begun.TryGetValue((group, partition), out Owner known) || owner.Generation > known.Generation)
        {
            begun[(group, partition)] = owner;
        }
    }

    private void Assigned(HistoryEvent at, AssignmentValue assignment)
    {
        foreach (PartitionPosition position in assignment.Partitions)
        {
            int partition = Number(position);
            if (
                !owners.TryAdd((assignment.Group, assignment.Generation, partition), (assignment.Member, at.Index))
                && owners[(assignment.Group, assignment.Generation, partition)] is var owner
                && owner.Member != assignment.Member
            )
            {
                Report(
                    "O3",
                    $"in generation {assignment.Generation} of {assignment.Group} both {owner.Member} and {assignment.Member} own it",
                    [owner.Event, at.Index],
                    partition
                );
            }

            if (position.Offset is not null)
            {
                // otherwise the member has not started reading yet
                Begin(assignment.Group, partition, new Owner(assignment.Member, assignment.Generation, at.Index));
            }

            if (
                position.Offset is { } start
                && committed.TryGetValue((assignment.Group, partition), out (long Offset, long Event) commit)
                && start < commit.Offset
            )
            {
                Report(
                    "O5",
                    $"{assignment.Member} of {assignment.Group} starts at {start}, below the committed offset {commit.Offset}",
                    [commit.Event, at.Index],
                    partition,
                    start
                );
            }
        }
    }

    private void CheckOrphans(HistoryEvent at, GroupStateValue state)
    {
        HashSet<int> owned = [.. state.Members.SelectMany(static member => member.Partitions).Select(Number)];
        foreach (PartitionPosition position in state.Partitions)
        {
            (string, int) key = (state.Group, Number(position));
            if (state.Members.Count == 0 || owned.Contains(key.Item2))
            {
                orphans.Remove(key);
                continue;
            }

            if (!orphans.TryGetValue(key, out Orphan since))
            {
                orphans.Add(key, new Orphan(at.Time, at.Index, IsReported: false));
                continue;
            }

            long bound = CheckContext.Nanos(Context.Configuration.RebalanceBoundMillis);
            if (!since.IsReported && at.Time - since.Time > bound && Context.Faults.WasQuietFor(bound, at.Time))
            {
                orphans[key] = since with { IsReported = true };
                Report(
                    "O6",
                    $"no member of {state.Group} owned the partition for {(at.Time - since.Time) / 1_000_000} ms",
                    [since.Event, at.Index],
                    key.Item2
                );
            }
        }
    }

    private readonly record struct Owner(string Member, long Generation, long Event);

    private readonly record struct Orphan(long Time, long Event, bool IsReported);
}
