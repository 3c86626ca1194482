using GoQueue.Broker.Delayed;
using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Metadata.Topics;

namespace GoQueue.Server.Protocols.Routing;

/// <summary>
/// Schedules delayed messages in their keys' current partition, unless a partition that owned the keys before a split has already stored
/// them (<see cref="PreSplitPartitions"/>).
/// </summary>
internal static class DelayedPartitioner
{
    /// <param name="partition">The partition that currently owns the keys of all messages.</param>
    /// <param name="refusedBy">The last partition tried. It and its ancestors are skipped.</param>
    public static async ValueTask<PublishReceipt> ScheduleAsync(
        IDelayedRequests delayed,
        TopicImage topic,
        PartitionIndex partition,
        IReadOnlyList<DelayedMessage> messages,
        UnixMillis now,
        PartitionIndex? refusedBy = null
    )
    {
        (PartitionIndex first, int known) = messages.Any(static message => !message.Id.IsNone)
            ? PreSplitPartitions.FirstOf(
                topic,
                partition,
                TimeSpan.FromMilliseconds(topic.Settings.DeduplicationWindowMillis),
                now,
                refusedBy
            )
            : (partition, 0);
        if (first == partition)
        {
            return await delayed.ScheduleAsync(new TopicPartition(topic.Id, partition), messages);
        }

        PublishReceipt asked = await delayed.ScheduleAsync(new TopicPartition(topic.Id, first), messages, known);
        if (asked.Error.Code != ErrorCode.PreconditionFailed)
        {
            return At(first, asked, messages.Count);
        }

        int[] there = [.. (asked.Duplicates ?? []).Select(static repeat => repeat.Index)];
        int[] others = [.. Enumerable.Range(0, messages.Count).Except(there)];
        PublishReceipt rest = await ScheduleAsync(delayed, topic, partition, [.. others.Select(i => messages[i])], now, first);
        if (there.Length == 0 || !rest.IsOk)
        {
            return rest;
        }

        // Sent on their own, the duplicates return their original results.
        PublishReceipt repeated = At(
            first,
            await delayed.ScheduleAsync(new TopicPartition(topic.Id, first), [.. there.Select(i => messages[i])], known),
            there.Length
        );
        if (!repeated.IsOk)
        {
            return repeated;
        }

        StoredMessage[] stored = new StoredMessage[messages.Count];
        for (int i = 0; i < there.Length; i++)
        {
            stored[there[i]] = repeated.Find(i);
        }

        for (int i = 0; i < others.Length; i++)
        {
            stored[others[i]] = rest.Find(i);
        }

        return rest with
        {
            Duplicates = null,
            Moved = stored,
            Replicas = Math.Min(rest.Replicas, repeated.Replicas),
            Flushed = rest.Flushed && repeated.Flushed,
        };
    }

    private static PublishReceipt At(PartitionIndex partition, in PublishReceipt receipt, int messages)
    {
        PublishReceipt known = receipt;
        return receipt.IsOk
            ? receipt with
            {
                Duplicates = null,
                Moved = [.. Enumerable.Range(0, messages).Select(i => known.Find(i) with { MovedTo = known.Find(i).MovedTo ?? partition })],
            }
            : receipt;
    }
}
