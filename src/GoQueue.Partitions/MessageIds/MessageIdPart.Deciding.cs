using System.Buffers;
using GoQueue.Core;
using GoQueue.Core.Fields;
using GoQueue.Core.Records;
using GoQueue.Partitions.Parts;

namespace GoQueue.Partitions.MessageIds;

/// <content>Lookups and decisions on the leader.</content>
public sealed partial class MessageIdPart
{
    /// <summary>An id is kept for at least the window and at most one bucket longer.</summary>
    private const int BucketsPerWindow = 16;

    /// <summary>Exceeded only if a clock jumps back and forth. The oldest buckets are then dropped.</summary>
    private const int MaxBuckets = 4 * BucketsPerWindow;

    /// <summary>
    /// Returns whether a mark must be appended before deduplicating a batch, because the window is new or changed, or a new bucket is due.
    /// </summary>
    public bool IsMarkDue(UnixMillis now, long windowMillis) =>
        WindowMillis != windowMillis
        || buckets.Count == 0
        || now >= buckets[^1].Until
        || now.Value < buckets[^1].Until.Value - (2 * WidthOf(windowMillis));

    /// <summary>Builds a mark, which must be appended in its own group commit. The caller owns the buffer.</summary>
    public SharedBuffer WriteMark(UnixMillis now, long windowMillis) =>
        WriteMark(now, Math.Max(FirstLive(now), number + 2 - MaxBuckets), windowMillis);

    /// <summary>
    /// Builds the mark that drops all ids once they have all expired or deduplication is disabled. Returns null if none is needed. The
    /// caller owns the buffer.
    /// </summary>
    public SharedBuffer? ExpiryMarkDue(UnixMillis now, long windowMillis) =>
        WindowMillis > 0 && (windowMillis == 0 || FirstLive(now) > number) ? WriteMark(now, 0, 0) : null;

    /// <summary>Returns the first unexpired bucket, or the last bucket plus one if all have expired.</summary>
    public int FirstLive(UnixMillis now)
    {
        foreach (IdBucket bucket in buckets)
        {
            if (now.Value < bucket.Until.Value + WindowMillis)
            {
                return bucket.Number;
            }
        }

        return number + 1;
    }

    /// <summary>Prefetches index slots for upcoming <see cref="Find"/> calls.</summary>
    public void Prefetch(ReadOnlySpan<IdHash> ids)
    {
        newest.Prefetch(ids);
        for (int seal = 0; seal < Unwritten.Count; seal++)
        {
            ((SealedIds)Unwritten[seal].Entries).Prefetch(ids);
        }
    }

    /// <summary>Returns the id's original message if it is in memory, otherwise null.</summary>
    /// <param name="firstLive">The result of <see cref="FirstLive"/>.</param>
    public KnownMessage? Find(IdHash id, int firstLive)
    {
        if (newest.Find(id) is { } entry)
        {
            return IdKeys.BucketOf(entry.Key) >= firstLive ? new KnownMessage(entry.Offset, entry.Timestamp) : null;
        }

        for (int seal = Unwritten.Count - 1; seal >= 0; seal--)
        {
            if (((SealedIds)Unwritten[seal].Entries).Find(id) is { } older)
            {
                return IdKeys.BucketOf(older.Key) >= firstLive ? new KnownMessage(older.Offset, older.Timestamp) : null;
            }
        }

        return null;
    }

    /// <summary>Returns the id's candidate keys in the pending files, newest bucket first. Never empty.</summary>
    /// <param name="firstLive">The result of <see cref="FirstLive"/>.</param>
    public PendingKey[] KeysOf(IdHash id, int firstLive) =>
        [.. Enumerable.Range(0, Math.Max(1, number - firstLive + 1)).Select(back => IdKeys.Of(number - back, id))];

    /// <summary>Records a new id for the message about to be appended at the offset.</summary>
    public void Add(IdHash id, Offset offset) => newest.Add(IdKeys.Of(number, id), offset, UnixMillis.None);

    private SharedBuffer WriteMark(UnixMillis now, int firstKept, long windowMillis)
    {
        ArrayBufferWriter<byte> value = new(sizeof(int) + sizeof(int) + sizeof(long));
        value.WriteInt32(number + 1);
        value.WriteInt32(Math.Max(firstKept, 0));
        value.WriteInt64(windowMillis);
        return StateRecord.Write(StateRecordTypes.IdMark, now, value.WrittenSpan);
    }

    private static long WidthOf(long windowMillis) => Math.Max(1, windowMillis / BucketsPerWindow);
}
