using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Partitions.Cursors;

namespace GoQueue.Partitions.Tests;

/// <summary>Places of groups against a table with one row for each offset.</summary>
public sealed class CursorModelTests
{
    private static readonly GroupId Group = new(new Guid(1, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1));
    private static readonly UnixMillis Now = new(1_700_000_000_000);

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    public void What_is_settled_stays_settled_and_is_counted_once(int seed)
    {
        Random random = new(seed);
        Log log = new();
        log.Append(CursorRecords.Opened(Group, Offset.Zero, 3, Now));
        HashSet<long> settled = [];
        Dictionary<long, int> failures = [];
        for (int step = 0; step < 600; step++)
        {
            if (random.Next(3) == 0)
            {
                log.AppendMessages(random.Next(1, 30));
            }

            long first = random.NextInt64(Math.Max(0, log.End - 60), log.End);
            long end = Math.Min(log.End, first + random.Next(1, 8));
            switch (random.Next(6))
            {
                case 0:
                    log.Append(
                        CursorRecords.Failed(Group, [new FailedMessages(new Offset(first), new Offset(end), step + 1, Now)], Now, Now)
                    );
                    for (long offset = first; offset < end; offset++)
                    {
                        failures[offset] = step + 1;
                    }

                    break;
                case 1 when random.Next(20) == 0:
                    log.Append(CursorRecords.Committed(Group, new Offset(first), 3, isReset: false, Now));
                    settled.UnionWith(Enumerable.Range(0, (int)first).Select(offset => (long)offset));
                    break;
                default:
                    log.Append(CursorRecords.Settled(Group, [new OffsetRange(new Offset(first), new Offset(end))], Now));
                    for (long offset = first; offset < end; offset++)
                    {
                        settled.Add(offset);
                    }

                    break;
            }

            GroupCursor cursor = log.Cursor(Group);
            long[] open = [.. log.Messages.Where(offset => !settled.Contains(offset))];
            HashSet<long> ahead = [.. cursor.Settled.SelectMany(range => Offsets(range.First, range.End))];
            Assert.Equal(open, log.Messages.Where(offset => offset >= cursor.Start.Value && !ahead.Contains(offset)).ToArray());
            Assert.Equal(open.Length, log.State.Cursors.CountUnsettled(cursor, Offset.Zero, new Offset(log.End)));
            Dictionary<long, int> counted = cursor
                .Failures.SelectMany(run => Offsets(run.First, run.End).Select(offset => (offset, run.Failures)))
                .ToDictionary();
            Assert.Equal(Array.ConvertAll(open, failures.GetValueOrDefault), Array.ConvertAll(open, counted.GetValueOrDefault));
        }

        Result<PartitionState> restored = PartitionState.ReadSnapshot(
            log.State.Snapshot(new Offset(log.End)).Write().Span,
            new Offset(log.End)
        );
        Assert.True(restored.IsOk, restored.Error.ToString());
        Assert.True(
            log.State.Snapshot(new Offset(log.End)).Write().Span.SequenceEqual(restored.Value.Snapshot(new Offset(log.End)).Write().Span)
        );
    }

    [Fact]
    public void A_group_that_keeps_up_costs_one_entry_however_often_it_acknowledges()
    {
        Log log = new();
        log.Append(CursorRecords.Opened(Group, Offset.Zero, 0, Now));
        log.AppendMessages(1); // stays open: everything behind it is settled ahead of the start
        for (int i = 0; i < 500; i++)
        {
            long first = log.AppendMessages(10);
            log.Append(CursorRecords.Settled(Group, [new OffsetRange(new Offset(first), new Offset(first + 10))], Now));
        }

        Assert.Single(log.Cursor(Group).Settled);
        Assert.Equal(1, log.State.Cursors.CountUnsettled(log.Cursor(Group), Offset.Zero, new Offset(log.End)));
    }

    /// <summary>
    /// What stands before every group is only needed to count the lag of a new one that begins there: near is enough, and takes little
    /// room.
    /// </summary>
    [Fact]
    public void Old_state_records_take_little_room_and_are_counted_nearly()
    {
        Log log = new();
        log.Append(CursorRecords.Opened(Group, Offset.Zero, 0, Now));
        for (int i = 0; i < 10_000; i++)
        {
            long first = log.AppendMessages(5);
            log.Append(CursorRecords.Committed(Group, new Offset(first + 5), 0, isReset: false, Now));
        }

        double messages = log.Messages.Count(offset => offset >= 1234);
        Assert.InRange(log.State.Cursors.CountMessages(new Offset(1234), new Offset(log.End)), messages * 0.99, messages * 1.01);
        Assert.Equal(50, log.State.Cursors.CountMessages(new Offset(log.End - 60), new Offset(log.End)));
        Assert.Equal(0, log.State.Cursors.CountUnsettled(log.Cursor(Group), Offset.Zero, new Offset(log.End)));
        Assert.InRange(log.State.Snapshot(new Offset(log.End)).Write().Length, 0, 20_000);
    }

    [Fact]
    public void Lag_leaves_out_what_is_settled_behind_the_end_or_gone_from_the_log()
    {
        Log log = new();
        log.AppendMessages(100);
        log.Append(CursorRecords.Opened(Group, Offset.Zero, 0, Now));
        log.Append(
            CursorRecords.Settled(
                Group,
                [new(new Offset(10), new Offset(20)), new(new Offset(30), new Offset(40)), new(new Offset(80), new Offset(90))],
                Now
            )
        );

        foreach (int start in (int[])[0, 5, 10, 15, 35, 60, 85, 100])
        {
            foreach (int end in (int[])[0, 5, 15, 25, 40, 85, 100])
            {
                int open = log.Messages.Count(offset => offset >= start && offset < end && !IsSettled(log.Cursor(Group), offset));
                Assert.Equal(
                    (start, end, open),
                    (start, end, log.State.Cursors.CountUnsettled(log.Cursor(Group), new Offset(start), new Offset(end)))
                );
            }
        }
    }

    [Fact]
    public void A_reset_delivers_again_and_a_closed_group_is_forgotten()
    {
        Log log = new();
        log.Append(CursorRecords.Opened(Group, Offset.Zero, 2, Now));
        log.AppendMessages(10);
        log.Append(CursorRecords.Committed(Group, new Offset(8), 4, isReset: false, Now));
        log.Append(CursorRecords.Committed(Group, new Offset(3), 4, isReset: false, Now));
        Assert.Equal((new Offset(8), 4), (log.Cursor(Group).Start, log.Cursor(Group).Epoch));
        log.Append(CursorRecords.Committed(Group, new Offset(3), 1, isReset: true, Now));
        Assert.Equal((new Offset(3), 4), (log.Cursor(Group).Start, log.Cursor(Group).Epoch));
        log.Append(CursorRecords.Closed(Group, Now));
        log.Append(CursorRecords.Settled(Group, [new OffsetRange(new Offset(4), new Offset(5))], Now));
        Assert.False(log.State.Cursors.TryGet(Group, out _));
    }

    /// <summary>
    /// A compacted log lacks the state records before the snapshot in it: who folds it from the start has the same places all the same.
    /// </summary>
    [Fact]
    public void A_snapshot_in_the_log_stands_for_the_state_records_before_it()
    {
        Log log = new();
        log.AppendMessages(500);
        log.Append(CursorRecords.Opened(Group, Offset.Zero, 2, Now));
        Assert.Null(log.State.SnapshotRecordDue(Now, new Offset(log.End), 1 << 20));
        for (int i = 0; i < 1000; i++)
        {
            log.Append(
                CursorRecords.Settled(
                    Group,
                    [new(new Offset(i % 400), new Offset((i % 400) + 1)), new(new Offset(450), new Offset(460))],
                    Now
                )
            );
        }

        SharedBuffer? snapshot = log.State.SnapshotRecordDue(Now, new Offset(log.End), 1 << 20);
        Assert.NotNull(snapshot);
        PartitionState anew = new();
        snapshot.Retain();
        log.Append(snapshot);
        anew.Apply(snapshot.Span);
        snapshot.Release();

        Assert.Equal(0, anew.MalformedRecordCount);
        Assert.True(log.State.Snapshot(new Offset(log.End)).Write().Span.SequenceEqual(anew.Snapshot(new Offset(log.End)).Write().Span));
        Assert.Equal(new Offset(400), log.Cursor(Group).Start);
        Assert.Null(log.State.SnapshotRecordDue(Now, new Offset(log.End), 1 << 20));
    }

    private static IEnumerable<long> Offsets(Offset first, Offset end) =>
        Enumerable.Range(0, (int)(end.Value - first.Value)).Select(index => first.Value + index);

    private static bool IsSettled(GroupCursor cursor, long offset) =>
        offset < cursor.Start.Value || cursor.Settled.Any(range => range.First.Value <= offset && offset < range.End.Value);

    private sealed class Log
    {
        public PartitionState State { get; } = new();

        public long End { get; private set; }

        public List<long> Messages { get; } = [];

        public GroupCursor Cursor(GroupId group) =>
            State.Cursors.TryGet(group, out GroupCursor? cursor) ? cursor : throw new InvalidOperationException("no cursor");

        public long AppendMessages(int count)
        {
            using RecordBatchBuilder builder = new();
            for (int i = 0; i < count; i++)
            {
                Messages.Add(End + i);
                Assert.True(builder.TryAppend(Now, "k"u8, "v"u8, int.MaxValue));
            }

            long first = End;
            Append(builder.Build());
            return first;
        }

        public void Append(SharedBuffer batch)
        {
            RecordBatchHeader.Stamp(batch.Span, new Offset(End), new LeaderEpoch(1));
            State.Apply(batch.Span);
            End = new RecordBatchHeader(batch.Span).NextOffset.Value;
            batch.Release();
        }
    }
}
