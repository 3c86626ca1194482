using GoQueue.History.Events;

namespace GoQueue.History.Checking.Groups;

/// <summary>
/// O3 across generations: a partition is not assigned while another member with a recent heartbeat still owns it. Checked only away from
/// faults, because a partitioned coordinator may accept heartbeats that the current one never saw.
/// </summary>
internal sealed class HandoverCheck(CheckContext context) : Check(context)
{
    private readonly Dictionary<(string Group, int Partition), Holder> holders = [];
    private readonly Dictionary<string, long> lastHeartbeats = new(StringComparer.Ordinal);
    private readonly HashSet<string> doubtful = new(StringComparer.Ordinal); // members whose heartbeat was so late that they may be evicted

    private long Session => CheckContext.Nanos(Context.Configuration.SessionMillis);

    private long Bound => CheckContext.Nanos(Context.Configuration.ClockBoundMillis);

    public override void Invoked(HistoryEvent invocation)
    {
        if (invocation.Value is not MembershipValue beat)
        {
            return;
        }

        HashSet<int> kept = [.. invocation.Operation == Operation.Leave ? [] : (beat.Owned ?? []).Select(Number)];
        foreach (
            (string, int) given in holders
                .Where(holder => holder.Value.Member == beat.Member && !kept.Contains(holder.Key.Partition))
                .Select(static holder => holder.Key)
                .ToArray()
        )
        {
            holders.Remove(given);
        }
    }

    public override void Completed(HistoryEvent invocation, HistoryEvent outcome)
    {
        if (outcome is { Type: EventType.Ok, Operation: Operation.Heartbeat, Value: MembershipValue beat })
        {
            bool isLate = lastHeartbeats.TryGetValue(beat.Member, out long before) && outcome.Time - before > Session - Bound;
            _ = isLate ? doubtful.Add(beat.Member) : doubtful.Remove(beat.Member);
            lastHeartbeats[beat.Member] = invocation.Time;
        }
        else if (outcome is { Type: EventType.Ok, Value: SubscribeValue { Member: { } joined } })
        {
            lastHeartbeats[joined] = invocation.Time;
        }
    }

    public override void Observed(HistoryEvent seen)
    {
        if (seen is not { Type: EventType.Ok, Value: AssignmentValue told } || Session == 0)
        {
            return;
        }

        foreach (PartitionPosition position in told.Partitions)
        {
            (string, int) key = (told.Group, Number(position));
            if (holders.TryGetValue(key, out Holder holder) && holder.Generation >= told.Generation)
            {
                continue; // a stale response
            }

            if (
                holder.Member is { } other
                && other != told.Member
                && !doubtful.Contains(other)
                && seen.Time - lastHeartbeats.GetValueOrDefault(other, long.MinValue / 2) < Session - Bound
                && Context.Faults.WasQuietFor(2 * Session, seen.Time)
            )
            {
                Report(
                    "O3",
                    $"{told.Member} of {told.Group} was assigned the partition before the live member {other} released it",
                    [holder.Event, seen.Index],
                    key.Item2
                );
            }

            holders[key] = new Holder(told.Member, told.Generation, seen.Index);
        }
    }

    private int Number(PartitionPosition at) => Context.Partitions.Number(at.Topic, at.Partition);

    private readonly record struct Holder(string? Member, long Generation, long Event);
}
