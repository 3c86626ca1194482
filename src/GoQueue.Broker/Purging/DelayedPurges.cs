using GoQueue.Broker.Delayed;
using GoQueue.Broker.Operations;
using GoQueue.Broker.PartitionLoops;
using GoQueue.Core;
using GoQueue.Partitions.Cursors;
using GoQueue.Partitions.Schedule;
using GoQueue.Replication;

namespace GoQueue.Broker.Purging;

/// <summary>
/// Purges pending delayed messages. A topic purge cancels them. A group purge leaves them for the other groups, and stores a
/// <see cref="DelayedPurge"/> in the group's cursor. Recurring schedules are not affected.
/// </summary>
internal sealed class DelayedPurges(ScheduleTable schedules, BrokerEnvironment environment, ReplicaOptions options)
{
    private const int PageMessages = 5000;
    private const int PageBytes = 4 << 20;

    /// <summary>A message that is rescheduled to an earlier time can escape one pass.</summary>
    private const int MaxPasses = 5;

    /// <summary>Returns the number of purged messages.</summary>
    public async ValueTask<Result<long>> PurgeAsync(PartitionLoop partition, LeaderEpoch leadership, PurgeOperation purge)
    {
        if (purge.IsDryRun || options.Has(DeliberateBugs.PurgeKeepsDelayed))
        {
            return await ScanAsync(partition, purge, null);
        }

        if (purge.Group != default)
        {
            Result<long> counted = await ScanAsync(partition, purge, null);
            return
                counted.IsOk
                && partition.ScheduledCount > 0
                && await HideAsync(partition, leadership, purge) is { Code: not ErrorCode.None } error
                ? error
                : counted;
        }

        long total = 0;
        for (int pass = 0; pass < MaxPasses; pass++)
        {
            Result<long> cancelled = await ScanAsync(partition, purge, leadership);
            if (cancelled is not { IsOk: true, Value: > 0 })
            {
                return cancelled.IsOk ? total : cancelled;
            }

            total += cancelled.Value;
        }

        return new Error(ErrorCode.PreconditionFailed, "delayed messages are being rescheduled concurrently; retry");
    }

    private async ValueTask<Error> HideAsync(PartitionLoop partition, LeaderEpoch leadership, PurgeOperation purge)
    {
        Result<DelayedPurge> hidden = await partition.InspectAsync(state => new DelayedPurge(
            purge.Before,
            [.. state.Schedule.Recurring.Keys]
        ));
        if (!hidden.IsOk)
        {
            return hidden.Error;
        }

        UnixMillis now = UnixMillis.From(environment.Time);
        PublishReceipt opened = await partition.AppendStateAsync(CursorRecords.Opened(purge.Group, partition.LogStart, 0, now), leadership);
        return opened.IsOk
            ? (await partition.AppendStateAsync(CursorRecords.DelayedPurged(purge.Group, hidden.Value, now), leadership)).Error
            : opened.Error;
    }

    /// <summary>Counts the affected messages page by page.</summary>
    /// <param name="cancelIn">If set, the messages are also cancelled in this leader epoch.</param>
    private async ValueTask<Result<long>> ScanAsync(PartitionLoop partition, PurgeOperation purge, LeaderEpoch? cancelIn)
    {
        DelayedPurge? earlier = partition.PurgingCursors.GetValueOrDefault(purge.Group)?.Purge;
        long count = 0;
        for (PendingKey after = ScheduleKeys.BeforeFirst; ; )
        {
            using IDisposable? exclusive = cancelIn is null ? null : await schedules.BlockChangesAsync();
            Result<ScheduleView> page = await ScheduleView.ReadAsync(
                partition,
                environment.Readers,
                after,
                ScheduleView.Never,
                PageMessages,
                PageBytes
            );
            if (!page.TryGet(out ScheduleView? view, out Error error))
            {
                return error;
            }

            ScheduledMessage[] purged =
            [
                .. view.Messages.Where(message =>
                    message.Id < purge.Before && !view.Recurring.ContainsKey(message.Id.Value) && earlier?.Covers(message.Id) is not true
                ),
            ];
            if (
                purged.Length > 0
                && cancelIn is { } epoch
                && await partition.AppendStateAsync(ScheduleRecords.Scheduled([], UnixMillis.From(environment.Time), purged), epoch)
                    is { IsOk: false } failed
            )
            {
                return failed.Error;
            }

            count += purged.Length;
            if (view.Messages is not [.., var last] || view.Next == ScheduleView.Never)
            {
                return count;
            }

            after = ScheduleKeys.ByTime(last.DueAt, last.Id);
        }
    }
}
