using System.Buffers.Binary;
using System.Collections.Immutable;
using System.Text;
using GoQueue.Broker.PartitionLoops;
using GoQueue.Core;
using GoQueue.Core.Scheduling;
using GoQueue.Partitions.Schedule;

namespace GoQueue.Broker.Delayed;

/// <summary>A range of a partition's scheduled messages, in delivery order.</summary>
/// <param name="Count">The total number of pending messages.</param>
/// <param name="Next">A lower bound on the due time of the remaining messages; Never if there are none.</param>
internal sealed record ScheduleView(IReadOnlyList<ScheduledMessage> Messages, long Count, UnixMillis Next)
{
    public static readonly UnixMillis Never = new(long.MaxValue);

    /// <summary>Polling interval for a message blocked by an open transaction. The end of the transaction also triggers a check.</summary>
    private const long HeldMillis = 50;

    /// <summary>A snapshot of the recurring schedules by id, taken together with the messages.</summary>
    public required ImmutableSortedDictionary<long, RecurringSchedule> Recurring { get; init; }

    /// <summary>
    /// Reads in-memory entries on the partition loop, then the files outside it. Concurrent changes may be missed, so a leader that
    /// delivers from the view enables change tracking.
    /// </summary>
    /// <param name="after">The time key to start after. Delivered messages are skipped.</param>
    /// <param name="upTo">Messages due later are not read.</param>
    /// <param name="deliveredAt">
    /// The current time, if reading for delivery. Enables change tracking in the same turn, and ends the view before the first message that
    /// an open transaction changes.
    /// </param>
    public static async ValueTask<Result<ScheduleView>> ReadAsync(
        PartitionLoop partition,
        ITurnScheduler readers,
        PendingKey after,
        UnixMillis upTo,
        int maxMessages,
        int maxBytes,
        UnixMillis? deliveredAt = null
    )
    {
        PendingKey end = ScheduleKeys.EndOf(upTo);
        Result<InMemory> inMemory = await partition.InspectAsync(state =>
        {
            SchedulePart schedule = state.Schedule;
            if (deliveredAt is not null)
            {
                schedule.Watch();
            }

            PendingKey from = after > schedule.Delivered ? after : schedule.Delivered;
            PendingKey? held = deliveredAt is not null ? state.Transactions.FirstHeld : null;
            PendingKey last = held is { } first && first <= end ? new PendingKey(first.First, first.Second - 1) : end;
            return new InMemory(
                from,
                last,
                schedule.Entries.Between(from, last),
                schedule.Entries.FirstAfter(last > from ? last : from),
                schedule.Count,
                schedule.Recurring
            )
            {
                Limits = schedule.Entries.FreezeLimits(),
                Returns = schedule.Entries.RewindCount,
                NotBefore = last == end ? 0 : deliveredAt!.Value.Value + HeldMillis,
            };
        });
        return inMemory.TryGet(out InMemory seen, out Error error)
            ? await readers.RunAsync(() => Join(partition, seen, maxMessages, maxBytes))
            : error;
    }

    /// <summary>Finds the pending message with this offset, or returns an error.</summary>
    public static async ValueTask<Result<ScheduledMessage>> FindAsync(PartitionLoop partition, ITurnScheduler readers, Offset id)
    {
        PendingKey after = ScheduleKeys.ById(id, new UnixMillis(-1));
        PendingKey upTo = ScheduleKeys.ById(id, Never);
        Result<(PendingEntry[] Entries, PendingKey Delivered, PendingLimits Limits)> inMemory = await ReadInMemoryAsync(
            partition,
            after,
            upTo
        );
        if (!inMemory.TryGet(out (PendingEntry[] Entries, PendingKey Delivered, PendingLimits Limits) seen, out Error error))
        {
            return error;
        }

        UnixMillis dueAt = await readers.RunAsync(() =>
            partition.ScheduleFiles.Read(
                after,
                upTo,
                inFiles =>
                {
                    foreach (PendingEntry entry in PendingMerge.Of([seen.Entries, inFiles]))
                    {
                        if (!entry.IsRemoved && new PendingKey(entry.Key.Second, id.Value) > seen.Delivered)
                        {
                            return new UnixMillis(entry.Key.Second);
                        }
                    }

                    return UnixMillis.None;
                },
                seen.Limits
            )
        );
        if (dueAt.IsNone)
        {
            return NotWaiting(partition, id);
        }

        Result<ScheduleView> view = await ReadAsync(
            partition,
            readers,
            ScheduleKeys.ByTime(dueAt, new Offset(id.Value - 1)),
            dueAt,
            maxMessages: 1,
            int.MaxValue
        );
        return !view.IsOk ? view.Error
            : view.Value.Messages is [var message] && message.Id == id ? message
            : NotWaiting(partition, id);
    }

    /// <summary>Finds the pending message with this schedule key, or returns an error.</summary>
    public static async ValueTask<Result<ScheduledMessage>> FindAsync(
        PartitionLoop partition,
        ITurnScheduler readers,
        ReadOnlyMemory<byte> scheduleKey
    )
    {
        long hash = ScheduleKeys.HashOf(scheduleKey.Span);
        PendingKey after = ScheduleKeys.ByHash(hash, new UnixMillis(-1));
        PendingKey upTo = ScheduleKeys.ByHash(hash, Never);
        Result<(PendingEntry[] Entries, PendingKey Delivered, PendingLimits Limits)> inMemory = await ReadInMemoryAsync(
            partition,
            after,
            upTo
        );
        if (!inMemory.TryGet(out (PendingEntry[] Entries, PendingKey Delivered, PendingLimits Limits) seen, out Error error))
        {
            return error;
        }

        Offset id = await readers.RunAsync(() =>
            partition.ScheduleFiles.Read(
                after,
                upTo,
                inFiles =>
                {
                    foreach (PendingEntry entry in PendingMerge.Of([seen.Entries, inFiles]))
                    {
                        if (
                            entry.Value is { Length: sizeof(long) } value
                            && new PendingKey(entry.Key.Second, BinaryPrimitives.ReadInt64BigEndian(value.Span)) is var key
                            && key > seen.Delivered
                        )
                        {
                            return new Offset(key.Second);
                        }
                    }

                    return Offset.None;
                },
                seen.Limits
            )
        );
        return id.IsNone
            ? new Error(
                ErrorCode.AlreadyDelivered,
                $"no delayed message is pending with schedule key '{Encoding.UTF8.GetString(scheduleKey.Span)}'"
            )
            : await FindAsync(partition, readers, id);
    }

    public static Error NotWaiting(PartitionLoop partition, Offset id) =>
        new(ErrorCode.AlreadyDelivered, $"no delayed message is pending at offset {id} of partition {partition.Partition.Partition}");

    private static Task<Result<(PendingEntry[] Entries, PendingKey Delivered, PendingLimits Limits)>> ReadInMemoryAsync(
        PartitionLoop partition,
        PendingKey after,
        PendingKey upTo
    ) =>
        partition.InspectAsync(state =>
            (state.Schedule.Entries.Between(after, upTo), state.Schedule.Delivered, state.Schedule.Entries.FreezeLimits())
        );

    private static ScheduleView Join(PartitionLoop partition, InMemory seen, int maxMessages, int maxBytes) =>
        partition.ScheduleFiles.Read(
            seen.From,
            seen.Last,
            inFiles =>
            {
                List<ScheduledMessage> messages = [];
                int bytes = 0;
                foreach (PendingEntry entry in PendingMerge.Of([seen.Entries, inFiles]))
                {
                    if (entry.Value is not { } batch)
                    {
                        continue;
                    }

                    if (messages.Count == maxMessages || bytes + batch.Length > maxBytes && messages.Count > 0)
                    {
                        return new ScheduleView(messages, seen.Count, new UnixMillis(entry.Key.First)) { Recurring = seen.Recurring };
                    }

                    messages.Add(
                        new ScheduledMessage(new Offset(entry.Key.Second), new UnixMillis(entry.Key.First), batch)
                        {
                            KnownRewinds = seen.Returns,
                        }
                    );
                    bytes += batch.Length;
                }

                PendingKey? inFilesLater = partition.ScheduleFiles.FirstAfter(seen.Last > seen.From ? seen.Last : seen.From, seen.Limits);
                long next = Math.Min(seen.Next?.First ?? long.MaxValue, inFilesLater?.First ?? long.MaxValue);
                return new ScheduleView(messages, seen.Count, new UnixMillis(Math.Max(next, seen.NotBefore)))
                {
                    Recurring = seen.Recurring,
                };
            },
            seen.Limits
        );

    private readonly record struct InMemory(
        PendingKey From,
        PendingKey Last,
        PendingEntry[] Entries,
        PendingKey? Next,
        long Count,
        ImmutableSortedDictionary<long, RecurringSchedule> Recurring
    )
    {
        /// <summary>The limits that apply to entries in files.</summary>
        public required PendingLimits Limits { get; init; }

        public int Returns { get; init; }

        /// <summary>The earliest time, in ms, to recheck blocked messages.</summary>
        public long NotBefore { get; init; }
    }
}
