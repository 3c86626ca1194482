using GoQueue.Broker.Delivery.Actions;
using GoQueue.Broker.Delivery.Limits;
using GoQueue.Broker.Groups;
using GoQueue.Broker.Jobs;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Partitions.Cursors;

namespace GoQueue.Broker.Monitoring;

/// <summary>
/// The keys of the first messages in a group's backlog. The leader knows only the keys that a poll has reached. Each message is read once.
/// Thread-safe.
/// </summary>
internal sealed class KeyIndex(StateShare share)
{
    private const int MaxMessages = 10_000;
    private const int MaxReadBytes = 1 << 20;
    private const int EntryBytes = 16;

    private volatile Scan scanned = new(Offset.Zero, Offset.Zero, []);

    /// <summary>Returns the messages that wait for a per-key limit or for an earlier message of their key.</summary>
    public async ValueTask<List<OffsetRange>> FindBlockedAsync(
        JobReader reader,
        OffsetRange backlog,
        JobSnapshot jobs,
        bool isOrdered,
        UnixMillis now
    )
    {
        HashSet<long> busy = [];
        List<OffsetRange> blocked = [];
        foreach ((Offset message, long key) in await ExtendAsync(reader, backlog, jobs.Cursor))
        {
            if (jobs.RunningAt(message) is not null || jobs.Cursor.FailureOf(message)?.RetryAt > now)
            {
                busy.Add(key);
            }
            else if ((isOrdered && busy.Contains(key)) || jobs.KeyLimits?.Invoke(key, message) is not (null or DeliveryLimit.None))
            {
                blocked.Add(new OffsetRange(message, message.Next));
            }
        }

        return blocked;
    }

    private async ValueTask<List<(Offset Message, long Key)>> ExtendAsync(JobReader reader, OffsetRange backlog, GroupCursor cursor)
    {
        Scan known = scanned is var last && last.First <= backlog.First ? last : new Scan(backlog.First, backlog.First, []);
        List<(Offset Message, long Key)> keys = known.Keys.FindAll(one => one.Message >= backlog.First && !cursor.IsSettled(one.Message));
        Offset next = Offset.Max(known.End, backlog.First);
        if (share.Report((long)keys.Count * EntryBytes) && keys.Count < MaxMessages && next < backlog.End)
        {
            Result<Offset> rest = await reader.ScanAsync(next, cursor.SkipSettled, MaxReadBytes, Add);
            if (rest.IsOk)
            {
                next = Offset.Max(next, rest.Value.IsNone ? backlog.End : rest.Value);
            }
        }

        scanned = new Scan(backlog.First, next, keys);
        return keys;

        bool Add(in Record record, in RecordBatchHeader batch)
        {
            if (!record.KeyIsNull)
            {
                keys.Add((record.Offset, KeyId.Of(record.Key)));
            }

            next = record.Offset.Next;
            return keys.Count < MaxMessages;
        }
    }

    private sealed record Scan(Offset First, Offset End, List<(Offset Message, long Key)> Keys);
}
