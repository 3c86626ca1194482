using System.Buffers;
using GoQueue.Core;
using GoQueue.Core.Fields;
using GoQueue.Core.Records;
using GoQueue.Partitions.Parts;

namespace GoQueue.Partitions.MessageIds;

/// <content>What a leader asks and decides.</content>
public sealed partial class MessageIdPart
{
    /// <summary>A bucket is this part of the window: an id is remembered for the window at least, and for so much longer at most.</summary>
    private const int BucketsPerWindow = 16;

    /// <summary>More are there only when a clock jumps to and fro; then the oldest go.</summary>
    private const int MaxBuckets = 4 * BucketsPerWindow;

    /// <summary>A state record has to be in the log before a batch with ids is judged: the window has begun or changed, or a new bucket is due.</summary>
    public bool IsMarkDue(UnixMillis now, long windowMillis) =>
        WindowMillis != windowMillis || buckets.Count == 0 || now >= buckets[^1].Until || now.Value < buckets[^1].Until.Value - (2 * WidthOf(windowMillis));

    /// <summary>That record, to be appended in a group of its own. The caller owns the reference.</summary>
    public SharedBuffer WriteMark(UnixMillis now, long windowMillis) => WriteMark(now, Math.Max(FirstLive(now), number + 2 - MaxBuckets), windowMillis);

    /// <summary>The state record by which all ids are forgotten, when the window of every one is over or the topic has none any more; null when there is nothing to forget. The caller owns the reference.</summary>
    public SharedBuffer? MarkAtRest(UnixMillis now, long windowMillis) =>
        WindowMillis > 0 && (windowMillis == 0 || FirstLive(now) > number) ? WriteMark(now, 0, 0) : null;

    /// <summary>The first bucket whose ids still count; one more than the last when none does.</summary>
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

    /// <summary><see cref="Find"/> is asked for each of them soon.</summary>
    public void Prefetch(ReadOnlySpan<IdHash> ids)
    {
        newest.Prefetch(ids);
        for (int seal = 0; seal < Unwritten.Count; seal++)
        {
            ((SealedIds)Unwritten[seal].Entries).Prefetch(ids);
        }
    }

    /// <summary>The first message of an id, when that is in memory; null when it is not.</summary>
    /// <param name="firstLive">Of <see cref="FirstLive"/>.</param>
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

    /// <summary>Its keys in the files, the newest first; at least one.</summary>
    /// <param name="firstLive">Of <see cref="FirstLive"/>.</param>
    public PendingKey[] KeysOf(IdHash id, int firstLive) =>
        [.. Enumerable.Range(0, Math.Max(1, number - firstLive + 1)).Select(back => IdKeys.Of(number - back, id))];

    /// <summary>The message of that offset, which is about to be appended, is the first one of its id.</summary>
    public void Add(IdHash id, Offset offset) => newest.Add(IdKeys.Of(number, id), offset, UnixMillis.None);

    /// <summary>The last ones that were added are not appended after all.</summary>
    public void TakeBack(int count) => newest.CutTo(newest.Count - count);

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
