using System.Buffers.Binary;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Partitions;
using GoQueue.Partitions.Cursors;
using GoQueue.Partitions.Transactions;

namespace GoQueue.Fuzz.Targets;

/// <summary>
/// Partition-state snapshots, as given and with the checksum made right: refused, or a state that can be written and read for ever.
/// </summary>
internal sealed class PartitionStateTarget : IFuzzTarget
{
    public static readonly Offset End = new(1 << 20);

    public string Name => "partition-state";

    public IEnumerable<byte[]> Seeds { get; } =
    [
        Snapshot(new PartitionState()),
        Snapshot(PartitionFoldTarget.Fold(PartitionFoldTarget.Headers(1, 3))),
        Snapshot(PartitionFoldTarget.Fold(PartitionFoldTarget.Headers(9, 40))),
        Snapshot(WithTransactions()),
        Snapshot(WithIds()),
    ];

    public void Run(ReadOnlySpan<byte> input)
    {
        Check(input);
        if (input.Length >= 8)
        {
            byte[] repaired = input.ToArray();
            "GQP"u8.CopyTo(repaired);
            repaired[3] = (byte)(1 + (repaired[3] % 2)); // both format versions
            BinaryPrimitives.WriteUInt32BigEndian(repaired.AsSpan(4), Crc32C.Compute(repaired.AsSpan(8)));
            Check(repaired);
        }
    }

    public static byte[] Snapshot(PartitionState state) => state.Snapshot(End).Write().ToArray();

    private static PartitionState WithIds()
    {
        PartitionState state = new();
        using SharedBuffer mark = state.MessageIds.WriteMark(new UnixMillis(1), 1000);
        state.Apply(mark.Span);
        using RecordBatchBuilder builder = new();
        for (byte id = 1; id < 9; id++)
        {
            builder.TryAppend(new UnixMillis(1), default, keyIsNull: true, [], valueIsNull: false, [], int.MaxValue, [id]);
        }

        using SharedBuffer batch = builder.Build();
        RecordBatchHeader.Stamp(batch.Span, new Offset(1), new LeaderEpoch(1));
        state.Apply(batch.Span);
        return state;
    }

    /// <summary>One that was aborted, and an open one with a message and a state record.</summary>
    private static PartitionState WithTransactions()
    {
        PartitionState state = new();
        UnixMillis now = new(1000);
        using RecordBatchBuilder builder = new();
        builder.Reset(isTransactional: true);
        builder.TryAppend(now, "k"u8, "v"u8, int.MaxValue);
        SharedBuffer[] log =
        [
            builder.Build(new ProducerId(7), 0, 0),
            TransactionRecords.Marker(new ProducerId(7), 1, isCommit: false, now),
            builder.Build(new ProducerId(7), 1, 0),
            TransactionRecords.Enlisted(
                new ProducerId(7),
                1,
                CursorRecords.Committed(new GroupId(new Guid(1, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1)), new Offset(1), 0, isReset: false, now)
            ),
        ];
        for (int i = 0; i < log.Length; i++)
        {
            RecordBatchHeader.Stamp(log[i].Span, new Offset(i), new LeaderEpoch(1));
            state.Apply(log[i].Span);
            log[i].Release();
        }

        return state;
    }

    private static void Check(ReadOnlySpan<byte> input)
    {
        if (PartitionState.ReadSnapshot(input, End).TryGet(out PartitionState? state, out _))
        {
            byte[] written = Snapshot(state);
            Result<PartitionState> again = PartitionState.ReadSnapshot(written, End);
            Invariant.Check(
                again.IsOk && written.AsSpan().SequenceEqual(Snapshot(again.Value)),
                "what is read is written and read again the same"
            );
        }
    }
}

/// <summary>Arbitrary batch headers through the fold: it takes whatever a log holds, and its state can be saved and restored.</summary>
internal sealed class PartitionFoldTarget : IFuzzTarget
{
    public string Name => "partition-fold";

    public IEnumerable<byte[]> Seeds { get; } = [Headers(1, 20), Headers(5, 50)];

    public void Run(ReadOnlySpan<byte> input)
    {
        PartitionState state = Fold(input);
        byte[] before = PartitionStateTarget.Snapshot(state);
        Invariant.Check(PartitionState.ReadSnapshot(before, PartitionStateTarget.End).IsOk, "a folded state can be restored");
        StateMark mark = state.Mark();
        Apply(state, input);
        state.RollbackTo(mark);
        Invariant.Check(before.AsSpan().SequenceEqual(PartitionStateTarget.Snapshot(state)), "a rollback restores the state");
    }

    public static PartitionState Fold(ReadOnlySpan<byte> headers)
    {
        PartitionState state = new();
        Apply(state, headers);
        return state;
    }

    /// <summary>In-sequence batches of a few producers.</summary>
    public static byte[] Headers(int producers, int count)
    {
        byte[] headers = new byte[count * RecordBatchLayout.HeaderSize];
        for (int i = 0; i < count; i++)
        {
            Span<byte> header = headers.AsSpan(i * RecordBatchLayout.HeaderSize);
            BinaryPrimitives.WriteInt64BigEndian(header, i * 3);
            BinaryPrimitives.WriteInt32BigEndian(header[RecordBatchLayout.LastOffsetDelta..], 2);
            BinaryPrimitives.WriteInt64BigEndian(header[RecordBatchLayout.ProducerId..], i % producers);
            BinaryPrimitives.WriteInt32BigEndian(header[RecordBatchLayout.BaseSequence..], i / producers * 3);
        }

        return headers;
    }

    private static void Apply(PartitionState state, ReadOnlySpan<byte> headers)
    {
        for (; headers.Length >= RecordBatchLayout.HeaderSize; headers = headers[RecordBatchLayout.HeaderSize..])
        {
            RecordBatchHeader header = new(headers);
            bool isAccepted = state.Decide(header).IsAccept;
            bool isInLine = state.ApplyAhead(header);
            Invariant.Check(isAccepted == isInLine, "apply takes without a warning exactly what decide accepts");
        }
    }
}
