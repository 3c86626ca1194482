using System.Collections.Concurrent;
using GoQueue.Broker.Controller;
using GoQueue.Broker.Delivery.Activity;
using GoQueue.Broker.Delivery.Backlogs;
using GoQueue.Broker.Delivery.Lanes;
using GoQueue.Broker.Delivery.Limits;
using GoQueue.Broker.Delivery.Operations;
using GoQueue.Broker.Delivery.Visibility;
using GoQueue.Broker.Groups;
using GoQueue.Broker.Operations;
using GoQueue.Broker.PartitionLoops;
using GoQueue.Broker.Positions.Operations;
using GoQueue.Broker.Quotas;
using GoQueue.Broker.Replication;
using GoQueue.Broker.Transactions;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Core.Scheduling;
using GoQueue.Metadata.Groups;
using GoQueue.Partitions.Cursors;
using GoQueue.Replication;

namespace GoQueue.Broker.Delivery.Leasing;

/// <summary>
/// Handles group operations and holds the active deliveries for the partitions that this node leads. A delivery lasts one leader epoch; the
/// first request in a new epoch rebuilds it from the partition state.
/// </summary>
internal sealed class DeliveryTable(DeliveryServices services, CursorLimit cursors) : ITransactionalDeliveries
{
    /// <summary>How often a poll rechecks whether the group has finished the parents of an added partition.</summary>
    private static readonly TimeSpan RecheckInterval = TimeSpan.FromMilliseconds(250);

    private readonly ConcurrentDictionary<(TopicPartition Partition, GroupId Group), GroupDelivery> deliveries = new();

    /// <summary>The number of deliveries in memory.</summary>
    public int Count => deliveries.Count;

    /// <summary>Messages that are leased from partitions led here.</summary>
    public long InFlight => deliveries.Values.Sum(delivery => (long)delivery.InFlight);

    /// <summary>Returns the number of leased messages with the given priority.</summary>
    public long InFlightIn(PriorityLane lane) => deliveries.Values.Sum(delivery => (long)delivery.InFlightIn(lane));

    /// <summary>Messages that wait for an earlier one of their key, in groups that keep the order of keys.</summary>
    public long Held => deliveries.Values.Sum(delivery => (long)delivery.Held);

    /// <summary>Whether expired leases are still being processed.</summary>
    public bool IsExpiring => deliveries.Values.Any(static delivery => delivery.Settler.IsExpiring);

    /// <summary>Messages that wait for a per-key limit.</summary>
    public long Parked => deliveries.Values.Sum(static delivery => delivery.Keys?.Parked ?? 0);

    public BacklogScans Scans { get; } = new(services);

    public AwaitedBacklogs Awaited { get; } = new();

    public ActivityRegistry Activity => services.Activity;

    public int InFlightOf(TopicPartition partition, GroupId group) => deliveries.GetValueOrDefault((partition, group))?.InFlight ?? 0;

    /// <summary>Returns the last message that the group's dead-letter topic has rejected, or None.</summary>
    public Offset RejectedDeadLetterOf(TopicPartition partition, GroupId group) =>
        deliveries.GetValueOrDefault((partition, group))?.Ender.Rejection.Message ?? Offset.None;

    public bool IsLoaded(TopicPartition partition, GroupId group) => deliveries.ContainsKey((partition, group));

    /// <summary>Returns the limit that holds back some of the group's messages in the partition.</summary>
    public ValueTask<DeliveryLimit> LimitOfAsync(TopicPartition partition, GroupId group) =>
        services.SettingsOf(group) is var settings
        && (settings.HasGroupLimits() || settings.HasKeyLimits())
        && deliveries.TryGetValue((partition, group), out GroupDelivery? delivery)
            ? delivery.CurrentLimitAsync()
            : new(DeliveryLimit.None);

    /// <summary>
    /// Returns what a poll could find in a partition, and subscribes the node to hints. Loads nothing, so it never waits.
    /// </summary>
    public Readiness Report(ILeaderPartition partition, GroupId group, NodeId node) =>
        deliveries.TryGetValue((partition.Partition, group), out GroupDelivery? delivery)
        && delivery.Leadership == partition.LeadingEpoch
        && delivery.Before.Count == 0
        && delivery.Usage.TryUse()
            ? delivery.Report(node)
            : ReadinessWatch.Guess(partition, services);

    public ConsumerReport[] ReportConsumers() => services.Activity.Report(services.Consumers.Counts());

    public void AddOperations(OperationTable operations)
    {
        operations.Add(OperationKind.LeaseMessages, call =>
            LeaseRequest.Read(call.Body) is { } request ? LeaseAsync(call.Partition, request) : call.RejectAsync()
        );
        operations.Add(OperationKind.SettleMessages, call =>
            SettleOperation.Read(call.Partition.Partition, call.Body) is { } operation
                ? SettleAsync(call.Partition, operation, call.Transaction)
                : call.RejectAsync()
        );
        operations.Add(OperationKind.CommitPosition, call =>
            PositionOperation.Read(call.Body) is { } positionOperation
                ? CommitAsync(call.Partition, positionOperation, call.Transaction)
                : call.RejectAsync()
        );
        operations.Add(OperationKind.DescribePosition, call =>
            GroupQuery.Read(call.Body) is { } group ? DescribeAsync(call.Partition, group, call.Cancellation) : call.RejectAsync()
        );
        operations.Add(OperationKind.AwaitMessages, call =>
            LeaseRequest.Read(call.Body) is { } request
                ? AwaitAsync(call.Partition, request, call.Operation.MaxWait, call.Cancellation)
                : call.RejectAsync()
        );
        operations.Add(OperationKind.ReturnLeases, call =>
            GroupQuery.Read(call.Body) is { } group ? ReturnAsync(call.Partition, group) : call.RejectAsync()
        );
        operations.Add(OperationKind.CountUnsettled, call =>
            UnsettledQuery.Read(call.Body) is { } query ? CountUnsettledAsync(call.Partition, query, call.Cancellation) : call.RejectAsync()
        );
        operations.Add(OperationKind.DescribeMessages, call =>
            GroupMessagesQuery.Read(call.Body) is { } groupMessagesQuery
                ? GroupInspection.DescribeAsync(
                    call.Partition,
                    groupMessagesQuery,
                    deliveries.GetValueOrDefault((call.Partition.Partition, groupMessagesQuery.Group)),
                    services
                )
                : call.RejectAsync()
        );
        operations.Add(OperationKind.ForgetGroup, call =>
            GroupQuery.Read(call.Body) is { } group ? ForgetAsync(call.Partition, group) : call.RejectAsync()
        );
        operations.Add(OperationKind.ReleaseDeliveries, call =>
            ReleaseOperation.Read(call.Body) is { } release ? ReleaseAsync(call.Partition, release) : call.RejectAsync()
        );
        operations.Add(OperationKind.CopySettlements, call =>
            CopySettlementsOperation.Read(call.Body) is { } copy ? CopySettlementsAsync(call.Partition, copy) : call.RejectAsync()
        );
        services.Notices.OnConfirmation = (group, partition, delivery) =>
            deliveries.GetValueOrDefault((partition, group))?.Confirm(delivery);
        AddCounts(operations);
    }

    private void AddCounts(OperationTable operations)
    {
        operations.Add(OperationKind.CountPermits, call =>
            PermitUsageQuery.Read(call.Body) is { } query ? CountPermitsAsync(call.Partition, query) : call.RejectAsync()
        );
        operations.Add(OperationKind.FindUnsettledKeys, call =>
            UnsettledKeysQuery.Read(call.Body) is { } query ? FindUnsettledKeysAsync(call.Partition, query) : call.RejectAsync()
        );
        operations.Add(OperationKind.CountLeased, call =>
            LeasedQuery.Read(call.Body) is { } leasedQuery
                ? new(LeasedQuery.Reply(services.Consumers.CountOf(leasedQuery.Group, leasedQuery.Consumer)))
                : call.RejectAsync()
        );
        operations.Add(OperationKind.CountSuspects, call =>
            LeasedQuery.Read(call.Body) is { } query
                ? new(LeasedQuery.Reply(services.Poison.Held.CountOf(query.Group, query.Consumer)))
                : call.RejectAsync()
        );
        operations.Add(OperationKind.CountRecentLeases, call =>
            LeasedQuery.Read(call.Body) is { } query
                ? new(LeasedQuery.Reply(services.CountRecentLeases(query.Group, query.Consumer)))
                : call.RejectAsync()
        );
        operations.Add(OperationKind.CountRetries, call =>
            LeasedQuery.Read(call.Body) is { } query
                ? new(LeasedQuery.Reply(services.Poison.HasRetry(query.Group, query.Consumer, services.Time.GetElapsedTime(0)) ? 1 : 0))
                : call.RejectAsync()
        );
        operations.Add(OperationKind.DescribeLanes, call =>
            LaneTable.DescribeAsync(call.Partition, services.Offsets, Scans, group =>
                deliveries.GetValueOrDefault((call.Partition.Partition, group))
            )
        );
    }

    private ValueTask<OperationReply> CountUnsettledAsync(
        PartitionLoop partition,
        UnsettledQuery query,
        CancellationToken cancellationToken
    )
    {
        Awaited.Add(partition.Partition, query.Group, query.Before);
        return CursorQueries.CountAsync(partition, query, cancellationToken);
    }

    private ValueTask<OperationReply> FindUnsettledKeysAsync(PartitionLoop partition, UnsettledKeysQuery query)
    {
        Awaited.Add(partition.Partition, query.Group, query.UpTo);
        return query.RunAsync(new GroupView(partition, query.Group, services), services);
    }

    public Task DecideAsync(TopicPartition partition, GroupId group) =>
        deliveries.TryGetValue((partition, group), out GroupDelivery? delivery) ? delivery.Ender.DecideAsync() : Task.CompletedTask;

    /// <summary>Drops deliveries that are idle or from past leader epochs, and ticks the others.</summary>
    public void Sweep(Func<TopicPartition, LeaderEpoch> leadershipOf)
    {
        bool evicts = Count > DeliveryUsage.MaxRetained;

        // sorted for deterministic simulation
        foreach (
            ((TopicPartition partition, GroupId group) key, GroupDelivery delivery) in deliveries
                .ToArray()
                .OrderBy(static delivery => delivery.Key)
        )
        {
            if (leadershipOf(key.partition) != delivery.Leadership || (evicts && delivery.Usage.TryEvict(HasLeases(key.group, delivery))))
            {
                Drop(key, delivery);
            }
            else
            {
                delivery.Tick();
            }
        }
    }

    /// <summary>The leases of an exclusive group never expire, but they are void once the group has no members.</summary>
    private bool HasLeases(GroupId group, GroupDelivery delivery) =>
        (delivery.InFlight > 0 || delivery.Keys is { KeyCount: > 0 } || (delivery.Usage.IsDue && delivery.Unsettled().Any()))
        && !services.IsVacant(group);

    /// <summary>Drops the delivery unless it belongs to a newer epoch, which has already loaded the caller's change from the log.</summary>
    private void DropUpTo((TopicPartition Partition, GroupId Group) key, LeaderEpoch epoch)
    {
        while (deliveries.TryGetValue(key, out GroupDelivery? delivery) && delivery.Leadership <= epoch)
        {
            Drop(key, delivery);
        }
    }

    private void Drop((TopicPartition Partition, GroupId Group) key, GroupDelivery delivery)
    {
        if (deliveries.TryRemove(new KeyValuePair<(TopicPartition, GroupId), GroupDelivery>(key, delivery)))
        {
            delivery.Abandon();
        }
    }

    internal async ValueTask<OperationReply> LeaseAsync(ILeaderPartition partition, LeaseRequest request)
    {
        if (await services.LearnAsync(request.Group) is { } stale)
        {
            return OperationReply.Refused(stale);
        }

        if (
            !(await OpenAsync(partition, request.Group, request.Start, request.Epoch, request.Order)).TryGet(
                out GroupDelivery? delivery,
                out Error error
            )
        )
        {
            return OperationReply.Refused(error);
        }

        if (delivery.Before.Count > 0)
        {
            if (await delivery.MustAwaitOthersAsync())
            {
                return NotStarted(partition, request);
            }

            Drop((partition.Partition, request.Group), delivery); // it was loaded while transactions were still open
            return await LeaseAsync(partition, request);
        }

        if (request.KeepsOrder && !delivery.MayBegin)
        {
            delivery.MayBegin = await services.MayBeginAsync(partition.Partition, request.Group);
        }

        return !request.KeepsOrder || delivery.MayBegin ? await delivery.LeaseAsync(request) : NotStarted(partition, request);
    }

    /// <summary>Returns the delivery for a request about single jobs. Errors: UnknownGroup if there is no offset and no start.</summary>
    /// <param name="start">Set for an action, which gives the group an offset if it has none.</param>
    internal async ValueTask<Result<GroupDelivery>> OpenForJobsAsync(ILeaderPartition partition, GroupId group, GroupStart? start)
    {
        Result<GroupDelivery> opened = await OpenAsync(partition, group, start, 0);
        if (opened is not { IsOk: true, Value: { Before.Count: > 0 } delivery })
        {
            return opened;
        }

        if (await delivery.MustAwaitOthersAsync())
        {
            return opened; // see UnrestoredJobs
        }

        Drop((partition.Partition, group), delivery);
        return await OpenForJobsAsync(partition, group, start);
    }

    /// <summary>Loads the delivery if necessary, so that the count includes the durable leases of earlier leaders.</summary>
    private async ValueTask<OperationReply> CountPermitsAsync(PartitionLoop partition, PermitUsageQuery query)
    {
        if (!await services.Permits.ReachesAsync(query.MetadataVersion))
        {
            return OperationReply.Refused(ErrorCode.MetadataUnavailable, "the partition leader's metadata is not current");
        }

        PermitUsage none = new(partition.LeadingEpoch, services.Permits.NextSequence(), 0);
        if (!(await OpenAsync(partition, query.Group, null, 0)).TryGet(out GroupDelivery? delivery, out Error error))
        {
            return error.Code == ErrorCode.UnknownGroup ? PermitUsageQuery.Reply(none) : OperationReply.Refused(error);
        }

        if (delivery.Before.Count == 0 && !RateBucket.IsSlow(services.SettingsOf(query.Group).Rate))
        {
            return PermitUsageQuery.Reply(delivery.Limiter.Count());
        }

        Result<GroupCursor> stored = await partition.InspectAsync(state =>
            state.Cursors.TryGet(query.Group, out GroupCursor? cursor) ? cursor : GroupCursor.At(Offset.Zero)
        );
        if (!stored.TryGet(out GroupCursor? found, out error))
        {
            return OperationReply.Refused(error);
        }

        // The leases are not restored until the open transactions have ended.
        PermitUsage usage = delivery.Before.Count == 0 ? delivery.Limiter.Count() : none with { Held = found.Leases.Count };
        return PermitUsageQuery.Reply(
            usage,
            RateBucket.Remaining(found.Rates.UntilOf(SpentRates.GroupKey), UnixMillis.From(services.Time))
        );
    }

    private OperationReply NotStarted(ILeaderPartition partition, LeaseRequest request) =>
        new LeaseReply(UnixMillis.None, [])
        {
            Readiness = request.Origin is null ? null : new Readiness(partition.LeadingEpoch, services.NextReport(), 0, IsThrottled: false),
            Obstacle = LeaseObstacle.NotStarted,
        }.ToReply([]);

    /// <summary>Succeeds once no leader can hold or restore the leases of the deliveries.</summary>
    private async ValueTask<OperationReply> ReleaseAsync(PartitionLoop partition, ReleaseOperation release)
    {
        if (services.Has(DeliberateBugs.ChargeLostLeases))
        {
            return OperationReply.Of(default);
        }

        services.Released.Add(release.Deliveries); // first, so that a request that is not admitted yet leases nothing
        LeaderEpoch leadership = partition.LeadingEpoch;
        Result<GroupDelivery> opened = await OpenAsync(partition, release.Group, null, 0);
        if (opened.TryGet(out GroupDelivery? delivery, out Error error))
        {
            error = await delivery.ReleaseAsync(release.Deliveries);
        }

        if (error.Code is ErrorCode.None or ErrorCode.UnknownGroup)
        {
            // A follower can hold a lease record that this log lacks, and would restore the lease if it became leader.
            error = partition.Synchronized.HaveSuccessorsTruncated()
                ? await partition.ConfirmStateAsync(leadership)
                : new Error(ErrorCode.OffsetNotAvailable, "not every eligible replica has fetched in this leader epoch");
        }

        return error.Code == ErrorCode.None ? OperationReply.Of(default) : OperationReply.Refused(error);
    }

    private async ValueTask<OperationReply> SettleAsync(PartitionLoop partition, SettleOperation operation, ProducerIdentity? transaction)
    {
        LeaderEpoch leadership = partition.LeadingEpoch;
        IReadOnlyList<SettleOutcome> outcomes = [];
        if ((await OpenAsync(partition, operation.Group, null, 0)).TryGet(out GroupDelivery? delivery, out Error error))
        {
            if (delivery.Before.Count > 0 && services.SettingsOf(operation.Group).DurableLeases)
            {
                if (await delivery.MustAwaitOthersAsync())
                {
                    return OperationReply.Refused(
                        ErrorCode.OffsetNotAvailable,
                        "the new partition leader is waiting for open transactions"
                    );
                }

                Drop((partition.Partition, operation.Group), delivery);
                return await SettleAsync(partition, operation, transaction);
            }

            outcomes = await (
                operation.AcceptsLateReceipts && transaction is null
                    ? delivery.Late.SettleAsync(operation)
                    : delivery.Settler.SettleAsync(operation, transaction)
            );
        }

        // An uncommitted record can have ended a durable lease. A successor that lacks the record restores the lease.
        if (outcomes.Any(IsStale) && services.SettingsOf(operation.Group).DurableLeases)
        {
            Error unsure = await partition.ConfirmStateAsync(leadership);
            return unsure.Code == ErrorCode.None ? SettleReply.Of(outcomes)
                : outcomes.All(IsStale) ? OperationReply.Refused(unsure)
                : SettleReply.Of([.. outcomes.Select(outcome => IsStale(outcome) ? new SettleOutcome(unsure, UnixMillis.None) : outcome)]);
        }

        // Nothing was settled. Confirm leadership, because a stale leader does not know its successor's leases.
        bool knowsNone = error.Code == ErrorCode.UnknownGroup || (delivery is not null && outcomes.All(IsStale));
        return knowsNone && !await partition.ProveLeadershipAsync(leadership)
                ? OperationReply.Refused(LeadershipProofs.NotProved(partition.Partition, leadership))
            : delivery is null ? OperationReply.Refused(error)
            : SettleReply.Of(outcomes);

        static bool IsStale(SettleOutcome outcome) => outcome.Error.Code is ErrorCode.UnknownReceipt or ErrorCode.LeaseExpired;
    }

    internal async ValueTask<OperationReply> CommitAsync(
        ILeaderPartition partition,
        PositionOperation operation,
        ProducerIdentity? transaction
    )
    {
        if (
            !(await OpenAsync(partition, operation.Group, GroupStart.Earliest, operation.Epoch)).TryGet(
                out GroupDelivery? delivery,
                out Error error
            )
        )
        {
            return OperationReply.Refused(error);
        }

        Error committed = await delivery.CommitAsync(operation, transaction);
        if (operation.IsReset)
        {
            DropUpTo((partition.Partition, operation.Group), delivery.Leadership);
        }

        return committed.Code == ErrorCode.None ? OperationReply.Of(default) : OperationReply.Refused(committed);
    }

    private async ValueTask<OperationReply> DescribeAsync(PartitionLoop partition, GroupId group, CancellationToken cancellationToken)
    {
        LeaderEpoch leadership = partition.LeadingEpoch;
        Result<GroupDelivery> opened = await OpenAsync(partition, group, null, 0);
        OperationReply reply =
            opened.TryGet(out GroupDelivery? delivery, out Error error)
                ? await CursorQueries.DescribeAsync(new GroupView(partition, group, services), group, delivery, cancellationToken)
            : error.Code == ErrorCode.UnknownGroup ? await CursorQueries.DescribeUnreadAsync(partition, cancellationToken)
            : OperationReply.Refused(error);
        return await partition.ProveLeadershipAsync(leadership)
            ? reply
            : OperationReply.Refused(LeadershipProofs.NotProved(partition.Partition, leadership));
    }

    private async ValueTask<OperationReply> AwaitAsync(
        PartitionLoop partition,
        LeaseRequest request,
        TimeSpan maxWait,
        CancellationToken cancellationToken
    )
    {
        // A wait of zero only subscribes: it creates the group's offset in this partition (see GroupSubscriptions).
        GroupStart? start = maxWait == TimeSpan.Zero ? request.Start : null;
        Result<GroupDelivery> opened = await OpenAsync(partition, request.Group, start, request.Epoch, request.Order);
        if (!opened.TryGet(out GroupDelivery? delivery, out Error error))
        {
            return OperationReply.Refused(error);
        }

        if (start is not null)
        {
            return OperationReply.Of(default);
        }

        if (delivery.Before.Count > 0 || (request.KeepsOrder && !delivery.MayBegin))
        {
            await partition.WaitForMessagesAsync(
                DeliveryState.NeverReached,
                maxWait < RecheckInterval ? maxWait : RecheckInterval,
                cancellationToken
            );
            return OperationReply.Of(default);
        }

        using DeliveryUsage.Pin pin = delivery.Usage.Hold();
        await delivery.AwaitAsync(request, maxWait, cancellationToken);
        return OperationReply.Of(default);
    }

    private async ValueTask<OperationReply> ReturnAsync(ILeaderPartition partition, GroupId group)
    {
        Result<GroupDelivery> opened = await OpenAsync(partition, group, null, 0);
        if (opened.TryGet(out GroupDelivery? delivery, out Error error))
        {
            delivery.ReturnLeases();
        }

        // an unknown group has no leases
        return opened.IsOk || error.Code == ErrorCode.UnknownGroup ? OperationReply.Of(default) : OperationReply.Refused(error);
    }

    private async ValueTask<OperationReply> CopySettlementsAsync(PartitionLoop partition, CopySettlementsOperation copy)
    {
        LeaderEpoch leadership = partition.LeadingEpoch;
        Error error = await copy.RunAsync(partition, leadership, UnixMillis.From(services.Time));
        DropUpTo((partition.Partition, copy.To), leadership);
        return error.Code == ErrorCode.None ? OperationReply.Of(default) : OperationReply.Refused(error);
    }

    private async ValueTask<OperationReply> ForgetAsync(PartitionLoop partition, GroupId group)
    {
        LeaderEpoch leadership = partition.LeadingEpoch;
        PublishReceipt forgotten = await partition.AppendStateAsync(
            CursorRecords.Closed(group, UnixMillis.From(services.Time)),
            leadership
        );
        DropUpTo((partition.Partition, group), leadership);
        return forgotten.IsOk ? OperationReply.Of(default) : OperationReply.Refused(forgotten.Error);
    }

    /// <param name="start">The start position if the group has no offset here. If null, such a group is reported as unknown.</param>
    /// <param name="order">Null if the caller leases nothing, so that ordering is irrelevant.</param>
    private async ValueTask<Result<GroupDelivery>> OpenAsync(
        ILeaderPartition partition,
        GroupId group,
        GroupStart? start,
        int epoch,
        GroupOrder? order = null
    )
    {
        LeaderEpoch leadership = partition.LeadingEpoch;
        if (leadership == LeaderEpoch.None)
        {
            return new Error(ErrorCode.NotLeader, $"this node is not the leader of partition {partition.Partition}");
        }

        (TopicPartition, GroupId) key = (partition.Partition, group);
        bool isOrdered = order == GroupOrder.Key;
        if (deliveries.TryGetValue(key, out GroupDelivery? known) && Fits(known))
        {
            return known;
        }

        isOrdered = (order ?? services.OrderOf(group)) == GroupOrder.Key; // restored leases must not be loaded twice
        Result<(GroupLeases Leases, GroupCursor Cursor, ProducerIdentity[] Before)> leases = await LoadAsync(
            partition,
            group,
            start,
            epoch,
            leadership,
            isOrdered
        );
        if (!leases.TryGet(out (GroupLeases Leases, GroupCursor Cursor, ProducerIdentity[] Before) found, out Error error))
        {
            return error;
        }

        // Concurrent first requests load identical state; only one result is kept.
        found.Leases.StartCounting((consumer, change) => services.Consumers.Add(group, consumer, change));
        found.Leases.Counts.SuspectsCounted = (consumer, change) => services.Poison.Held.Add(group, consumer, change);
        // no parent check once the group has started
        GroupDelivery fresh = new(group, found.Leases, found.Cursor, partition, leadership, services)
        {
            Before = found.Before,
            MayBegin = found.Leases.Next > partition.LogStart,
        };
        partition.Leased.AddHolder(fresh.Unsettled);
        partition.Retention.Holds.Add(group, fresh);
        GroupDelivery? replaced = null;
        GroupDelivery used = deliveries.AddOrUpdate(key, fresh, (_, other) =>
            (replaced = Fits(other) || other.Leadership > leadership ? null : other) is null ? other : fresh
        );
        (used == fresh ? replaced : fresh)?.Abandon();

        // The epoch can end while the state is loaded. Replacing the delivery of a newer epoch would discard its leases.
        return used.Leadership == leadership
            ? used
            : new Error(ErrorCode.NotLeader, $"leader epoch {leadership} of partition {partition.Partition} has ended");

        // A delivery opened to settle or describe may have the wrong ordering mode, but holds no leases.
        bool Fits(GroupDelivery delivery) =>
            delivery.Leadership == leadership && (order is null || delivery.IsOrdered == isOrdered) && delivery.Usage.TryUse();
    }

    private async ValueTask<Result<(GroupLeases Leases, GroupCursor Cursor, ProducerIdentity[] Before)>> LoadAsync(
        ILeaderPartition partition,
        GroupId group,
        GroupStart? start,
        int epoch,
        LeaderEpoch leadership,
        bool isOrdered
    )
    {
        TimeSpan now = services.Time.GetElapsedTime(0);
        UnixMillis wall = UnixMillis.From(services.Time);
        Result<(GroupCursor? Place, ProducerIdentity[] Before)> known = await partition.InspectAsync(state =>
            (
                state.Cursors.TryGet(group, out GroupCursor? cursor) ? cursor : null,
                state
                    .Transactions.Of(group)
                    .Select(static transaction => new ProducerIdentity(transaction.Producer, transaction.Epoch))
                    .ToArray()
            )
        );
        if (!known.IsOk)
        {
            return known.Error;
        }

        services.DeadLetters.TakeOver(partition, known.Value.Before);
        if (known.Value.Place is { } place)
        {
            // Open transactions may settle leased messages, so the leases are restored by the reload that follows them.
            DurableLease[] leased = known.Value.Before.Length == 0 ? services.LeasesOf(place) : [];
            Dictionary<Offset, int>? limits = leased.Length > 0 ? await DurableLeases.ReadLimitsAsync(partition, leased) : null;
            int isolatedFrom = services.Poison.IsolatedFrom(services.IsolationLimitOf(partition, group));
            return (
                GroupPosition.Load(place, services.SettledOf(place), leased, now, wall, isOrdered, isolatedFrom, limits),
                place,
                known.Value.Before
            );
        }

        if (start is null)
        {
            return new Error(ErrorCode.UnknownGroup, $"the group has not read partition {partition.Partition} yet");
        }

        if (cursors.Admit(partition.Partition) is { } exceeded)
        {
            return exceeded;
        }

        Offset first = start == GroupStart.Latest ? partition.StableEnd : partition.LogStart;
        PublishReceipt opened = await partition.AppendStateAsync(CursorRecords.Opened(group, first, epoch, wall), leadership);
        // a concurrent request may have created the cursor first
        return opened.IsOk ? await LoadAsync(partition, group, null, epoch, leadership, isOrdered) : opened.Error;
    }
}
