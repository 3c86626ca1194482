using System.Text;
using GoQueue.Broker;
using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Metadata.Groups;
using GoQueue.Sqs.Messages;
using GoQueue.Sqs.Sns.Publishing;

namespace GoQueue.Sqs.Sns.Relaying;

/// <summary>Searches the log of a queue for copies that are older than its deduplication window. Only a long outage needs that.</summary>
internal static class StoredCopies
{
    private const int ReadBytes = 1 << 20;

    /// <summary>Marks the copies that their queues have stored. Returns false if a queue cannot be read now.</summary>
    public static async Task<bool> TryMarkAsync(BrokerApi broker, List<Copy> copies, CancellationToken cancellationToken)
    {
        foreach (IGrouping<TopicPartition, Copy> some in copies.GroupBy(static copy => copy.Message!.Location))
        {
            if (broker.Routes.HasOutage(some.Key) || !await TryMarkAsync(broker.Routes, some.Key, [.. some], cancellationToken))
            {
                return false;
            }
        }

        return true;
    }

    private static async Task<bool> TryMarkAsync(
        IPartitionRequests routes,
        TopicPartition partition,
        List<Copy> copies,
        CancellationToken cancellationToken
    )
    {
        // The clock of the queue's leader can differ from that of the publish.
        UnixMillis since = new(Math.Max(0, copies.Min(static copy => copy.Notification.Time.Value) - QueueTopics.DeduplicationMillis));
        if (
            !(await routes.OffsetsAsync(partition, cancellationToken)).TryGet(out PartitionOffsets range, out _)
            || !(await routes.OffsetForTimeAsync(partition, since, cancellationToken)).TryGet(out Offset next, out _)
        )
        {
            return false;
        }

        ILookup<string, Copy> byId = copies.ToLookup(static copy => copy.Message!.CopyId!, StringComparer.Ordinal);
        while (!next.IsNone && next < range.HighWatermark && copies.Exists(static copy => copy.IsPending))
        {
            FetchRequest request = new(partition, next, ReadBytes, TimeSpan.Zero) { MayReadUncommitted = true };
            using FetchResult read = await routes.FetchAsync(request, cancellationToken);
            if (!read.IsOk || read.NextOffset <= next)
            {
                return false;
            }

            StoredRecords.Visit(read.Slices, Mark);
            next = read.NextOffset;
        }

        return true;

        // A message id starts with the number of purges.
        void Mark(in Record record)
        {
            if (RecordId.TryGet(record, out ReadOnlySpan<byte> id))
            {
                byId[Encoding.UTF8.GetString(id[(id.IndexOf((byte)' ') + 1)..])].ToList().ForEach(static copy => copy.MarkStored());
            }
        }
    }
}
