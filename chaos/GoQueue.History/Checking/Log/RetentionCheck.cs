using GoQueue.History.Checking.Facts;
using GoQueue.History.Events;
using GoQueue.History.Format;

namespace GoQueue.History.Checking.Log;

/// <summary>
/// L13: retention removes nothing early, compaction keeps each key's newest message, and a deleted key never reappears.
/// <see cref="LogFacts"/> detects renumbered offsets.
/// </summary>
internal sealed class RetentionCheck(CheckContext context) : Check(context)
{
    public override void Finish()
    {
        Dictionary<(int Partition, int Key), long> newest = [];
        foreach (ref readonly MessageFacts message in Context.Messages.All)
        {
            if (
                message.Outcome == SendOutcome.Ok
                && message.AckOffset >= 0
                && message.Acks == SendAcks.All
                && message.Kind == SendKind.Plain
            )
            {
                CheckRemoved(message);
            }

            if (message.Key >= 0 && message.Partition >= 0 && Context.IsCompacted(message.Partition) && Offset(message) >= 0)
            {
                (int, int) key = (message.Partition, message.Key);
                newest[key] = Math.Max(newest.GetValueOrDefault(key, -1), Offset(message));
            }
        }

        CheckCompacted(newest, Uncertain());
    }

    /// <summary>
    /// Returns the keys whose newest record is unknown. A tombstone with an unknown outcome may have been stored and compacted unseen, and
    /// a non-idempotent send may have been duplicated after later sends.
    /// </summary>
    private HashSet<(int Partition, int Key)> Uncertain()
    {
        HashSet<(int Partition, int Key)> keys = [];
        foreach (ref readonly MessageFacts message in Context.Messages.All)
        {
            bool isUnseenDeletion = message.Has(MessageMarks.Tombstone) && message.Outcome != SendOutcome.Fail && Offset(message) < 0;
            bool mayStandTwice = !message.Has(MessageMarks.Idempotent) && message.Has(MessageMarks.Tombstone | MessageMarks.Twice);
            if (isUnseenDeletion || mayStandTwice)
            {
                keys.Add((message.Partition, message.Key));
            }
        }

        return keys;
    }

    /// <summary>
    /// Returns the offset at which a message was certainly stored, or -1. A leader-only acknowledgement does not count, because it may be
    /// lost.
    /// </summary>
    private static long Offset(in MessageFacts message) =>
        message.SeenOffset >= 0 ? message.SeenOffset
        : message.Outcome == SendOutcome.Ok && message.Acks == SendAcks.All ? message.AckOffset
        : -1;

    private void CheckRemoved(in MessageFacts message)
    {
        PartitionFacts partition = Context.Partitions[message.Partition];
        TopicConfiguration? topic = Context.TopicOf(message.Partition);
        if (
            !partition.WasReadFinally
            || message.AckOffset >= partition.FinalStart
            || topic?.Cleanup is TopicCleanup.Compact or TopicCleanup.Release
        )
        {
            return;
        }

        if (
            topic?.RetentionMillis is not { } retention
            || Context.Now - message.SentTime < CheckContext.Nanos(retention - Context.Configuration.ClockBoundMillis)
        )
        {
            Report(
                "L13",
                $"{message.Id} at {message.AckOffset} was removed before its retention expired: the final read starts at {partition.FinalStart}",
                [message.SentEvent, partition.FinalEvent],
                message.Partition,
                message.AckOffset
            );
        }
    }

    private void CheckCompacted(Dictionary<(int Partition, int Key), long> newest, HashSet<(int Partition, int Key)> uncertain)
    {
        foreach (ref readonly MessageFacts message in Context.Messages.All)
        {
            if (
                message.Key < 0
                || message.Partition < 0
                || uncertain.Contains((message.Partition, message.Key))
                || !newest.TryGetValue((message.Partition, message.Key), out long last)
                || !Context.Partitions[message.Partition].WasReadFinally
            )
            {
                continue;
            }

            PartitionFacts partition = Context.Partitions[message.Partition];
            bool isNewest = Offset(message) == last;
            if (isNewest && !message.Has(MessageMarks.Final) && !message.Has(MessageMarks.Tombstone))
            {
                Report(
                    "L13",
                    $"{message.Id} at {last} is the latest message of key {Context.Keys[message.Key]} but is missing",
                    [message.SentEvent, partition.FinalEvent],
                    message.Partition,
                    last
                );
            }
            else if (!isNewest && message.Has(MessageMarks.Final) && IsDeletedAfter(message.Partition, last))
            {
                Report(
                    "L13",
                    $"key {Context.Keys[message.Key]} was deleted at {last} but reappeared with {message.Id}",
                    [message.SentEvent, partition.FinalEvent],
                    message.Partition,
                    message.SeenOffset
                );
            }
        }
    }

    /// <summary>The newest record of a key is its deletion, and that was compacted away: nothing older may be left.</summary>
    private bool IsDeletedAfter(int partition, long last)
    {
        int slot = Context.Partitions[partition].MessageAt.Get(last);
        return slot > 0
            && Context.Messages[slot - 1] is var newest
            && newest.Has(MessageMarks.Tombstone)
            && !newest.Has(MessageMarks.Final);
    }
}
