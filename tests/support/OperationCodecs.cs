using System.Reflection;
using GoQueue.Broker.Backups;
using GoQueue.Broker.Backups.Cuts;
using GoQueue.Broker.Delayed;
using GoQueue.Broker.Delayed.Operations;
using GoQueue.Broker.Delivery.Operations;
using GoQueue.Broker.Forwarding;
using GoQueue.Broker.Jobs;
using GoQueue.Broker.Operations;
using GoQueue.Broker.Positions;
using GoQueue.Broker.Positions.Operations;
using GoQueue.Broker.Purging;
using GoQueue.Broker.Tiering;
using GoQueue.Broker.Transactions.Operations;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Partitions.Jobs;
using GoQueue.Partitions.Schedule;
using static GoQueue.Broker.Operations.OperationKind;

namespace GoQueue.Testing;

/// <summary>Passes the bytes of a leader operation through their reader and their writer. Returns null if the reader rejects them.</summary>
internal static class OperationCodecs
{
    /// <summary>The lines of <c>operations.txt</c>.</summary>
    public static IEnumerable<(OperationKind Kind, byte Level, byte[] Request, byte[] Response)> Golden =>
        from line in File.ReadLines(Path.Combine(AppContext.BaseDirectory, "Golden", "operations.txt"))
        where !line.StartsWith('#')
        let fields = line.Split(' ')
        select (
            Enum.Parse<OperationKind>(fields[0]),
            byte.Parse(fields[1]),
            Convert.FromHexString(fields[2].Trim('-')),
            Convert.FromHexString(fields[3].Trim('-'))
        );

#pragma warning disable CS8524 // Without a default case, the compiler reports a missing kind.
    public static PartitionOperation? RewriteRequest(OperationKind kind, byte[] body) =>
        kind switch
        {
            LeaseMessages or AwaitMessages => LeaseRequest.Read(body)?.ToOperation(),
            SettleMessages => SettleOperation.Read(default, body)?.ToOperation(),
            CommitPosition => PositionOperation.Read(body)?.ToOperation(),
            DescribePosition or ForgetGroup or ReturnLeases or AdoptOffset => GroupQuery.Read(body) is { } id
                ? GroupQuery.Describe(id)
                : null,
            CountUnsettled or DescribeBacklog => UnsettledQuery.Read(body)?.ToOperation(),
            CountLeased or CountSuspects or CountRecentLeases or CountRetries => LeasedQuery.Read(body)?.ToOperation(),
            Purge => PurgeOperation.Read(body)?.ToOperation(),
            CountPermits => PermitUsageQuery.Read(body)?.ToOperation(),
            FindUnsettledKeys => UnsettledKeysQuery.Read(body)?.ToOperation(),
            ReleaseDeliveries => ReleaseOperation.Read(body)?.ToOperation(),
            CopySettlements => CopySettlementsOperation.Read(body)?.ToOperation(),
            CountJobs or ListJobs => JobQuery.Read(body)?.ToOperation(kind),
            ChangeJobs or CheckDeadLetters => JobOperation.Read(body)?.ToOperation(kind),
            AwaitJob => JobWaitQuery.Read(body)?.ToOperation(),
            DescribeMessages => GroupMessagesQuery.Read(body)?.ToOperation(),
            FindMessageIds => MessageIdQuery.Read(body)?.ToOperation(),
            ScheduleMessages => ScheduleOperation.Read(body, out int known, out byte[] by) is { } all ? Schedule(all, known, by) : null,
            ListScheduled => ScheduleQuery.Read(body)?.ToOperation(),
            ChangeScheduled => ScheduleChange.Read(body)?.ToOperation(),
            CreateSchedule or UpsertSchedule => RecurringOperation.Read(body)?.ToOperation(),
            ListSchedules or DeleteSchedule => RecurringQuery.Read(body)?.ToOperation(kind),
            ControlSchedule => ScheduleControl.Read(body)?.ToOperation(),
            EndTransaction => EndOperation.Read(body) is { } markers ? EndOperation.ToOperation(markers) : null,
            Enlist => Enlistment.Read(new(kind, body))?.ToOperation(),
            CopyPartition => CopyCall.Read(body) is { IsOk: true } call ? new(kind, call.Value.Encode()) : null,
            EstimateTiered => TieredEstimates.ReadQuery(body) is var (isTime, value) ? Estimate(isTime, value) : null,
            DescribeOffset or SkipStateRecords or DeleteMessages => MessageDeletion.ReadOffset(body) is { } offset
                ? StoredOffsetTable.Describe(offset)
                : null,
            DescribeLanes or DescribeDelays or MeasureLog => new(kind, default),
            ExportCursors or ExportLog => new(kind, body), // an opaque token
            RelayNotifications => new(kind, body), // a record batch, which the partition validates
        };

    public static OperationReply? RewriteResponse(OperationKind kind, byte[] body) =>
        kind switch
        {
            LeaseMessages => LeaseReply.Read(body)?.ToReply([]),
            SettleMessages or Enlist => SettleReply.Read(body) is { } outcomes ? SettleReply.Of(outcomes) : null,
            DescribePosition or DescribeOffset => PositionReply.Read(body)?.ToReply(),
            CountUnsettled => UnsettledQuery.Reply(UnsettledQuery.ReadReply(body)),
            CountLeased or CountSuspects or CountRecentLeases or CountRetries => LeasedQuery.ReadReply(body) is { } count
                ? LeasedQuery.Reply(count)
                : null,
            Purge => PurgeOperation.ReadReply(default, OperationReply.Of(body)) is { IsOk: true, Value: var (_, before, stored, delayed) }
                ? PurgeOperation.Reply(before, stored, delayed)
                : null,
            DescribeBacklog => Backlog.QueryAsync(Leader.Of(body), default, default, default, default).Result.ToReply(),
            CountPermits => PermitUsageQuery.ReadReply(body) is var (usage, spent) ? PermitUsageQuery.Reply(usage, spent) : null,
            FindUnsettledKeys => RewriteKeys(body, []),
            CountJobs => JobQuery.ReadCounts(body) is var (counts, backlog, waits) ? JobQuery.Reply(counts, backlog, waits) : null,
            ListJobs => JobQuery.ReadJobs(body) is var (jobs, next) ? JobQuery.Reply(jobs, next) : null,
            ChangeJobs or CheckDeadLetters => RewriteJobResults(body),
            AwaitJob => JobWaitQuery.Reply(isPending: body.Length > 0),
            DescribeMessages => GroupMessagesQuery.ReadReply(body) is { } messages ? GroupMessagesQuery.Reply(messages) : null,
            DescribeLanes => LanesReply.Read(body)?.ToReply(),
            FindMessageIds => new MessageIdQuery(1, new IdHash[2]).ReadReply(body) is { } found ? MessageIdQuery.Reply(found) : null,
            ScheduleMessages => ScheduleOperation.ReadReply(body) is { } receipt ? ScheduleOperation.Reply(receipt) : null,
            ListScheduled => ScheduleQuery.ReadReply(body) is var (pending, total) ? ScheduleQuery.Reply(pending, total) : null,
            CreateSchedule or UpsertSchedule or ListSchedules or DeleteSchedule or ControlSchedule => RewriteSchedules(body),
            DescribeDelays => RewriteDelays(body, new LatenessHistogram()),
            ExportCursors or ExportLog => ExportChunk.Read(body) is { IsOk: true } chunk ? ExportChunk.ToReply(chunk) : null,
            CopyPartition or SkipStateRecords => RewriteRequest(kind, body) is { } same ? OperationReply.Of(same.Body) : null,
            EstimateTiered or DeleteMessages => MessageDeletion.ReadOffset(body) is { } offset ? MessageDeletion.Reply(offset) : null,
            MeasureLog => PartitionSize.Reply(Leader.Of(body).SizeAsync(default, default).AsTask().Result.Value),
            RelayNotifications => body.Length % sizeof(long) == 0 ? OperationReply.Of(body) : null,
            CommitPosition or AwaitMessages or ForgetGroup or ReturnLeases or ReleaseDeliveries => OperationReply.Of(default),
            CopySettlements or AdoptOffset or ChangeScheduled or EndTransaction => OperationReply.Of(default),
        };
#pragma warning restore CS8524

    /// <summary>Returns the operation that a method sends.</summary>
    public static PartitionOperation SentBy(Func<IPartitionRoutes, Task> send)
    {
        IPartitionRoutes leader = Leader.Of([]);
        send(leader).GetAwaiter().GetResult();
        return ((Leader)leader).Request;
    }

    public static PartitionOperation Schedule(DelayedMessage[] messages, int knownPartitions, byte[] producer)
    {
        using PooledBytes buffer = new(256);
        PartitionOperation operation = ScheduleOperation.Write(buffer, messages, knownPartitions, producer);
        return operation with { Body = operation.Body.ToArray() };
    }

    public static PartitionOperation Estimate(bool isTime, long value) =>
        SentBy(leader =>
            isTime
                ? leader.EstimateOffsetAsync(default, new(value), default).AsTask()
                : leader.EstimateTimeAsync(default, new(value), default).AsTask()
        );

    private static OperationReply RewriteKeys(byte[] body, HashSet<uint> keys) =>
        UnsettledKeysQuery.Reply(UnsettledKeysQuery.ReadReply(body, keys), keys);

    private static OperationReply? RewriteDelays(byte[] body, LatenessHistogram lateness) =>
        DelayDescription.Read(body, lateness) is var (pending, delivered) ? DelayDescription.Reply(pending, delivered, lateness) : null;

    private static OperationReply? RewriteJobResults(byte[] body)
    {
        JobOperation request = new(default, new(default, default, "", ""), false, [], new IdHash[2]);
        return request.SendAsync(Leader.Of(body), default, ChangeJobs, default).Result is { IsOk: true } read
            ? JobOperation.Reply(read.Value)
            : null;
    }

    private static OperationReply? RewriteSchedules(byte[] body)
    {
        if (
            RecurringQuery.ReadReply(body, default) is not [{ Batch.Length: >= RecordBatchLayout.HeaderSize } one]
            || RecordBatchValidator.ValidateStored(one.Batch.Span) is not null
        )
        {
            return null;
        }

        ReadOnlyMemory<byte> batch = ProducerHeader.AddTo(one.Batch, ProducerHeader.Encode(one.Producer));
        RecurringSchedule schedule = new(default, one.Name, ScheduleRules.Write(one.Rule), batch, one.NextRun, default, default);
        return RecurringQuery.Reply(
            [schedule.With(one.Status)],
            hasMessages: true,
            one.LastOutcome == "failed" ? [JobEndKind.Failed] : null
        );
    }

    /// <summary>Records an operation, and returns a fixed response.</summary>
#pragma warning disable CA1852 // DispatchProxy derives from the class.
    private class Leader : DispatchProxy
#pragma warning restore CA1852
    {
        private byte[] response = [];

        public PartitionOperation Request { get; private set; }

        public static IPartitionRoutes Of(byte[] response)
        {
            IPartitionRoutes routes = Create<IPartitionRoutes, Leader>();
            ((Leader)routes).response = response;
            return routes;
        }

        protected override object Invoke(MethodInfo? targetMethod, object?[]? args)
        {
            Request = args!.OfType<PartitionOperation>().Single();
            return new ValueTask<OperationReply>(OperationReply.Of(response));
        }
    }
}
