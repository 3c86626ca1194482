using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Partitions.Cursors;
using GoQueue.Partitions.Transactions;

namespace GoQueue.Partitions.Tests;

/// <summary>RC5: the lag is what a group will get. Transactions that overlap, against a table with one row for each message.</summary>
public sealed class LagModelTests
{
    private static readonly GroupId Group = new(new Guid(1, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1));
    private static readonly UnixMillis Now = new(1_700_000_000_000);

    private readonly SortedSet<long> messages = [];
    private readonly List<long>[] open =
    [
        [],
        [],
        [],
        [],
    ]; // by producer
    private readonly Dictionary<long, (short Epoch, int Sequence)> producers = [];
    private PartitionState state = new();
    private long end;

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void RC5_messages_of_aborted_transactions_are_no_lag_wherever_the_group_stands(int seed)
    {
        Random random = new(seed);
        for (int step = 0; step < 300; step++)
        {
            long producer = random.Next(4);
            if (random.Next(4) == 0)
            {
                End(producer, isCommit: random.Next(2) == 0);
            }
            else
            {
                Write(producer, random.Next(1, 6));
            }

            if (random.Next(50) == 0)
            {
                state = PartitionStateExtensions.Restore(state.Snapshot(end), end); // also in the middle of transactions
            }

            Offset stable = state.Transactions.Stable.At(new Offset(end));
            long start = random.NextInt64(end + 1);
            Assert.Equal(
                (start, messages.Count(offset => offset >= start && offset < stable.Value)),
                (start, state.Cursors.CountMessages(new Offset(start), stable))
            );
        }

        Assert.Equal(0, state.AnomalyCount + state.MalformedRecordCount);
    }

    [Fact]
    public void RC5_after_a_merge_of_hidden_ranges_the_lag_is_that_of_a_restarted_replica()
    {
        Append(CursorRecords.Opened(Group, Offset.Zero, 0, Now));
        for (int i = 0; i < 20; i++)
        {
            Write(0, 1 + (i % 5));
            End(0, isCommit: true);
        }

        long[] pending = [.. messages.Where((_, i) => i % 7 == 0)];
        Append(
            CursorRecords.Settled(Group, [.. messages.Except(pending).Select(static one => new OffsetRange(new(one), new(one + 1)))], Now)
        );
        Append(state.WriteMerge(Now));

        Assert.Equal(Lag(PartitionStateExtensions.Restore(state.Snapshot(end), end)), Lag(state));

        long Lag(PartitionState of) =>
            of.Cursors.TryGet(Group, out GroupCursor? cursor) ? of.Cursors.CountUnsettled(cursor, Offset.Zero, new Offset(end)) : -1;
    }

    [Fact]
    public void RC5_a_group_that_stands_before_aborted_messages_only_has_nothing_left_to_do()
    {
        Write(0, 3);
        Append(CursorRecords.Opened(Group, Offset.Zero, 0, Now));
        Append(CursorRecords.Committed(Group, new Offset(3), 0, isReset: false, Now));
        Write(1, 2);
        End(1, isCommit: false);
        Append(CursorRecords.Opened(Group, Offset.Zero, 0, Now));

        Assert.True(state.Cursors.TryGet(Group, out GroupCursor? cursor));
        Assert.Equal((new Offset(3), 0), (cursor.Start, state.Cursors.CountUnsettled(cursor, Offset.Zero, new Offset(end))));
        Assert.Equal(new Offset(end - 2), state.Cursors.EndOfMessages(new Offset(end))); // readers that want everything still get them
    }

    /// <summary>What it costs does not grow with them, and a group that is far behind sees about how far.</summary>
    [Fact]
    public void RC5_very_many_aborted_transactions_take_little_room_and_are_never_taken_for_messages_at_the_end()
    {
        Append(CursorRecords.Opened(Group, Offset.Zero, 0, Now));
        for (int i = 0; i < 20_000; i++)
        {
            Write(1, 2);
            Write(0, 1);
            End(1, isCommit: false);
        }

        Assert.True(state.Cursors.TryGet(Group, out GroupCursor? cursor));
        Assert.InRange(state.Cursors.CountUnsettled(cursor, Offset.Zero, new Offset(end)), 19_900, 20_100);
        Assert.Equal(100, state.Cursors.CountMessages(new Offset(end - 400), new Offset(end)));
        Append(CursorRecords.Committed(Group, new Offset(messages.Max + 1), 0, isReset: false, Now));
        Assert.True(state.Cursors.TryGet(Group, out cursor));
        Assert.Equal(0, state.Cursors.CountUnsettled(cursor, Offset.Zero, new Offset(end)));
    }

    [Fact]
    public void Replaying_a_transaction_allocates_no_more_after_many_others()
    {
        long[] allocated = new long[3];
        for (int round = 0; round < allocated.Length; round++)
        {
            long before = GC.GetAllocatedBytesForCurrentThread();
            for (int i = 0; i < 1000; i++)
            {
                Write(1, 1);
                End(1, isCommit: true);
            }

            allocated[round] = GC.GetAllocatedBytesForCurrentThread() - before;
        }

        Assert.InRange(allocated[^1], 0, 2 * allocated[0]);
        Assert.Equal(new Offset(2), state.Transactions.Stable.At(new Offset(3)));
        state.Transactions.Committed(new Offset(end - 3));
        Assert.Equal([end - 4, end - 2, end - 2, end], Enumerable.Range(-3, 4).Select(back => StableAt(end + back)));
    }

    private long StableAt(long highWatermark) => state.Transactions.Stable.At(new Offset(highWatermark)).Value;

    /// <param name="producer">0 writes outside of transactions.</param>
    private void Write(long producer, int count)
    {
        using RecordBatchBuilder builder = new();
        builder.Reset(isTransactional: producer > 0);
        for (int i = 0; i < count; i++)
        {
            messages.Add(end + i);
            open[producer].Add(end + i);
            Assert.True(builder.TryAppend(Now, "k"u8, "v"u8, int.MaxValue));
        }

        (short epoch, int sequence) = producers.GetValueOrDefault(producer);
        producers[producer] = (epoch, sequence + count);
        Append(producer > 0 ? builder.Build(new ProducerId(producer), epoch, sequence) : builder.Build());
    }

    private void End(long producer, bool isCommit)
    {
        if (producer == 0 || producers.GetValueOrDefault(producer) is not { Sequence: > 0, Epoch: short epoch })
        {
            return;
        }

        producers[producer] = ((short)(epoch + 1), 0);
        Append(TransactionRecords.Marker(new ProducerId(producer), (short)(epoch + 1), isCommit, Now));
        messages.ExceptWith(isCommit ? [] : open[producer]);
        open[producer].Clear();
    }

    private void Append(SharedBuffer batch)
    {
        state.ApplyRecord(batch, end);
        end = new RecordBatchHeader(batch.Span).NextOffset.Value;
        batch.Release();
    }
}
