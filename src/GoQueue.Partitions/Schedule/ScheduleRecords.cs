using System.Buffers;
using GoQueue.Core;
using GoQueue.Core.Fields;
using GoQueue.Core.Records;
using GoQueue.Partitions.Jobs;
using GoQueue.Partitions.Parts;

namespace GoQueue.Partitions.Schedule;

/// <summary>The state records of scheduled messages (docs/internals/formats/state-records.md). The caller owns the reference.</summary>
public static class ScheduleRecords
{
    /// <summary>Builds the records for delayed messages. Each message is identified by its record's offset.</summary>
    /// <param name="replaced">The pending messages to replace. Their cancellation records come first.</param>
    /// <param name="ids">Each message's deduplication id; null if no message has one.</param>
    public static SharedBuffer Scheduled(
        IReadOnlyList<(UnixMillis DueAt, ReadOnlyMemory<byte> Batch)> messages,
        UnixMillis now,
        IReadOnlyList<ScheduledMessage>? replaced = null,
        IReadOnlyList<IdHash>? ids = null
    )
    {
        using RecordBatchBuilder builder = new();
        builder.Reset(isControl: true, hasMessageIds: ids is not null);
        foreach (ScheduledMessage message in replaced ?? [])
        {
            Append(StateRecordTypes.MessageCancelled, Cancellation(message));
        }

        ArrayBufferWriter<byte> value = new(messages.Count == 0 ? 32 : messages[0].Batch.Length + 64);
        for (int i = 0; i < messages.Count; i++)
        {
            value.ResetWrittenCount();
            value.WriteInt64(messages[i].DueAt.Value);
            WriteMessage(value, messages[i].Batch.Span);
            value.WriteUInt32(ids?[i].High ?? 0);
            value.WriteInt64(ids?[i].Low ?? 0);
            Append(StateRecordTypes.MessageScheduled, value);
        }

        return builder.Finish(ProducerId.None, -1, -1);

        void Append(short type, ArrayBufferWriter<byte> value)
        {
            bool fits = builder.TryAppendControl(now, new ControlRecordKey(0, type), value.WrittenSpan, int.MaxValue);
            Invariant.Check(fits, "a state record fits its batch", int.MaxValue, value.WrittenCount);
        }
    }

    /// <summary>Reads the message id from a record. Returns None if it is absent or the record is malformed.</summary>
    internal static IdHash IdOf(ReadOnlySpan<byte> scheduled)
    {
        FieldReader from = new(scheduled);
        from.ReadInt64();
        from.ReadBlob(int.MaxValue);
        from.ReadInt64();
        IdHash id = new(from.ReadUInt32(), from.ReadInt64());
        return from.IsBroken ? IdHash.None : id;
    }

    /// <summary>Returns the batch of the delayed message that a state record schedules, also in a transaction. Empty for other records.</summary>
    public static ReadOnlySpan<byte> MessageOf(in Record record)
    {
        if (!ControlRecordKey.TryRead(record.Key, out ControlRecordKey key))
        {
            return default;
        }

        FieldReader from = new(record.Value);
        short type = key.Type == StateRecordTypes.Enlisted ? from.ReadInt16() : key.Type;
        from.ReadInt64(); // the due time
        return type == StateRecordTypes.MessageScheduled ? from.ReadBlob(int.MaxValue) : default;
    }

    /// <summary>Builds the record that reschedules a message.</summary>
    public static SharedBuffer Moved(in ScheduledMessage message, UnixMillis dueAt, UnixMillis now)
    {
        ArrayBufferWriter<byte> value = Begin(message);
        value.WriteInt64(dueAt.Value);
        WriteMessage(value, message.Batch.Span);
        value.WriteInt32(message.KnownRewinds);
        return StateRecord.Write(StateRecordTypes.MessageMoved, now, value.WrittenSpan);
    }

    /// <summary>Builds the record that cancels a message.</summary>
    public static SharedBuffer Cancelled(in ScheduledMessage message, UnixMillis now) =>
        StateRecord.Write(StateRecordTypes.MessageCancelled, now, Cancellation(message).WrittenSpan);

    /// <summary>Builds the record that cancels a message in favour of a newer run of its id. Requires format level 6.</summary>
    /// <param name="pending">The message's entry by offset in the schedule.</param>
    public static SharedBuffer Replaced(PendingEntry pending, int rewinds, IdHash id, IdEntry run, long successor, UnixMillis now)
    {
        ArrayBufferWriter<byte> value = Begin(new ScheduledMessage(run.Offset, new UnixMillis(pending.Key.Second), default));
        value.WriteInt64(pending.Value is { IsEmpty: false } hash ? new FieldReader(hash.Span).ReadInt64() : ScheduleKeys.NoHash);
        value.WriteInt32(rewinds);
        value.WriteInt64(successor);
        value.WriteInt64(id.Low);
        value.Write(run.Encode(new ArrayBufferWriter<byte>()));
        return StateRecord.Write(StateRecordTypes.MessageCancelled, now, value.WrittenSpan);
    }

    /// <summary>A recurring schedule and its first run; the offset of the record is its id.</summary>
    /// <param name="replaced">A schedule to delete in the same batch, and therefore atomically.</param>
    /// <param name="status">Null keeps the status of the replaced schedule.</param>
    public static SharedBuffer Created(
        string name,
        ReadOnlySpan<byte> rule,
        UnixMillis dueAt,
        ReadOnlySpan<byte> batch,
        UnixMillis now,
        RecurringSchedule? replaced = null,
        ScheduleStatus? status = null
    )
    {
        using RecordBatchBuilder builder = new();
        builder.Reset(isControl: true);
        ArrayBufferWriter<byte> value = new(64 + name.Length + rule.Length + batch.Length);
        value.WriteName(name);
        value.WriteBlob(rule);
        value.WriteInt64(dueAt.Value);
        value.WriteBlob(batch);
        builder.TryAppendControl(now, new ControlRecordKey(0, StateRecordTypes.ScheduleCreated), value.WrittenSpan, int.MaxValue);
        if (replaced is not null)
        {
            value.ResetWrittenCount();
            value.WriteInt64(replaced.Id.Value);
            builder.TryAppendControl(now, new ControlRecordKey(0, StateRecordTypes.ScheduleDeleted), value.WrittenSpan, int.MaxValue);
        }

        if ((status ?? replaced?.Status) is { } kept && kept != ScheduleStatus.None)
        {
            AppendStatus(builder, name, dueAt, kept, now);
        }

        return builder.Build();
    }

    /// <summary>Builds the next-run records of the schedules whose runs are being delivered.</summary>
    /// <param name="recordsLastRun">Requires format level 3.</param>
    public static SharedBuffer RunAdvanced(IReadOnlyList<NextRun> runs, UnixMillis now, bool recordsLastRun = false)
    {
        using RecordBatchBuilder builder = new();
        builder.Reset(isControl: true);
        foreach (NextRun next in runs)
        {
            ArrayBufferWriter<byte> value = new(32);
            value.WriteInt64(next.Schedule.Id.Value);
            value.WriteInt64(next.Schedule.DueAt.Value);
            value.WriteInt64(next.DueAt.Value);
            value.WriteInt64(next.WaitsUntil.Value);
            if (recordsLastRun)
            {
                value.WriteInt64(now.Value);
            }

            builder.TryAppendControl(now, new ControlRecordKey(0, StateRecordTypes.ScheduleAdvanced), value.WrittenSpan, int.MaxValue);
        }

        return builder.Build();
    }

    /// <summary>Builds the record that moves a next run earlier, after a fast clock computed it.</summary>
    public static SharedBuffer RunRewound(RecurringSchedule schedule, UnixMillis dueAt, UnixMillis now)
    {
        ArrayBufferWriter<byte> value = new(24);
        value.WriteInt64(schedule.Id.Value);
        value.WriteInt64(schedule.DueAt.Value);
        value.WriteInt64(dueAt.Value);
        return StateRecord.Write(StateRecordTypes.ScheduleRewound, now, value.WrittenSpan);
    }

    /// <summary>Builds the record that deletes a schedule and its pending runs.</summary>
    public static SharedBuffer Deleted(Offset id, UnixMillis now)
    {
        ArrayBufferWriter<byte> value = new(8);
        value.WriteInt64(id.Value);
        return StateRecord.Write(StateRecordTypes.ScheduleDeleted, now, value.WrittenSpan);
    }

    /// <summary>Builds the record that changes the status of a schedule. Requires format level 3.</summary>
    /// <param name="changed">The schedule with its new status and, if it is resumed, its next run.</param>
    public static SharedBuffer Changed(RecurringSchedule changed, UnixMillis now)
    {
        using RecordBatchBuilder builder = new();
        builder.Reset(isControl: true);
        AppendStatus(builder, changed.Name, changed.DueAt, changed.Status, now);
        return builder.Build();
    }

    /// <summary>Builds the records that replace a schedule's due run by its next one: a pause and a resumption.</summary>
    public static SharedBuffer RunSkipped(RecurringSchedule schedule, UnixMillis next, UnixMillis now)
    {
        using RecordBatchBuilder builder = new();
        builder.Reset(isControl: true);
        AppendStatus(builder, schedule.Name, next, schedule.Status with { IsPaused = true }, now);
        AppendStatus(builder, schedule.Name, next, schedule.Status, now);
        return builder.Build();
    }

    /// <summary>Builds the records of a manual run: a delayed message that is due now, and the last run. Requires format level 3.</summary>
    public static SharedBuffer RunNow(RecurringSchedule changed, UnixMillis now)
    {
        using RecordBatchBuilder builder = new();
        builder.Reset(isControl: true);
        ArrayBufferWriter<byte> value = new(changed.Batch.Length + 64);
        value.WriteInt64(now.Value);
        value.WriteBlob(changed.Batch.Span);
        value.WriteInt64(ScheduleKeys.NoHash);
        value.WriteUInt32(0);
        value.WriteInt64(0);
        builder.TryAppendControl(now, new ControlRecordKey(0, StateRecordTypes.MessageScheduled), value.WrittenSpan, int.MaxValue);
        AppendStatus(builder, changed.Name, changed.DueAt, changed.Status, now);
        return builder.Build();
    }

    /// <summary>Returns the id of the message that a cancellation record names.</summary>
    internal static Offset CancelledId(ReadOnlySpan<byte> cancellation)
    {
        FieldReader from = new(cancellation);
        from.ReadInt64();
        return new Offset(from.ReadInt64());
    }

    /// <summary>The record names the schedule, because a replacement does not know its id before the append.</summary>
    private static void AppendStatus(RecordBatchBuilder builder, string name, UnixMillis dueAt, in ScheduleStatus status, UnixMillis now)
    {
        ArrayBufferWriter<byte> value = new(32 + name.Length);
        value.WriteName(name);
        value.WriteInt64(dueAt.Value);
        status.Write(value);
        builder.TryAppendControl(now, new ControlRecordKey(0, StateRecordTypes.ScheduleChanged), value.WrittenSpan, int.MaxValue);
    }

    private static ArrayBufferWriter<byte> Cancellation(in ScheduledMessage message)
    {
        ArrayBufferWriter<byte> value = Begin(message);
        value.WriteInt64(ScheduleKeys.HashOf(DelayHeaders.ScheduleKeyOf(message.Batch.Span)));
        value.WriteInt32(message.KnownRewinds);
        return value;
    }

    private static void WriteMessage(ArrayBufferWriter<byte> value, ReadOnlySpan<byte> batch)
    {
        value.WriteBlob(batch);
        value.WriteInt64(ScheduleKeys.HashOf(DelayHeaders.ScheduleKeyOf(batch)));
    }

    private static ArrayBufferWriter<byte> Begin(in ScheduledMessage message)
    {
        ArrayBufferWriter<byte> value = new(64);
        value.WriteInt64(message.DueAt.Value);
        value.WriteInt64(message.Id.Value);
        return value;
    }
}
