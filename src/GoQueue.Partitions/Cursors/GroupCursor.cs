using System.Collections.Immutable;
using GoQueue.Core;
using GoQueue.Core.Text;
using GoQueue.Partitions.Jobs;

namespace GoQueue.Partitions.Cursors;

/// <summary>A group's state in one partition. Immutable, so it can be used on any thread.</summary>
public sealed record GroupCursor
{
    private static readonly Comparer<OffsetRange> ByFirst = Comparer<OffsetRange>.Create(
        static (one, other) => one.First.CompareTo(other.First)
    );

    public GroupCursor(Offset start, int epoch)
    {
        Start = start;
        Epoch = epoch;
    }

    /// <summary>The committed offset. All messages below it are settled.</summary>
    public Offset Start { get; private init; }

    /// <summary>The newest assignment that opened the cursor; older ones are fenced (G6).</summary>
    public int Epoch { get; internal init; }

    /// <summary>The settled ranges above the committed offset, sorted and merged.</summary>
    public IReadOnlyList<OffsetRange> Settled => Ahead;

    /// <summary>The failed, unsettled ranges, sorted.</summary>
    public IReadOnlyList<FailedMessages> Failures => Failed;

    /// <summary>The number of messages in <see cref="Failures"/>.</summary>
    public FailureCounts FailureCounts { get; internal init; }

    /// <summary>
    /// An estimate of the memory that settling frees. A failed range also costs a settled range, an entry in the leader's retry queue, and
    /// its part of a snapshot.
    /// </summary>
    public long UnsettledBytes => (Failed.Count * 352L) + (FailureCounts.ErrorLength * 3) + (Leases.Count * 176L);

    /// <summary>An estimate of the memory of the settled ranges that <see cref="UnsettledBytes"/> does not include.</summary>
    public long SettledBytes => Math.Max(0, Ahead.Count - Failed.Count) * 60L;

    /// <summary>The durable leases of unsettled messages, sorted.</summary>
    public ImmutableSortedSet<DurableLease> Leases { get; internal init; } = DurableLeaseSet.Empty;

    /// <summary>Null unless the group has purged delayed messages since its last offset reset.</summary>
    public DelayedPurge? Purge { get; internal init; }

    /// <summary>The number of messages that retention deleted before the group settled them, since its last offset reset.</summary>
    public long Lost { get; internal init; }

    /// <summary><see cref="Lost"/> includes the unsettled messages below this offset, even if the log still has them.</summary>
    public Offset CountedBelow { get; internal init; }

    /// <summary>The exhausted rate limits with long periods. An offset reset keeps them.</summary>
    public SpentRates Rates { get; internal init; } = SpentRates.None;

    public AppliedFilter Filter { get; internal init; }

    /// <summary>How the settled messages ended that the group has not processed. Empty below format level 3.</summary>
    public OutcomeHistory Outcomes { get; internal init; } = OutcomeHistory.None;

    /// <summary>The group's entries in the job history, oldest first. Empty below format level 4.</summary>
    public ImmutableArray<JobGeneration> Generations { get; internal init; } = [];

    /// <summary>Returns the cursor of a group that has settled exactly the messages below an offset.</summary>
    public static GroupCursor At(Offset start) => new(start, 0);

    /// <summary>Returns the first offset at or after the given one that is not in a settled range.</summary>
    public Offset SkipSettled(Offset from)
    {
        from = Offset.Max(from, Start);
        int at = Ahead.IndexOf(new OffsetRange(from, from));
        at = at >= 0 ? at : ~at - 1;
        return at >= 0 ? Offset.Max(from, Ahead[at].End) : from;
    }

    /// <summary>Returns the highest offset below the given one that is not settled, or None.</summary>
    public Offset LastUnsettledBelow(Offset end)
    {
        int at = Ahead.IndexOf(new OffsetRange(end, end));
        for (at = (at >= 0 ? at : ~at) - 1; at >= 0 && Ahead[at].End >= end; at--)
        {
            end = Ahead[at].First;
        }

        return end > Start ? new Offset(end.Value - 1) : Offset.None;
    }

    /// <summary>Counts the offsets of a range that are not settled.</summary>
    public long CountUnsettledOffsets(OffsetRange range)
    {
        Offset first = SkipSettled(range.First);
        long count = Math.Max(0, range.End - first);
        int at = Ahead.IndexOf(new OffsetRange(first, first));
        for (at = at >= 0 ? at : ~at; at < Ahead.Count && Ahead[at].First < range.End; at++)
        {
            count -= Offset.Min(Ahead[at].End, range.End) - Ahead[at].First;
        }

        return count;
    }

    public bool IsSettled(Offset message)
    {
        int at = Ahead.IndexOf(new OffsetRange(message, message));
        at = at >= 0 ? at : ~at - 1;
        return message < Start || (at >= 0 && message < Ahead[at].End);
    }

    /// <summary>Returns the failed range that contains the message, or null.</summary>
    public FailedMessages? FailureOf(Offset message)
    {
        int at = Failed.IndexOf(new FailedMessages(message, message, 0, UnixMillis.None));
        at = at >= 0 ? at : ~at - 1;
        return at >= 0 && message < Failed[at].End ? Failed[at] : null;
    }

    /// <summary>Returns the failed ranges that end after an offset, in order. The first one takes logarithmic time.</summary>
    public IEnumerable<FailedMessages> FailuresFrom(Offset from)
    {
        int at = Failed.IndexOf(new FailedMessages(from, from, 0, UnixMillis.None));
        for (at = Math.Max(0, at >= 0 ? at : ~at - 1); at < Failed.Count; at++)
        {
            if (Failed[at] is var run && run.End > from)
            {
                yield return run;
            }
        }
    }

    /// <summary>Returns a cursor that knows only which messages are settled, so that a holder keeps no other state alive.</summary>
    public GroupCursor OnlySettlements() => new(Start, Epoch) { Ahead = Ahead, MessagesAhead = MessagesAhead };

    internal ImmutableSortedSet<OffsetRange> Ahead { get; init; } = ImmutableSortedSet<OffsetRange>.Empty.WithComparer(ByFirst);

    /// <summary>
    /// The number of messages in <see cref="Ahead"/>. Maintained incrementally, because lag is queried often and there may be many ranges.
    /// </summary>
    internal long MessagesAhead { get; init; }

    internal ImmutableSortedSet<FailedMessages> Failed { get; init; } =
        ImmutableSortedSet<FailedMessages>.Empty.WithComparer(FailedMessages.ByFirst);

    /// <summary>Returns the first offset after an unsettled one that is settled or has another failure.</summary>
    public Offset NextBoundary(Offset unsettled)
    {
        int at = ~Ahead.IndexOf(new OffsetRange(unsettled, unsettled));
        Offset settled = (uint)at < Ahead.Count ? Ahead[at].First : new Offset(long.MaxValue);
        foreach (FailedMessages run in Failed.IsEmpty ? [] : FailuresFrom(unsettled))
        {
            return Offset.Min(settled, run.First > unsettled ? run.First : run.End);
        }

        return settled;
    }

    /// <summary>Settles all messages below the position. Never moves backward.</summary>
    internal GroupCursor Commit(Offset next, HiddenOffsets hidden)
    {
        if (next <= Start)
        {
            return this;
        }

        ImmutableSortedSet<OffsetRange>.Builder ahead = Ahead.ToBuilder();
        long messages = MessagesAhead;
        while (ahead.Count > 0 && (ahead.Min.First <= next || hidden.Covers(next, ahead.Min.First)))
        {
            next = Offset.Max(next, ahead.Min.End);
            messages -= hidden.CountMessages(ahead.Min);
            ahead.Remove(ahead.Min);
        }

        FailureCounts counts = FailureCounts;
        return this with
        {
            Start = next,
            Ahead = ahead.ToImmutable(),
            MessagesAhead = ahead.Count == 0 ? 0 : messages,
            Failed = Without(Failed, Start, next, ref counts),
            FailureCounts = counts,
            Leases = Leases.Without(Start, next),
        };
    }

    /// <summary>Settles the messages in a range.</summary>
    internal GroupCursor Settle(Offset first, Offset end, HiddenOffsets hidden)
    {
        if (first <= Start || hidden.Covers(Start, first))
        {
            return Commit(end, hidden);
        }

        // Merge ranges separated only by offsets without messages. Otherwise each acknowledgement record, which uses an offset, would leave
        // a gap.
        ImmutableSortedSet<OffsetRange> ahead = Ahead;
        Offset from = first;
        Offset to = end;
        long messages = MessagesAhead;
        int at = ahead.IndexOf(new OffsetRange(first, first));
        at = at >= 0 ? at : ~at;
        if (at > 0 && (ahead[at - 1].End >= first || hidden.Covers(ahead[at - 1].End, first)))
        {
            at--;
            from = ahead[at].First;
            to = Offset.Max(end, ahead[at].End);
            messages -= hidden.CountMessages(ahead[at]);
            ahead = ahead.Remove(ahead[at]);
        }

        while (at < ahead.Count && (ahead[at].First <= to || hidden.Covers(to, ahead[at].First)))
        {
            to = Offset.Max(to, ahead[at].End);
            messages -= hidden.CountMessages(ahead[at]);
            ahead = ahead.Remove(ahead[at]);
        }

        OffsetRange whole = new(from, to);
        FailureCounts counts = FailureCounts;
        return this with
        {
            Ahead = ahead.Add(whole),
            MessagesAhead = messages + hidden.CountMessages(whole),
            Failed = Without(Failed, first, end, ref counts),
            FailureCounts = counts,
            Leases = Leases.Without(first, end),
        };
    }

    /// <summary>Records another failure for a run of messages.</summary>
    internal GroupCursor Fail(in FailedMessages run)
    {
        if (run.End <= Start)
        {
            return this;
        }

        Offset first = Offset.Max(run.First, Start);
        ReceiveStamp? stamp = Leases.TryGetValue(DurableLease.Release(first, 0), out DurableLease lease)
            ? lease.Stamp
            : FailureOf(first)?.Stamp;
        FailedMessages stored = run with { First = first, Stamp = stamp };
        FailureCounts counts = FailureCounts.Add(stored, 1);
        return this with { Failed = Without(Failed, run.First, run.End, ref counts).Add(stored), FailureCounts = counts };
    }

    /// <summary>Like <see cref="Fail"/>, for a range with details. A snooze or a cancellation without an error keeps the last one.</summary>
    internal GroupCursor Defer(in FailedMessages run)
    {
        if (SkipSettled(run.First) >= run.End)
        {
            return this; // a concurrent request has settled the messages
        }

        string? error = run.Error;
        if (error is null && run.Kind != FailureKind.Failed && FailureOf(run.First) is { } last && last.End >= run.End)
        {
            error = last.Error;
        }

        if (error is not null && Failed.Count >= FailedMessages.ManyRanges)
        {
            error = BoundedText.Cut(error, FailedMessages.ShortErrorLength);
            error = Failed.Max.Error == error ? Failed.Max.Error : error; // an outage fails many messages with one text
        }

        return Fail(run with { Error = error });
    }

    private static ImmutableSortedSet<FailedMessages> Without(
        ImmutableSortedSet<FailedMessages> failed,
        Offset first,
        Offset end,
        ref FailureCounts counts
    )
    {
        if (failed.IsEmpty || failed.Max.End <= first)
        {
            return failed;
        }

        int at = failed.IndexOf(new FailedMessages(first, first, 0, UnixMillis.None));
        at = Math.Max(0, at >= 0 ? at : ~at - 1);
        while (at < failed.Count && failed[at].First < end)
        {
            FailedMessages known = failed[at];
            if (known.End <= first)
            {
                at++;
                continue;
            }

            failed = failed.Remove(known);
            counts = counts.Add(known, -1);
            if (known.First < first)
            {
                counts = counts.Add(known with { End = first }, 1);
                failed = failed.Add(known with { End = first });
                at++;
            }

            if (known.End > end)
            {
                counts = counts.Add(known with { First = end }, 1);
                return failed.Add(known with { First = end });
            }
        }

        return failed;
    }
}
