using System.Buffers;
using System.Buffers.Binary;
using System.Collections.Immutable;
using GoQueue.Core;
using GoQueue.Core.Fields;
using GoQueue.Core.Records;
using GoQueue.Partitions.Parts;
using GoQueue.Partitions.Pending;
using GoQueue.Partitions.Transactions;

namespace GoQueue.Partitions.Schedule;

/// <summary>
/// Messages that are delivered later. They leave in the order of their due times, and of their offsets where those are equal: so one key, that of the last one that left, says of each whether it still waits,
/// and the batch that makes messages visible takes them off the schedule by naming it.
/// </summary>
public sealed partial class SchedulePart : IStatePart
{
    /// <summary>The leader's clock is so much behind the last message that left: the one that delivered it was wrong. Part of the format.</summary>
    public const int MaxAheadMillis = 5000;

    /// <summary>Cancelled ones that are remembered, so that a repeated cancellation is answered like the first, and one that came too late is not.</summary>
    private const int RememberedChanges = 1024;

    private readonly Queue<Offset> cancelled = [];
    private readonly SortedDictionary<long, LateMessage> late = []; // by offset: what had to wait behind the last one that left although it was due before that
    private readonly Queue<Offset> effective = []; // the newest records that changed a message; not part of the state
    private long scheduledCount; // without those that were cancelled
    private long deliveredCount;
    private UnixMillis clock = UnixMillis.None; // of the leader that wrote the batch being applied; not part of the state

    internal SchedulePart()
    {
    }

    /// <summary>Those that wait. In memory only the newest.</summary>
    public PendingEntries Entries { get; } = new(ScheduleKeys.IsGone);

    /// <summary>The last one that left: those behind it wait.</summary>
    public PendingKey Delivered => Entries.Limit < ScheduleKeys.BeforeFirst ? ScheduleKeys.BeforeFirst : Entries.Limit;

    /// <summary>How many wait.</summary>
    public long Count => Math.Max(0, scheduledCount - deliveredCount);

    /// <summary>How many have left, ever.</summary>
    public long DeliveredCount => deliveredCount;

    short IStatePart.Section => SectionNumber;

    short IStatePart.SectionVersion => 1;

    bool IStatePart.IsUnused => Entries.IsUnused && cancelled.Count == 0 && (scheduledCount, deliveredCount) == (0, 0);

    PendingSeals? IStatePart.Pending => Entries;

    /// <summary>Of the section, and of the files.</summary>
    public const short SectionNumber = 3;

    /// <summary>The lowest message that came, went or moved since <see cref="Watch"/>: for a leader that prepares a delivery beside the fold. Not part of the state.</summary>
    public PendingKey LowestChange { get; private set; } = PendingKey.Lowest;

    public void Watch() => LowestChange = PendingKey.Highest;

    /// <summary>Whether a change that this leader appended a moment ago found its message waiting.</summary>
    public bool HadEffect(Offset record) => effective.Contains(record);

    /// <summary>It was cancelled not long ago.</summary>
    public bool WasCancelled(Offset id) => cancelled.Contains(id);

    /// <summary>The waiting message that a record of a transaction cancels or moves; null for all other records.</summary>
    internal static PendingKey? ChangedBy(EnlistedRecord record)
    {
        FieldReader from = new(record.Value.Span);
        return record.Type is StateRecordTypes.MessageMoved or StateRecordTypes.MessageCancelled ? new PendingKey(from.ReadNumber(), from.ReadNumber()) : null;
    }

    bool IStatePart.Takes(short recordType) => recordType is (>= StateRecordTypes.MessageScheduled and <= StateRecordTypes.ScheduleDeleted) or StateRecordTypes.ScheduleCameBack;

    void IStatePart.Apply(in RecordBatchHeader header, ReadOnlySpan<byte> batch)
    {
        clock = header.IsControl ? header.MaxTimestamp : clock;
        if (DeliveredMessages.TryRead(header, out PendingKey last))
        {
            Deliver(last, header.LastOffsetDelta + 1);
        }
    }

    bool IStatePart.TryApply(in StateRecord record)
    {
        FieldReader from = new(record.Value);
        bool isDone = record.Type switch
        {
            StateRecordTypes.MessageScheduled => TrySchedule(ref from, record.Offset),
            StateRecordTypes.MessageMoved => TryMove(ref from, record.Offset),
            StateRecordTypes.MessageCancelled => TryCancel(ref from, record.Offset),
            StateRecordTypes.ScheduleCreated => TryCreate(ref from, record.Offset),
            StateRecordTypes.ScheduleWentOn => TryGoOn(ref from),
            StateRecordTypes.ScheduleCameBack => TryComeBack(ref from),
            _ => TryDelete(ref from),
        };
        Entries.SealIfFull();
        return isDone;
    }

    Action<IBufferWriter<byte>> IStatePart.Freeze()
    {
        (long scheduled, long delivered, Offset[] remembered, LateMessage[] frozenLate) = (scheduledCount, deliveredCount, [.. cancelled], [.. late.Values]);
        (ImmutableSortedDictionary<long, RecurringSchedule> recurring, Action<IBufferWriter<byte>> entries) = (Recurring, Entries.Freeze());
        return to =>
        {
            to.WriteInt64(scheduled);
            to.WriteInt64(delivered);
            to.WriteInt32(remembered.Length);
            foreach (Offset id in remembered)
            {
                to.WriteInt64(id.Value);
            }

            to.WriteInt32(frozenLate.Length);
            foreach (LateMessage one in frozenLate)
            {
                to.WriteInt64(one.Key.Second);
                to.WriteInt64(one.Key.First);
                to.WriteInt64(one.DueAt.Value);
                to.WriteInt64(one.Hash);
            }

            WriteRecurring(to, recurring);
            entries(to);
        };
    }

    bool IStatePart.TryRead(short version, ReadOnlySpan<byte> section)
    {
        FieldReader from = new(section);
        scheduledCount = from.ReadInt64(); // below 0 when the log no longer has what was cancelled
        deliveredCount = from.ReadInt64();
        for (int left = from.ReadCount(sizeof(long), RememberedChanges); left > 0; left--)
        {
            cancelled.Enqueue(new Offset(from.ReadNumber()));
        }

        for (int left = from.ReadCount(4 * sizeof(long), RememberedChanges); left > 0; left--)
        {
            long id = from.ReadNumber();
            late[id] = new LateMessage(new PendingKey(from.ReadInt64(), id), new UnixMillis(from.ReadNumber()), from.ReadInt64());
        }

        ReadRecurring(ref from);
        Entries.Read(ref from);
        return from.IsAtEnd && Entries.Limit.First <= DeliveredMessages.LatestDue;
    }

    private bool TrySchedule(ref FieldReader from, Offset id)
    {
        UnixMillis dueAt = new(from.ReadNumber());
        ReadOnlySpan<byte> batch = from.ReadBlob(int.MaxValue);
        long hash = from.ReadInt64();
        if (from.IsBroken)
        {
            return false;
        }

        FollowClock();
        AddOnce(dueAt, id, batch.ToArray(), hash);
        scheduledCount++;
        return true;
    }

    /// <summary>Nothing happens when it has left meanwhile.</summary>
    private bool TryMove(ref FieldReader from, Offset record)
    {
        PendingKey known = new(from.ReadNumber(), from.ReadNumber());
        UnixMillis dueAt = new(from.ReadNumber());
        ReadOnlySpan<byte> batch = from.ReadBlob(int.MaxValue);
        long hash = from.ReadInt64();
        int returns = from.ReadInt32();
        if (!from.IsBroken && PlaceOf(known, returns) is { } place)
        {
            Remove(place, hash);
            FollowClock();
            AddOnce(dueAt, new Offset(known.Second), batch.ToArray(), hash);
            Remember(record, effective);
        }

        return !from.IsBroken;
    }

    private bool TryCancel(ref FieldReader from, Offset record)
    {
        PendingKey known = new(from.ReadNumber(), from.ReadNumber());
        long hash = from.ReadInt64();
        int returns = from.ReadInt32();
        Offset id = new(known.Second);
        if (!from.IsBroken && !WasCancelled(id) && PlaceOf(known, returns) is { } place)
        {
            Remove(place, hash);
            scheduledCount--;
            Remember(id, cancelled);
            Remember(record, effective);
        }

        return !from.IsBroken;
    }

    private void Deliver(PendingKey last, int count)
    {
        if (last > Delivered)
        {
            deliveredCount += count;
            Entries.LeaveBehind(last, Entries.NewestBetween(Delivered, last).SelectMany(entry => KeysOf(entry.Key)));
            foreach ((long id, LateMessage one) in late.Count == 0 ? [] : late.Where(one => one.Value.Key <= last).ToArray())
            {
                if (Entries.HasReturned)
                {
                    late[id] = one with { Key = new PendingKey(long.MinValue, id) }; // somebody may have looked it up at another place
                }
                else
                {
                    late.Remove(id);
                }
            }
        }
    }

    /// <summary>All entries of a message that is in memory.</summary>
    private PendingKey[] KeysOf(PendingKey key)
    {
        ReadOnlyMemory<byte> hash = Entries.ValueOf(ScheduleKeys.Other(key));
        return hash.IsEmpty ? [key, ScheduleKeys.Other(key)] : [key, ScheduleKeys.Other(key), ScheduleKeys.ByHash(BinaryPrimitives.ReadInt64BigEndian(hash.Span), new UnixMillis(key.First))];
    }

    /// <summary>
    /// A clock that was far ahead has delivered too much (DL6). What is due from now on must not wait until the right one has come so far, so messages leave from there on again; those that have left stay so.
    /// </summary>
    private void FollowClock()
    {
        if (clock > UnixMillis.None && Delivered.First - clock.Value > MaxAheadMillis)
        {
            ReturnFrom(Delivered);
        }
    }

    private void ReturnFrom(PendingKey before)
    {
        (LateMessage Message, ReadOnlyMemory<byte> Batch)[] waiting = [.. late.Values.Select(one => (one, Entries.ValueOf(one.Key))).Where(static one => !one.Item2.IsEmpty)];
        if (Entries.TryReturn(ScheduleKeys.EndOf(clock)))
        {
            foreach ((LateMessage message, ReadOnlyMemory<byte> batch) in waiting)
            {
                Remove(message.Key, message.Hash);
                late[message.Key.Second] = message with { Key = Add(message.DueAt, new Offset(message.Key.Second), batch, message.Hash) };
            }

            Changed(PendingKey.Lowest); // a delivery that is being prepared begins anew
            foreach (RecurringSchedule schedule in Recurring.Values.Where(schedule => schedule.RunBefore <= before))
            {
                Set(schedule with { RunBefore = ScheduleKeys.BeforeFirst });
            }
        }
    }

    /// <summary>Where a message waits now; null when it does not any more.</summary>
    /// <param name="known">Where it waited when somebody looked it up.</param>
    /// <param name="returns">How often the schedule had gone back then.</param>
    private PendingKey? PlaceOf(PendingKey known, int returns) =>
        late.TryGetValue(known.Second, out LateMessage one) ? one.Key > Delivered ? one.Key : null
        : Entries.Waits(known, returns) ? known : null;

    /// <summary>A message that is delivered once. Where it waits may be a matter of a wrong clock, so the time it is due is not forgotten.</summary>
    private void AddOnce(UnixMillis dueAt, Offset id, ReadOnlyMemory<byte> batch, long hash)
    {
        PendingKey key = Add(dueAt, id, batch, hash);
        if (key.First != dueAt.Value && late.Count < RememberedChanges)
        {
            late[id.Value] = new LateMessage(key, dueAt, hash);
        }
    }

    /// <summary>What is due before the last one that left goes behind it, a millisecond at most: nobody looks before it any more.</summary>
    private PendingKey Add(UnixMillis dueAt, Offset id, ReadOnlyMemory<byte> batch, long hash = ScheduleKeys.NoHash)
    {
        PendingKey key = ScheduleKeys.ByTime(dueAt, id);
        key = key > Delivered ? key : new PendingKey(Delivered.First + 1, id.Value);
        Changed(key);
        Entries.Put(key, batch);
        Entries.Put(ScheduleKeys.Other(key), hash == ScheduleKeys.NoHash ? default : Bytes(hash));
        if (hash != ScheduleKeys.NoHash)
        {
            Entries.Put(ScheduleKeys.ByHash(hash, new UnixMillis(key.First)), Bytes(id.Value));
        }

        return key;
    }

    private void Remove(PendingKey key, long hash = ScheduleKeys.NoHash)
    {
        Changed(key);
        late.Remove(key.Second);
        Entries.Remove(key);
        Entries.Remove(ScheduleKeys.Other(key));
        if (hash != ScheduleKeys.NoHash)
        {
            Entries.Remove(ScheduleKeys.ByHash(hash, new UnixMillis(key.First)));
        }
    }

    private static byte[] Bytes(long value)
    {
        byte[] bytes = new byte[sizeof(long)];
        BinaryPrimitives.WriteInt64BigEndian(bytes, value);
        return bytes;
    }

    private static void Remember(Offset offset, Queue<Offset> among)
    {
        among.Enqueue(offset);
        if (among.Count > RememberedChanges)
        {
            among.Dequeue();
        }
    }

    private void Changed(PendingKey key) => LowestChange = key < LowestChange ? key : LowestChange;

    /// <param name="Key">Where it waits; before everything when it has left.</param>
    /// <param name="Hash">Of its schedule key.</param>
    private readonly record struct LateMessage(PendingKey Key, UnixMillis DueAt, long Hash);
}
