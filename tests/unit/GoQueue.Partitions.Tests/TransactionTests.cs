using System.Buffers.Binary;
using System.Text;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Partitions.Cursors;
using GoQueue.Partitions.Schedule;
using GoQueue.Partitions.Transactions;

namespace GoQueue.Partitions.Tests;

public sealed class TransactionTests
{
    private static readonly UnixMillis Now = new(1_000);
    private static readonly ProducerId Producer = new(7);
    private static readonly ProducerId Other = new(8);
    private static readonly GroupId Group = new(new Guid(1, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1));

    [Fact]
    public void RC1_the_last_stable_offset_follows_the_high_watermark_past_committed_markers_only()
    {
        PartitionState state = new();
        Write(state, 0, ProducerId.None);
        Write(state, 1, Producer);
        Write(state, 2, Other);
        End(state, 3, Producer, isCommit: true);
        Write(state, 4, ProducerId.None);
        End(state, 5, Other, isCommit: false);

        Assert.Equal([0, 1, 1, 1, 2, 2, 6], Enumerable.Range(0, 7).Select(end => state.Transactions.Stable.At(new Offset(end)).Value));
        state.Transactions.Committed(new Offset(4));
        Assert.Equal([2, 2, 6], Enumerable.Range(4, 3).Select(end => state.Transactions.Stable.At(new Offset(end)).Value));
        state.Transactions.Committed(new Offset(6));
        Assert.Same(StableOffsets.All, state.Transactions.Stable);
    }

    [Fact]
    public void RC1_a_restored_state_promises_nothing_below_the_marker_that_it_ends_with()
    {
        PartitionState state = new();
        Write(state, 0, Producer);
        End(state, 1, Producer, isCommit: true);
        PartitionState restored = PartitionStateExtensions.Restore(state.Snapshot(2), 2);

        Assert.Equal([0, 0, 2], Enumerable.Range(0, 3).Select(end => restored.Transactions.Stable.At(new Offset(end)).Value));
    }

    [Fact]
    public void RC2_an_aborted_transaction_is_remembered_with_the_last_stable_offset_behind_it()
    {
        PartitionState state = new();
        Write(state, 0, Other);
        Write(state, 1, Producer);
        End(state, 2, Producer, isCommit: false);
        End(state, 3, Other, isCommit: true);
        Write(state, 4, Producer, epoch: 1);
        End(state, 5, Producer, isCommit: false, epoch: 1);

        Assert.Equal(
            [
                new AbortedTransaction(Producer, new Offset(1), new Offset(2), new Offset(0)),
                new AbortedTransaction(Producer, new Offset(4), new Offset(5), new Offset(6)),
            ],
            state.Transactions.Aborted
        );
    }

    [Fact]
    public void T2_what_comes_behind_the_marker_of_its_transaction_is_refused_and_the_next_begins_at_0()
    {
        PartitionState state = new();
        Write(state, 0, Producer);
        End(state, 1, Producer, isCommit: false);

        Assert.Equal(ErrorCode.InvalidProducerEpoch, state.Decide(Transactional(Producer, 0, 1)).Error.Code);
        Assert.Equal(ErrorCode.OutOfOrderSequence, state.Decide(Transactional(Producer, 1, 1)).Error.Code);
        Assert.True(state.Decide(Transactional(Producer, 1, 0)).IsAccept);
    }

    [Fact]
    public void T2_a_marker_fences_a_write_that_it_overtook()
    {
        PartitionState state = new();
        End(state, 0, Producer, isCommit: false);

        Assert.Equal(ErrorCode.InvalidProducerEpoch, state.Decide(Transactional(Producer, 0, 0)).Error.Code);
    }

    [Fact]
    public void T5_a_marker_that_is_there_is_a_duplicate_also_when_the_next_transaction_has_begun()
    {
        PartitionState state = new();
        Write(state, 0, Producer);
        End(state, 1, Producer, isCommit: true);
        using SharedBuffer again = TransactionRecords.Marker(Producer, 1, isCommit: true, Now);

        Assert.Equal(new Offset(1), state.Decide(new RecordBatchHeader(again.Span)).BaseOffset);
        Write(state, 2, Producer, epoch: 1);
        Assert.True(state.Decide(new RecordBatchHeader(again.Span)).IsDuplicate);
    }

    /// <summary>ADR 0043: the client began at epoch 1 and does not know of those that follow.</summary>
    [Fact]
    public void I1_sequences_of_a_client_that_keeps_its_identity_go_on_behind_markers()
    {
        PartitionState state = new();
        End(state, 0, Producer, isCommit: false); // of whoever had the transactional id before
        Assert.Equal(ErrorCode.OutOfOrderSequence, state.Decide(Transactional(Producer, 2, 7), since: 2).Error.Code);
        Write(state, 1, Producer, epoch: 2);
        Accept(state, TransactionRecords.Marker(Producer, 3, isCommit: false, Now, keepsSequence: true), 2);

        state = PartitionStateExtensions.Restore(state.Snapshot(3), 3);
        foreach (short epoch in new short[] { 3, 5 }) // here, and after transactions in other partitions
        {
            Assert.True(state.Decide(Transactional(Producer, epoch, 1), since: 2).IsAccept);
            Assert.Equal(ErrorCode.OutOfOrderSequence, state.Decide(Transactional(Producer, epoch, 2), since: 2).Error.Code);
            // late, or another message under its number: never called stored
            Assert.Equal(ErrorCode.OutOfOrderSequence, state.Decide(Transactional(Producer, epoch, 0), since: 2).Error.Code);
        }

        Assert.Equal(ErrorCode.InvalidProducerEpoch, state.Decide(Transactional(Producer, 2, 1), since: 2).Error.Code);
        Assert.True(state.Decide(Transactional(Producer, 6, 0), since: 6).IsAccept); // it began anew
        Assert.Equal(ErrorCode.UnknownProducer, new PartitionState().Decide(Transactional(Producer, 5, 1), since: 2).Error.Code);
    }

    [Fact]
    public void T4_a_transaction_does_not_begin_with_a_batch_that_overtook_its_first()
    {
        Assert.Equal(ErrorCode.OutOfOrderSequence, new PartitionState().Decide(Transactional(Producer, 0, 3)).Error.Code);
    }

    [Fact]
    public void T6_T7_a_producer_with_an_open_transaction_writes_only_within_it()
    {
        PartitionState state = new();
        Write(state, 0, Producer);

        Assert.Equal(ErrorCode.InvalidArgument, state.Decide(new Batch(Producer.Value, 0, 1)).Error.Code);
        Assert.Equal(ErrorCode.ConcurrentTransactions, state.Decide(Transactional(Producer, 1, 0)).Error.Code);
        Assert.True(state.Decide(Transactional(Producer, 0, 1)).IsAccept);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void State_records_of_a_transaction_count_when_it_is_committed(bool isCommit)
    {
        PartitionState state = new();
        state.ApplyRecord(CursorRecords.Opened(Group, Offset.Zero, 0, Now), 0);
        Enlist(state, 1, CursorRecords.Committed(Group, new Offset(1), 0, isReset: false, Now));
        Enlist(state, 2, ScheduleRecords.Scheduled([(new UnixMillis(5_000), "x"u8.ToArray())], Now));
        Assert.Equal((0, 0), Seen(state));
        Assert.Equal(new Offset(3), state.Transactions.Stable.At(new Offset(3))); // nobody waits for them

        state = PartitionStateExtensions.Restore(state.Snapshot(3), 3); // whoever leads then
        End(state, 3, Producer, isCommit, epoch: 1);

        Assert.Equal(isCommit ? (1, 1) : (0, 0), Seen(state));
        Assert.Empty(state.Transactions.Open);
        Assert.Equal(
            isCommit ? [new PendingKey(5_000, 2)] : [],
            state.Schedule.Entries.Between(ScheduleKeys.BeforeFirst, PendingKey.Highest).Select(static entry => entry.Key)
        );

        static (long, long) Seen(PartitionState state) =>
            (state.Cursors.TryGet(Group, out GroupCursor? cursor) ? cursor.Start.Value : -1, state.Schedule.Count);
    }

    /// <summary>Made from docs/internals/formats/partition-state.md by a separate encoder.</summary>
    [Fact]
    public void The_golden_snapshot_still_reads_and_writes_the_same()
    {
        PartitionState state = new();
        Write(state, 1, Producer);
        End(state, 2, Producer, isCommit: false);
        Write(state, 3, Other);
        Enlist(state, 4, ScheduleRecords.Scheduled([(new UnixMillis(5_000), "x"u8.ToArray())], Now));
        byte[] golden = Convert.FromHexString(
            string.Concat(
                File.ReadAllText(Path.Combine(AppContext.BaseDirectory, "Golden", "transactions-v2.hex")).Where(char.IsAsciiHexDigit)
            )
        );

        string written = Convert.ToHexString(state.Snapshot(5));
        Assert.Contains(Convert.ToHexString(golden), written, StringComparison.Ordinal);
        Assert.Equal(written, Convert.ToHexString(PartitionStateExtensions.Restore(state.Snapshot(5), 5).Snapshot(5)));
    }

    /// <summary>It does not say where the messages of open transactions are.</summary>
    [Fact]
    public void A_snapshot_of_version_1_is_still_read_and_is_written_while_it_says_all()
    {
        byte[] golden = Convert.FromHexString(
            string.Concat(
                File.ReadAllText(Path.Combine(AppContext.BaseDirectory, "Golden", "transactions-v1.hex")).Where(char.IsAsciiHexDigit)
            )
        );
        byte[] snapshot = [(byte)'G', (byte)'Q', (byte)'P', 2, 0, 0, 0, 0, .. Enumerable.Repeat((byte)0xff, 8), 0, 0, 0, 1, .. golden];
        BinaryPrimitives.WriteUInt32BigEndian(snapshot.AsSpan(4), Crc32C.Compute(snapshot.AsSpan(8)));
        PartitionState state = PartitionStateExtensions.Restore(snapshot, 5);
        Assert.Equal([Producer, Other], state.Transactions.Open.Select(static one => one.Producer));

        End(state, 5, Producer, isCommit: false, epoch: 1);
        End(state, 6, Other, isCommit: false);
        Assert.Contains("00040001", Convert.ToHexString(state.Snapshot(7)), StringComparison.Ordinal);
    }

    private static Batch Transactional(ProducerId producer, short epoch, int sequence) =>
        new(producer.Value, epoch, sequence) { Attributes = RecordBatchLayout.TransactionalBit };

    private static void Write(PartitionState state, long offset, ProducerId producer, short epoch = 0)
    {
        using RecordBatchBuilder builder = new();
        builder.Reset(isTransactional: !producer.IsNone);
        builder.TryAppend(Now, "k"u8, Encoding.UTF8.GetBytes($"{offset}"), int.MaxValue);
        Accept(state, builder.Build(producer, epoch, producer.IsNone ? -1 : 0), offset);
    }

    private static void End(PartitionState state, long offset, ProducerId producer, bool isCommit, short epoch = 0) =>
        Accept(state, TransactionRecords.Marker(producer, (short)(epoch + 1), isCommit, Now), offset);

    private static void Enlist(PartitionState state, long offset, SharedBuffer records) =>
        Accept(state, TransactionRecords.Enlisted(Producer, 1, records), offset);

    private static void Accept(PartitionState state, SharedBuffer batch, long offset)
    {
        Assert.True(state.Decide(new RecordBatchHeader(batch.Span)).IsAccept);
        state.ApplyRecord(batch, offset);
        Assert.Equal(0, state.AnomalyCount + state.MalformedRecordCount);
    }
}
