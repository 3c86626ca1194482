using GoQueue.Broker.Cursors;
using GoQueue.Broker.Delivery;
using GoQueue.Broker.Delivery.Actions;
using GoQueue.Broker.Delivery.Backlogs;
using GoQueue.Broker.Delivery.Leasing;
using GoQueue.Broker.Delivery.Visibility;
using GoQueue.Broker.Groups;
using GoQueue.Broker.Jobs;
using GoQueue.Broker.PartitionLoops;
using GoQueue.Core;
using GoQueue.Metadata;
using GoQueue.Metadata.Groups;
using GoQueue.Partitions.Cursors;

namespace GoQueue.Broker.Monitoring;

/// <summary>
/// The one definition of "ready": a poll could get the message now. An instance follows one group in one partition during one leader
/// epoch. Concurrent refreshes are safe, and the last one wins.
/// </summary>
internal sealed class ReadyMessages(PartitionLoop partition, GroupId id, DeliveryTable deliveries, DeliveryServices services)
{
    /// <summary>Bounds the time for which one search occupies the partition loop.</summary>
    private const int RangesPerTurn = 1000;

    private volatile Measured? measured;
    private volatile Arrival? arrival;

    /// <summary>The last time at which nothing was ready. A pause, a limit or an open transaction therefore adds no age.</summary>
    /// <remarks>An earlier leader may have held the backlog back until now if the group has limits or key order.</remarks>
    private long noneReadyAt =
        services.SettingsOf(id).HasGroupLimits() || services.SettingsOf(id).HasKeyLimits() || services.OrderOf(id) == GroupOrder.Key
            ? partition.Memory.Appends.Started.Value
            : 0;

    /// <summary>Returns the result of the last refresh. Without one, the whole backlog is lag.</summary>
    public QueueCounts CountsAt(UnixMillis now, long unsettled) =>
        measured is { } last
            ? last.Counts with
            {
                ReadyAgeMillis = last.Counts.Ready > 0 ? Math.Max(0, now.Value - last.ReadySince) : 0,
            }
            : new(unsettled, 0, 0, deliveries.InFlightOf(partition.Partition, id), 0);

    /// <summary>Records that the backlog is empty.</summary>
    public void Clear(UnixMillis now)
    {
        measured = null;
        noneReadyAt = now.Value;
    }

    /// <summary>Keeps the previous result if the partition is unavailable.</summary>
    public async Task RefreshAsync(MetadataImage image)
    {
        UnixMillis now = UnixMillis.From(services.Time);

        if (
            !image.TryGetGroup(id, out GroupImage? group)
            || await LiveBacklog.FindAsync(partition, id, Offset.Zero, deliveries, image, now) is not { IsOk: true, Value: var live }
        )
        {
            return;
        }

        GroupDelivery? delivery = await FindDeliveryAsync(live.Cursor);
        JobSnapshot jobs = await SnapshotAsync(delivery, live.Cursor);
        OffsetRange[] running = Array.ConvertAll(jobs.Running, static one => one.Range);
        long inFlight = running.Sum(live.Cursor.CountUnsettledOffsets);
        long lag = (await SelectAsync(live, [])).Count;
        QueueCounts counts = new(Math.Max(lag, inFlight), 0, 0, inFlight, 0);
        Measured result = new(counts, 0);
        if (!image.IsDeadLetterQueue(group, image.NameOf(partition.Partition.Topic)))
        {
            counts = counts with
            {
                Retrying = Math.Min(lag, CountFailed(live, live.Expired.Concat(running))),
                Failed = Math.Min(lag, CountFailed(live, live.Expired)),
            };
            result =
                lag > 0 && await MayDeliverAsync(group, delivery, jobs)
                    ? await MeasureAsync(live, counts, [.. running, .. await FindHeldAsync(group, delivery, live, jobs, now)], now)
                    : new(counts, 0);
        }

        measured = result;
        if (result.Counts.Ready == 0)
        {
            noneReadyAt = now.Value;
        }
    }

    private static long CountFailed(LiveBacklog live, IEnumerable<OffsetRange> excluded) =>
        FailuresIn(live.Cursor, BacklogScan.Without(live.Range, excluded))
            .Where(static run => run.Kind == FailureKind.Failed)
            .Sum(static run => run.End - run.First);

    /// <summary>Returns the failed ranges, cut to the given ranges.</summary>
    private static IEnumerable<FailedMessages> FailuresIn(GroupCursor cursor, IEnumerable<OffsetRange> ranges) =>
        from range in ranges
        from run in cursor.FailuresFrom(range.First).TakeWhile(run => run.First < range.End)
        select run with
        {
            First = Offset.Max(run.First, range.First),
            End = Offset.Min(run.End, range.End),
        };

    /// <summary>Only a loaded delivery applies limits and expires durable leases. The leases of a group without members are void.</summary>
    private async ValueTask<GroupDelivery?> FindDeliveryAsync(GroupCursor cursor)
    {
        GroupSettings settings = services.SettingsOf(id);
        if (
            Current() is not { Before.Count: 0 }
            && (!cursor.Leases.IsEmpty || settings.HasGroupLimits() || settings.HasKeyLimits())
            && services.Image.Role.WriteRejection is null
        )
        {
            await deliveries.OpenForJobsAsync(partition, id, null);
        }

        return services.IsVacant(id) ? null : Current();

        GroupDelivery? Current() =>
            deliveries.Find(partition.Partition, id) is { } found && found.Leadership == partition.LeadingEpoch ? found : null;
    }

    private async ValueTask<JobSnapshot> SnapshotAsync(GroupDelivery? delivery, GroupCursor cursor)
    {
        if (delivery is null)
        {
            return new(partition.Partition, cursor, partition.LogStart);
        }

        Result<RunningJobs[]> unrestored =
            delivery.Before.Count > 0
                ? await partition.InspectAsync(state => UnrestoredJobs.Of(state, id, services))
                : Array.Empty<RunningJobs>();
        Func<long, Offset, DeliveryLimit>? keyLimits = services.SettingsOf(id).HasKeyLimits() ? delivery.Limiter.KeyLimits() : null;
        return delivery.Jobs.Snapshot(cursor, hasParked: true, unrestored.IsOk ? unrestored.Value : []) with
        {
            KeyLimits = keyLimits,
            Limit = await deliveries.LimitOfAsync(partition.Partition, id),
        };
    }

    /// <summary>Returns false if something holds back the whole backlog. Due retries pass a scan that has paused.</summary>
    private async ValueTask<bool> MayDeliverAsync(GroupImage group, GroupDelivery? delivery, JobSnapshot jobs) =>
        !group.IsPaused
        && services.Image.Role.WriteRejection is null
        && jobs.Limit is not (DeliveryLimit.Rate or DeliveryLimit.Concurrency)
        && (services.Offsets.Contains(id) || delivery is not { IsDrained: true })
        && (group.Order != GroupOrder.Key || delivery is { MayBegin: true } || await services.MayBeginAsync(partition.Partition, id));

    /// <summary>Returns the messages that wait for a backoff, a key, an earlier run, a dead-letter topic or a FIFO delay.</summary>
    private async ValueTask<List<OffsetRange>> FindHeldAsync(
        GroupImage group,
        GroupDelivery? delivery,
        LiveBacklog live,
        JobSnapshot jobs,
        UnixMillis now
    )
    {
        List<OffsetRange> held =
        [
            .. jobs.Parked,
            .. delivery?.Retention.Ending() ?? [],
            .. delivery?.State.Runs.FindWaiting() ?? [],
            .. live
                .Cursor.Failures.Where(run => run.RetryAt > now || run.Kind == FailureKind.Cancelled)
                .Select(static run => new OffsetRange(run.First, run.End)),
        ];
        bool isOrdered = group.Order == GroupOrder.Key;
        if (
            (jobs.KeyLimits is not null || (isOrdered && held.Count + jobs.Running.Length > 0))
            && !partition.Tiered.IsRemote(live.Range.First)
        )
        {
            KeyIndex keys = partition.Memory.Queries.Get(id, (partition.LeadingEpoch, group.Settings?.Filter), static share => new KeyIndex(
                share
            ));
            held.AddRange(
                await keys.FindBlockedAsync(
                    new JobReader(partition, id, services) { PassesTransactions = false },
                    live.Range,
                    jobs,
                    isOrdered,
                    now
                )
            );
        }

        if (
            new GroupView(partition, id, services).Policy is { BatchesByKey: true, DelayMillis: > 0 and var delay }
            && await partition.Reader.OffsetForTimeAsync(new UnixMillis(now.Value - delay + 1))
                is { IsOk: true, Value: { IsNone: false } young }
        )
        {
            held.Add(live.Range with { First = young });
        }

        return held;
    }

    /// <summary>A retry has been ready since the end of its backoff, and any other message since its append.</summary>
    private async ValueTask<Measured> MeasureAsync(LiveBacklog live, QueueCounts counts, OffsetRange[] held, UnixMillis now)
    {
        FailedMessages[] due = [.. FailuresIn(live.Cursor, BacklogScan.Without(live.Range, live.Expired.Concat(held)))];
        (long ready, Offset first) = await SelectAsync(live, held);
        if (due.Length > 0)
        {
            first = (await SelectAsync(live, [.. held, .. due.Select(static run => new OffsetRange(run.First, run.End))])).First;
        }

        long appended = first.IsNone
            ? now.Value
            : await AppendTimeOfAsync(first, now)
                + (services.OrderOf(id) == GroupOrder.Key ? new GroupView(partition, id, services).Policy.DelayMillis : 0);
        long since = due.Where(static run => !run.RetryAt.IsNone).Select(static run => run.RetryAt.Value).Append(appended).Min();
        return new(counts with { Ready = ready }, Math.Max(since, noneReadyAt));
    }

    /// <summary>Counts the live messages outside some ranges, and finds the first one.</summary>
    private async ValueTask<(long Count, Offset First)> SelectAsync(LiveBacklog live, OffsetRange[] held)
    {
        OffsetRange[] excluded = [.. live.Expired, .. held];
        if (live.Scan is null && excluded.Length == 0)
        {
            return (live.Unsettled, live.Unsettled > 0 ? live.Range.First : Offset.None);
        }

        (long[] matches, Offset first, Offset scanned) = live.Scan is { } scan
            ? await scan.CountAsync(live.Cursor, live.Range, excluded)
            : ([], Offset.None, live.Range.First);
        long count = matches.Sum();
        foreach (
            OffsetRange[] ranges in BacklogScan
                .Without(live.Range with { First = scanned }, excluded.Concat(live.Cursor.Settled))
                .Chunk(RangesPerTurn)
        )
        {
            await partition.InspectAsync(state => Add(GroupBacklog.OfAll(state), ranges));
        }

        return (count, first);

        long Add(GroupBacklog backlog, OffsetRange[] ranges)
        {
            foreach (OffsetRange range in ranges)
            {
                count += backlog.Count(range.First, range.End);
                if (first.IsNone && count > 0)
                {
                    first = backlog.First(range.First, range.End);
                }
            }

            return count;
        }
    }

    /// <summary>A producer can set any timestamp, so the timestamp only refines what the leader remembers.</summary>
    private async ValueTask<long> AppendTimeOfAsync(Offset message, UnixMillis now)
    {
        if (arrival is { } known && known.Message == message)
        {
            return known.Time;
        }

        (_, long earliest, long latest) = partition.Memory.Appends.Find(message) ?? new(message, 0, now.Value);
        UnixMillis stamp =
            latest - earliest > RecentAppends.PrecisionMillis
                ? await partition.TimeOfAsync(message, CancellationToken.None)
                : new(earliest);
        return stamp.IsNone ? latest : (arrival = new(message, Math.Clamp(stamp.Value, earliest, latest))).Time;
    }

    private sealed record Measured(QueueCounts Counts, long ReadySince);

    private sealed record Arrival(Offset Message, long Time);
}
