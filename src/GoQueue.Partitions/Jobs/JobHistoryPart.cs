using System.Buffers;
using GoQueue.Core;
using GoQueue.Core.Fields;
using GoQueue.Core.Records;
using GoQueue.Partitions.Cursors;
using GoQueue.Partitions.Parts;
using GoQueue.Partitions.Pending;

namespace GoQueue.Partitions.Jobs;

/// <summary>
/// Holds the ids and outcomes of a partition's jobs, and expires them (docs/adr/0093). <see cref="JobRecorder"/> derives the entries.
/// The leader's marks turn the history on and off and carry the time, so the part needs no clock.
/// </summary>
public sealed class JobHistoryPart : IStatePart
{
    /// <summary>Identifies this part's snapshot section and pending files.</summary>
    public const short SectionNumber = 8;

    private const int MarksPerPeriod = 16;
    private const int MaxLogStarts = 4 * MarksPerPeriod;

    // Every job below a log start has ended by the time of the mark. Oldest first.
    private readonly List<(long Time, long Offset)> logStarts = [];
    private long markedAt;
    private long latestTime;
    private long highestOffset;
    private long lastStamp;
    private long lastGeneration;

    internal JobHistoryPart() { }

    /// <summary>A lookup reads one block of each file, so the blocks are small.</summary>
    public PendingEntries Entries { get; } = new(JobKeys.IsGone) { MaxBlockEntries = 64 };

    public bool IsOn => !From.IsNone;

    /// <summary>The offset at which the history was turned on; None while it is off.</summary>
    public Offset From { get; private set; } = Offset.None;

    /// <summary>When the history was last turned on; None if it never was.</summary>
    public UnixMillis Since { get; private set; } = UnixMillis.None;

    /// <summary>The entries of lower offsets have expired.</summary>
    public Offset Floor => new(Math.Max(0, Entries.Limit.Second));

    /// <summary>The end of the last batch from which the leader removed duplicates.</summary>
    public Offset EndOfGaps { get; internal set; }

    /// <summary>Whether the history has ever indexed a delayed message.</summary>
    public bool HasDelays { get; internal set; }

    short IStatePart.Section => SectionNumber;

    short IStatePart.SectionVersion => 1;

    bool IStatePart.IsUnused => Since.IsNone;

    /// <summary>A compacted topic has no history. The remains of an earlier one must not hold back its snapshot records.</summary>
    bool IStatePart.IsKeptByCompaction => true;

    PendingSeals? IStatePart.Pending => Entries;

    /// <summary>Builds a mark that expires nothing. The caller owns the buffer.</summary>
    public static SharedBuffer WriteMark(UnixMillis now, bool isOn) => WriteMark(now, isOn, 0, Offset.Zero);

    /// <summary>Builds the mark that expires entries, or returns null if none is due. The caller owns the buffer.</summary>
    public SharedBuffer? ExpiryMarkDue(UnixMillis now, long historyMillis, Offset logStart)
    {
        bool hasWork = logStarts.Count > 0 || latestTime >= Entries.Limit.First || (logStart > Floor && highestOffset >= Floor.Value);
        long interval = historyMillis > 0 ? historyMillis / MarksPerPeriod : TimeSpan.MillisecondsPerHour;
        return !Since.IsNone && hasWork && Math.Abs(now.Value - markedAt) > interval
            ? WriteMark(now, historyMillis > 0, Math.Max(0, now.Value - historyMillis), logStart)
            : null;
    }

    internal long NextStamp(UnixMillis now) => lastStamp = Math.Max(lastStamp + 1, JobKeys.StampOf(now));

    internal long NextGeneration(long after) => lastGeneration = Math.Max(lastGeneration, after) + 1;

    internal void Put(PendingKey key, byte[] value)
    {
        latestTime = Math.Max(latestTime, JobKeys.TimeOf(key).Value);
        highestOffset = Math.Max(highestOffset, JobKeys.OffsetOf(key));
        Invariant.Check(!Since.IsNone, "only a history that was turned on has entries, because a snapshot omits any other");
        Entries.Put(key, value);
        SealAbove(PendingEntries.MaxBytes);
    }

    bool IStatePart.Takes(short recordType) => recordType is StateRecordTypes.HistoryMark or StateRecordTypes.HistorySealed;

    void IStatePart.Apply(in RecordBatchHeader header, ReadOnlySpan<byte> batch) { }

    bool IStatePart.TryApply(in StateRecord record)
    {
        if (record.Type == StateRecordTypes.HistorySealed)
        {
            SealAbove(0);
            return true;
        }

        FieldReader from = new(record.Value);
        (bool isOn, long earliest, long logStart) = (from.ReadBoolean(), from.ReadNumber(), from.ReadNumber());
        if (from.IsBroken || record.Time.Value < 0)
        {
            return false;
        }

        if (isOn != IsOn)
        {
            (From, Since) = isOn ? (record.Offset, record.Time) : (Offset.None, Since);
        }

        if (earliest > 0 && !Since.IsNone)
        {
            markedAt = record.Time.Value;
            Expire(earliest, logStart);
        }

        return true;
    }

    Action<IBufferWriter<byte>> IStatePart.Freeze()
    {
        long[] numbers = [From.Value, Since.Value, EndOfGaps.Value, markedAt, latestTime, highestOffset, lastStamp, lastGeneration];
        (bool hasDelays, (long Time, long Offset)[] starts, Action<IBufferWriter<byte>> entries) = (
            HasDelays,
            [.. logStarts],
            Entries.Freeze()
        );
        return to =>
        {
            Array.ForEach(numbers, number => to.WriteInt64(number));
            to.WriteBoolean(hasDelays);
            to.WriteInt32(starts.Length);
            foreach ((long time, long offset) in starts)
            {
                to.WriteInt64(time);
                to.WriteInt64(offset);
            }

            entries(to);
        };
    }

    bool IStatePart.TryRead(short version, ReadOnlySpan<byte> section)
    {
        FieldReader from = new(section);
        (From, Since, EndOfGaps) = (new Offset(from.ReadInt64()), new UnixMillis(from.ReadInt64()), new Offset(from.ReadNumber()));
        (markedAt, latestTime, highestOffset) = (from.ReadNumber(), from.ReadNumber(), from.ReadNumber());
        (lastStamp, lastGeneration, HasDelays) = (from.ReadInt64(), from.ReadNumber(), from.ReadBoolean());
        for (int left = from.ReadCount(2 * sizeof(long), MaxLogStarts); left > 0; left--)
        {
            logStarts.Add((from.ReadNumber(), from.ReadNumber()));
        }

        Entries.Read(ref from);
        return from.IsAtEnd;
    }

    private static SharedBuffer WriteMark(UnixMillis now, bool isOn, long earliest, Offset logStart)
    {
        ArrayBufferWriter<byte> value = new(32);
        value.WriteBoolean(isOn);
        value.WriteInt64(earliest);
        value.WriteInt64(logStart.Value);
        return StateRecord.Write(StateRecordTypes.HistoryMark, now, value.WrittenSpan);
    }

    private void Expire(long earliest, long logStart)
    {
        long floor = Floor.Value;
        if (logStart > (logStarts.Count > 0 ? logStarts[^1].Offset : floor) && highestOffset >= floor && logStarts.Count < MaxLogStarts)
        {
            logStarts.Add((markedAt, logStart));
        }

        for (; logStarts.Count > 0 && logStarts[0].Time <= earliest; logStarts.RemoveAt(0))
        {
            floor = logStarts[0].Offset;
        }

        Invariant.Check(logStarts.Count <= MaxLogStarts, "a snapshot can hold the pending log starts", MaxLogStarts, logStarts.Count);
        PendingKey limit = new(Math.Max(earliest, Entries.Limit.First), floor);
        IEnumerable<PendingKey> keys = Entries.NewestBetween(PendingKey.Lowest, PendingKey.Highest).Select(static entry => entry.Key);
        Entries.AdvanceLimit(limit, keys.Where(key => JobKeys.IsGone(key, limit)));
    }

    private void SealAbove(int bytes)
    {
        if (Entries.UnsealedBytes > bytes)
        {
            Entries.Put(JobKeys.Horizon(latestTime, highestOffset), default);
            Entries.SealIfFull(bytes);
        }
    }
}
