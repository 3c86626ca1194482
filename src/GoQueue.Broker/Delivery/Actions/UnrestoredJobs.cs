using GoQueue.Broker.Delivery.Leasing;
using GoQueue.Broker.Groups;
using GoQueue.Core;
using GoQueue.Partitions;
using GoQueue.Partitions.Cursors;

namespace GoQueue.Broker.Delivery.Actions;

/// <summary>
/// Finds the running jobs of a delivery that waits for the transactions of an earlier leader. Such a delivery has no leases in memory, so
/// the partition state supplies them, and actions on the other jobs need not wait.
/// </summary>
internal static class UnrestoredJobs
{
    /// <summary>Returns the messages that open transactions settle, and those with durable leases. Runs on the partition loop.</summary>
    public static RunningJobs[] Of(PartitionState stored, GroupId group, DeliveryServices services)
    {
        if (!stored.Cursors.TryGet(group, out GroupCursor? cursor))
        {
            return [];
        }

        UnixMillis now = UnixMillis.From(services.Time);
        Dictionary<Offset, RunningJobs> jobs = [];
        foreach (DurableLease lease in services.LeasesOf(cursor))
        {
            long left = Math.Clamp(lease.ExpiresAt.Value - now.Value, 0, lease.DurationMillis);
            JobRun run = new(RunningJobs.NameOf(lease.Consumer), -1, left, null, IsCancelling: false);
            jobs[lease.Message] = new RunningJobs(new OffsetRange(lease.Message, lease.Message.Next), lease.Attempt, run);
        }

        foreach (
            OffsetRange range in stored
                .Transactions.Of(group)
                .SelectMany(static open => open.Records)
                .SelectMany(record => CursorRecords.RangesOf(record, group))
        )
        {
            for (Offset message = range.First; message < range.End; message = message.Next)
            {
                jobs[message] = RunningJobs.InTransaction(new OffsetRange(message, message.Next));
            }
        }

        return [.. jobs.Values.Where(job => !cursor.IsSettled(job.Range.First))];
    }
}
