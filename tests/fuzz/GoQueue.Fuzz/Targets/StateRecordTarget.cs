using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Partitions;
using GoQueue.Partitions.Cursors;

namespace GoQueue.Fuzz.Targets;

/// <summary>
/// Arbitrary state records through the fold: it takes whatever they say, can be saved and restored, and a replica restored half way is the
/// same in the end. The input is a row of records: type from 100 on, or that of a mark (1 byte), length of the value (1), value.
/// </summary>
internal sealed class StateRecordTarget : IFuzzTarget
{
    private const byte FirstType = 100;
    private const short IdMark = 140;
    private const short HistoryMark = 170;

    public string Name => "state-records";

    public IEnumerable<byte[]> Seeds { get; } = [Rows(), [31, 17, 1, .. new byte[16], .. Rows()]];

    public void Run(ReadOnlySpan<byte> input)
    {
        PartitionState whole = new();
        PartitionState restored = new();
        Offset end = Offset.Zero;
        for (ReadOnlySpan<byte> rest = input; rest.Length >= 2; end += 2)
        {
            ReadOnlySpan<byte> value = rest.Slice(2, Math.Min(rest[1], rest.Length - 2));
            using (SharedBuffer record = Record(TypeOf(rest[0] % 32), value))
            {
                RecordBatchHeader.Stamp(record.Span, end, new LeaderEpoch(1)); // a message between each two
                whole.Apply(record.Span);
                restored.Apply(record.Span);
            }

            if (rest[0] >= 128)
            {
                restored = PartitionState.ReadSnapshot(restored.Snapshot(end.Next).Write().Span, end.Next).Value;
            }

            rest = rest[(2 + value.Length)..];
        }

        Invariant.Check(
            whole.Snapshot(end.Next).Write().Span.SequenceEqual(restored.Snapshot(end.Next).Write().Span),
            "a restored replica folds the same"
        );
    }

    private static short TypeOf(int code) =>
        code < 16 ? (short)(FirstType + code)
        : code == 31 ? HistoryMark
        : IdMark;

    private static SharedBuffer Record(short type, ReadOnlySpan<byte> value)
    {
        using RecordBatchBuilder builder = new();
        builder.Reset(isControl: true);
        builder.TryAppendControl(new UnixMillis(1), new ControlRecordKey(0, type), value, int.MaxValue);
        return builder.Build();
    }

    private static byte[] Rows()
    {
        GroupId group = new(Guid.Empty);
        UnixMillis now = new(1);
        SharedBuffer[] records =
        [
            CursorRecords.Opened(group, Offset.Zero, 1, now),
            CursorRecords.Settled(group, [new(new Offset(1), new Offset(3)), new(new Offset(5), new Offset(6))], now),
            CursorRecords.Failed(group, [new(new Offset(0), new Offset(9), 1, now)], now, now),
            CursorRecords.Leased(group, [new(new Offset(20), 7, now, 1000, 1, default, 5, "worker")], now),
            CursorRecords.DelayedPurged(group, new DelayedPurge(new Offset(9), [3]), now),
            CursorRecords.Lost(group, 2, now),
            CursorRecords.Lost(group, 1, now, new Offset(3)),
            CursorRecords.RatesSpent(group, [new(0, new UnixMillis(now.Value + 9)), new(7, new UnixMillis(now.Value + 5))], now),
            CursorRecords.FilterChanged(group, new AppliedFilter(3, new Offset(2)), now),
            CursorRecords.Committed(group, new Offset(4), 1, isReset: false, now),
            CursorRecords.Committed(group, new Offset(1), 1, isReset: true, now),
            CursorRecords.Closed(group, now),
        ];
        List<byte> rows = [];
        foreach (SharedBuffer batch in records)
        {
            using RecordBatchReader reader = RecordBatchReader.Open(batch.Span, RecordReadLimits.Default, out _);
            foreach (Record record in reader)
            {
                rows.AddRange([(byte)(record.Key[^1] - FirstType), (byte)record.Value.Length, .. record.Value]);
            }

            batch.Release();
        }

        return [.. rows, 16, 16, 0, 0, 0, 1, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1, 0];
    }
}
