using System.Text;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Partitions.MessageIds;
using GoQueue.Partitions.Snapshots;

namespace GoQueue.Partitions.Tests;

/// <summary>Message ids as a fold of the log: a leader that judges ahead of it, and replicas that only apply it.</summary>
public sealed class MessageIdTests
{
    private const long Window = 16_000;

    [Fact]
    public void U3_a_replica_knows_the_ids_that_the_leader_has_appended()
    {
        Log log = new();
        Assert.Equal(["a", "b"], log.Publish("a", "b"));
        Assert.Equal(["c"], log.Publish("a", "c"));

        Assert.Equal(log.Leader.Snapshot(log.End), log.Replica.Snapshot(log.End));
        Assert.Equal(
            log.Leader.Snapshot(log.End),
            PartitionStateExtensions.Restore(log.Replica.Snapshot(log.End), log.End).Snapshot(log.End)
        );
        Assert.NotNull(log.Replica.MessageIds.Find(Log.Hash("c"), 0));
        Assert.Null(log.Replica.MessageIds.Find(Log.Hash("d"), 0));
    }

    [Fact]
    public void Ids_that_were_hashed_beforehand_count_only_for_the_batches_that_are_applied()
    {
        Log log = new();
        log.Publish("a");
        using SharedBuffer passedOver = Log.Batch(["x"], log.End - 1),
            applied = Log.Batch(["b", "c"], log.End),
            notWritten = Log.Batch(["y"], log.End + 2);
        using HashedIds hashed = new();
        Array.ForEach([passedOver, applied, notWritten], batch => hashed.Add(batch.Span));

        log.Replica.MessageIds.Hashed = hashed;
        log.Publish("b", "c");

        Assert.Equal(log.Leader.Snapshot(log.End), log.Replica.Snapshot(log.End));
    }

    [Fact]
    public void U3_what_was_not_appended_is_forgotten_and_known_ids_stay()
    {
        Log log = new();
        log.Publish("a");
        StateMark mark = log.Leader.Mark();
        log.Leader.MessageIds.Add(Log.Hash("b"), new Offset(log.End));
        log.Leader.MessageIds.Add(Log.Hash("c"), new Offset(log.End + 1));

        log.Leader.RollbackTo(mark);

        Assert.Null(log.Leader.MessageIds.Find(Log.Hash("b"), 0));
        Assert.NotNull(log.Leader.MessageIds.Find(Log.Hash("a"), 0));
        log.Publish("b", "c", "a");
        Assert.Equal(log.Leader.Snapshot(log.End), log.Replica.Snapshot(log.End));
    }

    /// <summary>
    /// An id counts for the window at least, and for a sixteenth of it longer at most, however rarely somebody publishes.
    /// </summary>
    [Theory]
    [InlineData(Window - 1, true)]
    [InlineData(Window + (Window / 16), false)]
    public void U2_an_id_counts_for_its_window(long later, bool isKnown)
    {
        Log log = new();
        log.Publish("a");
        log.Now += later;
        Assert.Equal(isKnown, log.Publish("a").Length == 0);
    }

    [Fact]
    public void At_rest_everything_is_forgotten_once_and_the_state_is_small_again()
    {
        Log log = new();
        log.Publish("a");
        Assert.Null(log.Leader.MessageIds.ExpiryMarkDue(new UnixMillis(log.Now + Window), Window));
        Assert.False(log.Leader.MessageIds.FirstNeeded.IsNone);

        log.Now += 2 * Window;
        log.Append(log.Leader.MessageIds.ExpiryMarkDue(new UnixMillis(log.Now), Window)!);

        Assert.True(log.Leader.MessageIds.FirstNeeded.IsNone);
        Assert.Null(log.Leader.MessageIds.Find(Log.Hash("a"), 0));
        Assert.Null(log.Leader.MessageIds.ExpiryMarkDue(new UnixMillis(log.Now), Window));
    }

    [Fact]
    public void U4_a_header_alone_is_no_id()
    {
        Log log = new();
        log.Publish("a");
        using RecordBatchBuilder copy = new();
        copy.TryAppend(
            new UnixMillis(1),
            default,
            true,
            "x"u8,
            false,
            [new RecordHeader(RecordId.HeaderName, "b"u8.ToArray())],
            int.MaxValue
        );
        log.Append(copy.Build());
        Assert.Null(log.Leader.MessageIds.Find(Log.Hash("b"), 0));
    }

    /// <summary>
    /// Goal: all replicas seal the same ids at the same record. Method: more than fit into the memory, in groups of several batches, with
    /// restores on the way.
    /// </summary>
    [Fact]
    [Trait("Speed", "Slow")]
    public void Many_ids_are_sealed_alike_and_found_where_they_are_kept()
    {
        Log log = new();
        int published = 0;
        while (log.Leader.MessageIds.SealCount < 2)
        {
            log.PublishGroup(3, [.. Enumerable.Range(published, 900).Select(static id => $"id-{id}")]);
            published += 900;
            log.Now += 50;
            if (published % 9000 == 0)
            {
                Assert.Equal(log.Leader.Snapshot(log.End), log.Replica.Snapshot(log.End));
                log.RestoreReplica();
            }
        }

        Assert.Equal(log.Leader.MessageIds.SealCount, log.Replica.MessageIds.SealCount);
        IReadOnlyList<SealedEntries> sealedByLeader = log.Leader.MessageIds.Unwritten;
        Assert.All(sealedByLeader, static seal =>
            Assert.True(seal.Entries.Zip(seal.Entries.Skip(1)).All(static pair => pair.First.Key < pair.Second.Key))
        );
        foreach (SealedEntries seal in log.Replica.MessageIds.Unwritten)
        {
            SealedEntries same = sealedByLeader.Single(other => other.Number == seal.Number);
            Assert.Equal(same.Entries.Select(Text), seal.Entries.Select(Text));
        }

        Assert.Equal(new Offset(1), log.Leader.MessageIds.Find(Log.Hash("id-0"), 0)?.Offset); // behind the mark
        Assert.Equal(new Offset(log.OffsetOf(published - 1)), log.Leader.MessageIds.Find(Log.Hash($"id-{published - 1}"), 0)?.Offset);

        static string Text(PendingEntry entry) => $"{entry.Key}={Convert.ToHexString(entry.Value!.Value.Span)}";
    }

    [Fact]
    public void Ids_take_half_of_their_size_in_a_snapshot_and_all_come_back()
    {
        Log log = new();
        log.PublishGroup(2, [.. Enumerable.Range(0, 1000).Select(static id => $"id-{id}")]);
        Assert.InRange(log.Replica.Snapshot(log.End).Length, 12_000, 16_000);

        log.RestoreReplica();
        Assert.All(Enumerable.Range(0, 1000), id =>
            Assert.Equal(log.Leader.MessageIds.Find(Log.Hash($"id-{id}"), 0)!.Value, log.Replica.MessageIds.Find(Log.Hash($"id-{id}"), 0))
        );
    }

    [Fact]
    public void A_section_of_the_first_version_is_read()
    {
        IdHash id = Log.Hash("a");
        string bucket = $"{1:x8}{0:x16}{2000:x16}";
        string noSeals = $"{0:x16}" + string.Concat(Enumerable.Repeat($"{long.MinValue:x16}", 4));
        byte[] section = Convert.FromHexString(
            $"{1:x8}{Window:x16}{1:x8}{bucket}{noSeals}{1:x8}{1:x8}{id.High:x8}{id.Low:x16}{7:x16}{1500:x16}"
        );
        PartitionState state = new();

        Assert.True(state.TryTakeSection(MessageIdPart.SectionNumber, 1, new Offset(8), section));
        Assert.Equal(new KnownMessage(new Offset(7), new UnixMillis(1500)), state.MessageIds.Find(id, 0));
    }

    /// <summary>Method: before anybody writes it, its ids are sealed, and others stand where they were.</summary>
    [Fact]
    public void A_snapshot_that_is_written_late_says_what_was_then()
    {
        Log log = new();
        log.PublishGroup(1, [.. Enumerable.Range(0, 1000).Select(static id => $"id-{id}")]);
        byte[] then = log.Leader.Snapshot(log.End);
        StateSnapshot late = log.Leader.Snapshot(new Offset(log.End));
        for (int published = 1000; log.Leader.MessageIds.SealCount < 3; published += 9000)
        {
            log.PublishGroup(3, [.. Enumerable.Range(published, 9000).Select(static id => $"id-{id}")]);
            while (log.Leader.MessageIds.Unwritten.Count > 0)
            {
                log.Leader.MessageIds.Written();
            }
        }

        Assert.Equal(then, late.Write().ToArray());
    }

    private sealed class Log
    {
        private readonly List<long> offsets = []; // of published messages

        public PartitionState Leader { get; } = new();

        public PartitionState Replica { get; private set; } = new();

        public long End { get; private set; }

        public long Now { get; set; } = 1_700_000_000_000;

        public static IdHash Hash(string id) => IdHash.Of(Encoding.UTF8.GetBytes(id));

        public long OffsetOf(int message) => offsets[message];

        public void RestoreReplica() => Replica = PartitionStateExtensions.Restore(Replica.Snapshot(End), End);

        /// <summary>One batch. Answers which messages were new.</summary>
        public string[] Publish(params string[] ids)
        {
            MarkIfDue();
            Leader.Mark();
            int firstLive = Leader.MessageIds.FirstLive(new UnixMillis(Now));
            List<string> fresh = [];
            foreach (string id in ids)
            {
                if (Leader.MessageIds.Find(Hash(id), firstLive) is null)
                {
                    Leader.MessageIds.Add(Hash(id), new Offset(End + fresh.Count));
                    fresh.Add(id);
                }
            }

            if (fresh.Count > 0)
            {
                using SharedBuffer batch = Batch(fresh, End);
                Leader.ApplyAhead(new RecordBatchHeader(batch.Span));
                Written(batch);
            }

            return [.. fresh];
        }

        /// <summary>Several batches of new messages that are appended together.</summary>
        public void PublishGroup(int batches, string[] ids)
        {
            MarkIfDue();
            Leader.Mark();
            List<SharedBuffer> group = [];
            long end = End;
            foreach (string[] part in ids.Chunk(ids.Length / batches))
            {
                for (int i = 0; i < part.Length; i++)
                {
                    Leader.MessageIds.Add(Hash(part[i]), new Offset(end + i));
                    offsets.Add(end + i);
                }

                group.Add(Batch(part, end));
                Leader.ApplyAhead(new RecordBatchHeader(group[^1].Span));
                end += part.Length;
            }

            group.ForEach(Written);
            group.ForEach(static batch => batch.Release());
        }

        public void Append(SharedBuffer batch)
        {
            Leader.Mark();
            RecordBatchHeader.Stamp(batch.Span, new Offset(End), new LeaderEpoch(1));
            Leader.ApplyAhead(new RecordBatchHeader(batch.Span));
            Written(batch);
            batch.Release();
        }

        public static SharedBuffer Batch(IEnumerable<string> ids, long offset)
        {
            using RecordBatchBuilder builder = new();
            foreach (string id in ids)
            {
                builder.TryAppend(new UnixMillis(1000 + offset), default, true, "x"u8, false, [], int.MaxValue, Encoding.UTF8.GetBytes(id));
            }

            SharedBuffer batch = builder.Build();
            RecordBatchHeader.Stamp(batch.Span, new Offset(offset), new LeaderEpoch(1));
            return batch;
        }

        private void Written(SharedBuffer batch)
        {
            Leader.ApplyAppended(batch.Span);
            Replica.Apply(batch.Span);
            End = new RecordBatchHeader(batch.Span).NextOffset.Value;
        }

        private void MarkIfDue()
        {
            if (Leader.MessageIds.IsMarkDue(new UnixMillis(Now), Window))
            {
                Append(Leader.MessageIds.WriteMark(new UnixMillis(Now), Window));
            }
        }
    }
}
