using System.Text;
using GoQueue.Broker.Delayed;
using GoQueue.Broker.Delayed.Operations;
using GoQueue.Broker.Delayed.Recurring;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Partitions;
using GoQueue.Partitions.Schedule;

namespace GoQueue.Fuzz.Targets;

/// <summary>
/// Arbitrary records of delayed messages and schedules through the fold: it takes whatever they say, and a replica restored half way is the
/// same in the end. The input is a row of records: type from 120 on (1 byte), length of the value (1), value.
/// </summary>
internal sealed class ScheduleRecordTarget : IFuzzTarget
{
    private const short FirstType = 120;
    private const int Types = 6;

    public string Name => "schedule-records";

    public IEnumerable<byte[]> Seeds { get; } = [Rows()];

    public void Run(ReadOnlySpan<byte> input)
    {
        PartitionState whole = new();
        PartitionState restored = new();
        Offset end = Offset.Zero;
        for (ReadOnlySpan<byte> rest = input; rest.Length >= 2; end += 1)
        {
            ReadOnlySpan<byte> value = rest.Slice(2, Math.Min(rest[1], rest.Length - 2));
            using RecordBatchBuilder builder = new();
            builder.Reset(isControl: true);
            builder.TryAppendControl(
                new UnixMillis(1),
                new ControlRecordKey(0, (short)(FirstType + (rest[0] % Types))),
                value,
                int.MaxValue
            );
            using (SharedBuffer record = builder.Build())
            {
                RecordBatchHeader.Stamp(record.Span, end, new LeaderEpoch(1));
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
            whole.Snapshot(end).Write().Span.SequenceEqual(restored.Snapshot(end).Write().Span),
            "a restored replica folds the same"
        );
    }

    private static byte[] Rows()
    {
        UnixMillis now = new(1);
        byte[] message = ScheduleCallTarget.Message();
        ScheduledMessage first = new(Offset.Zero, new UnixMillis(100), message);
        RecurringSchedule schedule = new(new Offset(3), "s", default, message, new UnixMillis(400), default, default);
        SharedBuffer[] records =
        [
            ScheduleRecords.Scheduled([(first.DueAt, message)], now),
            ScheduleRecords.Moved(first, new UnixMillis(200), now),
            ScheduleRecords.Cancelled(first with { DueAt = new UnixMillis(200) }, now),
            ScheduleRecords.Created("s", "rule"u8, schedule.DueAt, message, now),
            ScheduleRecords.RunAdvanced([new NextRun(schedule, new UnixMillis(500), new UnixMillis(500))], now),
            ScheduleRecords.Deleted(schedule.Id, now),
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

        return [.. rows];
    }
}

/// <summary>
/// What leaders are asked of delayed messages and schedules, their answers, and rules as people type them: refused, or written back the
/// same.
/// </summary>
internal sealed class ScheduleCallTarget : IFuzzTarget
{
    private static readonly UnixMillis Now = new(1_767_225_600_000);

    public string Name => "schedule-calls";

    public IEnumerable<byte[]> Seeds { get; } =
    [
        ScheduleOperation.Write(new PooledBytes(0), [new DelayedMessage(Now, Message())]).Body.ToArray(),
        ScheduleOperation.Write(new PooledBytes(0), [new DelayedMessage(Now, Message())], knownPartitions: 3).Body.ToArray(),
        ScheduleOperation.Write(new PooledBytes(0), [new DelayedMessage(Now, Message())], producer: "ann"u8).Body.ToArray(),
        new ScheduleQuery(new Offset(7), 10, "key"u8.ToArray()).ToOperation().Body.ToArray(),
        new RecurringOperation("daily", new ScheduleRule { Cron = "0 9 * * MON-FRI", TimeZone = "Europe/Berlin" }, Message())
            .ToOperation()
            .Body.ToArray(),
        DelayDescription.Reply(3, 4, new LatenessHistogram()).Body.ToArray(),
        .. new[] { "0 9 * * MON-FRI", "*/5 1,2-4 L * 5#3 ?", "@daily", "0 0 30 2 *", "@daily\0é" }.Select(Encoding.Latin1.GetBytes),
    ];

    public static byte[] Message()
    {
        using RecordBatchBuilder builder = new();
        builder.TryAppend(
            new UnixMillis(1),
            default,
            keyIsNull: true,
            "v"u8,
            valueIsNull: false,
            [RecordHeader.OfText(DelayHeaders.ScheduleKey, "k")],
            int.MaxValue
        );
        using SharedBuffer batch = builder.Build();
        return batch.Span.ToArray();
    }

    public void Run(ReadOnlySpan<byte> input)
    {
        if (ScheduleOperation.Read(input.ToArray(), out int known, out byte[] producer) is { } order)
        {
            Invariant.Check(
                input.SequenceEqual(ScheduleOperation.Write(new PooledBytes(0), order, known, producer).Body.Span),
                "an order is written back the same"
            );
        }

        if (ScheduleQuery.Read(input) is { } question)
        {
            Invariant.Check(input.SequenceEqual(question.ToOperation().Body.Span), "a question is written back the same");
        }

        RecurringOperation.Read(input);
        RecurringQuery.ReadReply(input, new PartitionIndex(0));
        ScheduleQuery.ReadReply(input);
        DelayDescription.Read(input, new LatenessHistogram());

        string text = Encoding.Latin1.GetString(input[..Math.Min(input.Length, 200)]);
        foreach (
            ScheduleRule rule in new[]
            {
                new ScheduleRule { Cron = text },
                new ScheduleRule { Cron = "0 9 * * *", TimeZone = text },
                ScheduleRules.Read(input),
            }
        )
        {
            if (Recurrence.Check(rule, Now).TryGet(out ScheduleRule? meant, out _))
            {
                Invariant.Check(Recurrence.Of(meant, out _).Next(Now) > Now, "the next run is later");
                Invariant.Check(ScheduleRules.Read(ScheduleRules.Write(meant)) == meant, "a rule is read back the same");
            }
        }
    }
}
