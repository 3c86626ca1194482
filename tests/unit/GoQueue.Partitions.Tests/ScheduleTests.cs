using System.Buffers.Binary;
using System.Text;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Partitions.Pending;
using GoQueue.Partitions.Schedule;

namespace GoQueue.Partitions.Tests;

/// <summary>The schedule of delayed messages as a fold of the log, with what it seals kept in a list.</summary>
public sealed partial class ScheduleTests
{
    private static readonly UnixMillis Now = new(1_700_000_000_000);

    [Fact]
    public void DL3_the_batch_that_delivers_takes_messages_off_the_schedule_and_no_others()
    {
        Log log = new();
        long a = log.Schedule(100, "a");
        long b = log.Schedule(50, "b");
        long c = log.Schedule(100, "c");
        Assert.Equal([b, a, c], log.Waiting());

        log.Deliver(2);

        Assert.Equal([c], log.Waiting());
        Assert.Equal(1, log.State.Schedule.Count);
        log.Apply(log.Last!); // replayed once more: nothing happens
        Assert.Equal([c], log.Waiting());
    }

    [Fact]
    public void A_message_that_is_due_before_the_last_delivered_one_waits_behind_it()
    {
        Log log = new();
        log.Schedule(100, "a");
        log.Deliver(1);

        long late = log.Schedule(20, "late");

        Assert.Equal([late], log.Waiting());
        log.Deliver(1);
        Assert.Empty(log.Waiting());
    }

    [Fact]
    public void DL5_what_is_cancelled_or_moved_too_late_stays_as_it_is()
    {
        Log log = new();
        long a = log.Schedule(10, "a");
        long b = log.Schedule(20, "b");
        ScheduledMessage first = log.Find(a);
        log.Deliver(1);

        long tooLate = log.Append(ScheduleRecords.Cancelled(first, Now));
        Assert.False(log.State.Schedule.HadEffect(new Offset(tooLate)));
        Assert.False(log.State.Schedule.WasCancelled(new Offset(a)));
        tooLate = log.Append(ScheduleRecords.Moved(first, new UnixMillis(99), Now));
        Assert.False(log.State.Schedule.HadEffect(new Offset(tooLate)));
        Assert.Equal([b], log.Waiting());

        long moved = log.Append(ScheduleRecords.Moved(log.Find(b), new UnixMillis(5), Now));
        Assert.True(log.State.Schedule.HadEffect(new Offset(moved)));
        Assert.Equal([b], log.Waiting());
        log.Append(ScheduleRecords.Cancelled(log.Find(b), Now));
        Assert.True(log.State.Schedule.WasCancelled(new Offset(b)));
        Assert.Empty(log.Waiting());
        Assert.Equal(0, log.State.Schedule.Count);
    }

    [Fact]
    public void DL5_a_message_takes_the_place_of_what_waits_under_its_schedule_key()
    {
        Log log = new();
        long first = log.Schedule(100, "first", "k");
        long other = log.Schedule(300, "other");
        Assert.Equal([first], log.Under("k"));

        log.Append(ScheduleRecords.Scheduled([(new UnixMillis(100), log.Message("second", "k"))], Now, [log.Find(first)]));
        long second = Assert.Single(log.Under("k"));
        Assert.Equal([second, other], log.Waiting());

        log.Append(ScheduleRecords.Moved(log.Find(second), new UnixMillis(200), Now));
        Assert.Equal([second], log.Under("k"));
        log.Restart();
        log.Deliver(1);
        Assert.Empty(log.Under("k"));
        Assert.Equal(2, log.EntryCount); // those of the other

        long third = log.Schedule(400, "third", "k");
        log.Append(ScheduleRecords.Cancelled(log.Find(third), Now));
        Assert.Empty(log.Under("k"));
        Assert.Equal(2, log.EntryCount);
    }

    /// <summary>
    /// Goal: one message for each run, whatever a leader that dies leaves of its last write. Method: the record of the next run without the
    /// batch that shows the one before.
    /// </summary>
    [Fact]
    public void DL9_a_schedule_goes_on_in_the_write_that_shows_its_run_and_in_half_of_it()
    {
        Log log = new();
        long id = log.Append(ScheduleRecords.Created("s", "rule"u8, new UnixMillis(100), "m"u8, Now));
        Assert.Equal([id], log.Waiting());

        log.Append(ScheduleRecords.RunAdvanced([Next(Recurring(), 200)], Now));
        Assert.Equal([id, id], log.Waiting()); // the leader dies here
        // one that does not know: nothing happens
        log.Append(ScheduleRecords.RunAdvanced([Next(Recurring() with { DueAt = new UnixMillis(100) }, 200)], Now));
        log.Deliver(1);

        Assert.Equal([id], log.Waiting());
        Assert.Equal((200, 1), (Recurring().DueAt.Value, log.State.Schedule.Count));
        log.Restart();
        log.Append(ScheduleRecords.RunAdvanced([Next(Recurring(), 300)], Now));
        Assert.Equal(2, log.State.Schedule.Count);

        log.Append(ScheduleRecords.Deleted(new Offset(id), Now));
        Assert.Empty(log.Waiting());
        Assert.Equal(0, log.State.Schedule.Count);

        static NextRun Next(RecurringSchedule schedule, long dueAt) => new(schedule, new UnixMillis(dueAt), new UnixMillis(dueAt));

        RecurringSchedule Recurring() => Assert.Single(log.State.Schedule.Recurring.Values);
    }

    /// <summary>
    /// Goal: equal logs give equal states and equal seals, whatever was restored on the way. Method: random changes with large messages,
    /// against a dictionary.
    /// </summary>
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [Trait("Speed", "Slow")]
    public void Replicas_agree_with_a_model_and_with_each_other(int seed)
    {
        Random random = new(seed);
        Log log = new();
        Log other = new();
        SortedDictionary<PendingKey, string> model = [];
        PendingKey last = ScheduleKeys.BeforeFirst;
        for (int step = 0; step < 400; step++)
        {
            int choice = random.Next(20);
            if (choice < 14 || model.Count == 0)
            {
                string value = new('m', random.Next(200_000));
                long due = last.First + random.Next(-5, 200);
                due = Math.Max(0, due);
                long id = log.Schedule(due, value);
                PendingKey key = new(due, id);
                model[key > last ? key : new PendingKey(last.First + 1, id)] = value;
            }
            else if (choice < 16)
            {
                PendingKey key = model.Keys.ElementAt(random.Next(model.Count));
                log.Append(ScheduleRecords.Cancelled(log.Find(key.Second), Now));
                model.Remove(key);
            }
            else if (choice < 18)
            {
                PendingKey key = model.Keys.ElementAt(random.Next(model.Count));
                long due = Math.Max(0, last.First + random.Next(-5, 200));
                log.Append(ScheduleRecords.Moved(log.Find(key.Second), new UnixMillis(due), Now));
                string value = model[key];
                model.Remove(key);
                PendingKey moved = new(due, key.Second);
                model[moved > last ? moved : new PendingKey(last.First + 1, key.Second)] = value;
            }
            else
            {
                int count = random.Next(1, Math.Min(8, model.Count) + 1);
                log.Deliver(count);
                for (int i = 0; i < count; i++)
                {
                    last = model.Keys.First();
                    model.Remove(last);
                }
            }

            Assert.Equal(model.Keys.Select(static key => key.Second), log.Waiting());
            Assert.Equal(model.Count, log.State.Schedule.Count);
            if (random.Next(50) == 0)
            {
                other.Follow(log);
                other.Restart();
            }
        }

        other.Follow(log);
        Assert.True(log.State.Schedule.Entries.SealCount > 1, "the messages did not fit into the memory");
        Assert.Equal(log.Snapshot(), other.Snapshot());
        Assert.Equal(
            log.Seals.Select(static seal => (seal.Number, seal.Entries.Count)),
            other.Seals.Select(static seal => (seal.Number, seal.Entries.Count))
        );
    }

    [Fact]
    public void A_state_that_never_saw_a_delayed_message_is_written_as_before()
    {
        Assert.Equal(2, new PartitionState().Snapshot()[19]); // sections
        Log log = new();
        log.Schedule(5, "a");
        Assert.Equal(3, log.Snapshot()[19]);
    }

    /// <summary>Made from docs/internals/formats/partition-state.md by a separate encoder.</summary>
    [Fact]
    public void The_golden_snapshot_still_reads_and_writes_the_same()
    {
        PartitionState state = new();
        state.ApplyRecord(ScheduleRecords.Scheduled([(new UnixMillis(100), "x"u8.ToArray())], Now), 10);
        state.ApplyRecord(ScheduleRecords.Scheduled([(new UnixMillis(300), "yy"u8.ToArray())], Now), 11);
        state.ApplyRecord(ScheduleRecords.Scheduled([(new UnixMillis(200), "z"u8.ToArray())], Now), 12);
        state.ApplyRecord(ScheduleRecords.Cancelled(new ScheduledMessage(new Offset(11), new UnixMillis(300), default), Now), 13);
        using RecordBatchBuilder builder = new();
        builder.TryAppend(Now, "k"u8, "x"u8, int.MaxValue);
        SharedBuffer delivered = builder.Build();
        DeliveredMessages.Mark(delivered.Span, Now, new PendingKey(100, 10));
        state.ApplyRecord(delivered, 14);
        state.ApplyRecord(ScheduleRecords.Created("s", "r"u8, new UnixMillis(400), "w"u8, Now), 15);
        byte[] golden = Convert.FromHexString(
            string.Concat(File.ReadAllText(Path.Combine(AppContext.BaseDirectory, "Golden", "schedule-v1.hex")).Where(char.IsAsciiHexDigit))
        );

        Assert.Equal(Convert.ToHexString(golden), Convert.ToHexString(state.Snapshot(16)));
        Assert.Equal(golden, PartitionStateExtensions.Restore(golden, 16).Snapshot(16));
    }

    /// <summary>A log, its fold, and what the fold has sealed.</summary>
    private sealed class Log
    {
        public List<SharedBuffer> All { get; } = [];

        public List<SealedEntries> Seals { get; } = [];

        public PartitionState State { get; private set; } = new();

        public SharedBuffer? Last => All[^1];

        private long End { get; set; }

        public int EntryCount => State.Schedule.Entries.Between(PendingKey.Lowest, PendingKey.Highest).Length;

        public long Schedule(long dueAt, string value, string? scheduleKey = null) =>
            Append(ScheduleRecords.Scheduled([(new UnixMillis(dueAt), Message(value, scheduleKey))], Now));

        public byte[] Message(string value, string? scheduleKey)
        {
            using RecordBatchBuilder builder = new();
            RecordHeader[] headers = scheduleKey is null ? [] : [RecordHeader.OfText(DelayHeaders.ScheduleKey, scheduleKey)];
            builder.TryAppend(Now, "k"u8, keyIsNull: false, Encoding.UTF8.GetBytes(value), valueIsNull: false, headers, int.MaxValue);
            using SharedBuffer batch = builder.Build();
            return batch.Span.ToArray();
        }

        /// <summary>What a leader finds under a schedule key.</summary>
        public IEnumerable<long> Under(string scheduleKey)
        {
            long hash = ScheduleKeys.HashOf(Encoding.UTF8.GetBytes(scheduleKey));
            return State
                .Schedule.Entries.Between(
                    ScheduleKeys.ByHash(hash, new UnixMillis(-1)),
                    ScheduleKeys.ByHash(hash, new UnixMillis(long.MaxValue))
                )
                .Where(static entry => !entry.IsRemoved)
                .Select(static entry => BinaryPrimitives.ReadInt64BigEndian(entry.Value!.Value.Span));
        }

        public long Append(SharedBuffer batch)
        {
            long offset = End;
            RecordBatchHeader.Stamp(batch.Span, new Offset(offset), new LeaderEpoch(1));
            All.Add(batch);
            Apply(batch);
            return offset;
        }

        public void Apply(SharedBuffer batch)
        {
            State.Apply(batch.Span);
            End = Math.Max(End, new RecordBatchHeader(batch.Span).NextOffset.Value);
            PendingEntries entries = State.Schedule.Entries;
            while (entries.Unwritten.Count > 0)
            {
                Seals.RemoveAll(seal => seal.Number == entries.Unwritten[0].Number);
                Seals.Add(entries.Unwritten[0]);
                entries.Written();
            }
        }

        public void Deliver(int count)
        {
            long[] ids = [.. Waiting().Take(count)];
            using RecordBatchBuilder builder = new();
            foreach (long id in ids)
            {
                builder.TryAppend(Now, "k"u8, "v"u8, int.MaxValue);
            }

            SharedBuffer batch = builder.Build();
            ScheduledMessage last = Find(ids[^1]);
            DeliveredMessages.Mark(batch.Span, Now, ScheduleKeys.ByTime(last.DueAt, last.Id));
            Assert.Null(RecordBatchValidator.ValidateStored(batch.Span));
            Append(batch);
        }

        public ScheduledMessage Find(long id)
        {
            PendingEntry entry = Entries().First(entry => entry.Key.Second == id);
            return new ScheduledMessage(new Offset(id), new UnixMillis(entry.Key.First), entry.Value!.Value)
            {
                KnownRewinds = State.Schedule.Entries.RewindCount,
            };
        }

        public IEnumerable<long> Waiting() => Entries().Select(static entry => entry.Key.Second);

        public void Follow(Log other)
        {
            foreach (SharedBuffer batch in other.All.Skip(All.Count).ToArray())
            {
                All.Add(batch);
                Apply(batch);
            }
        }

        public void Restart() => State = PartitionState.ReadSnapshot(Snapshot(), new Offset(End)).Value;

        public byte[] Snapshot() => State.Snapshot(End);

        /// <summary>As a leader reads them: memory and seals, the newest first.</summary>
        private IEnumerable<PendingEntry> Entries()
        {
            PendingEntries entries = State.Schedule.Entries;
            PendingKey after = State.Schedule.Delivered;
            PendingLimits limits = entries.FreezeLimits();
            return PendingMerge
                .Of([
                    entries.Between(after, PendingKey.Highest),
                    .. Seals
                        .AsEnumerable()
                        .Reverse()
                        .Select(seal => seal.Entries.Where(entry => entry.Key > after && !limits.IsGone(seal.Number, entry.Key))),
                ])
                .Where(static entry => !entry.IsRemoved);
        }
    }
}
