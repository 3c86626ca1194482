using GoQueue.Broker.Backups;
using GoQueue.Broker.Backups.Cuts;
using GoQueue.Broker.Delayed;
using GoQueue.Broker.Delayed.Operations;
using GoQueue.Broker.Delivery.Leasing;
using GoQueue.Broker.Delivery.Operations;
using GoQueue.Broker.Groups;
using GoQueue.Broker.Jobs;
using GoQueue.Broker.Operations;
using GoQueue.Broker.Positions;
using GoQueue.Broker.Positions.Operations;
using GoQueue.Broker.Purging;
using GoQueue.Broker.Transactions.Operations;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Metadata.Groups;
using GoQueue.Partitions.Jobs;
using GoQueue.Partitions.Schedule;
using static GoQueue.Broker.Operations.OperationKind;
using static GoQueue.Testing.OperationCodecs;
using Sample = (GoQueue.Broker.Operations.PartitionOperation Request, GoQueue.Broker.Operations.OperationReply Response);

namespace GoQueue.Broker.Tests.Golden;

/// <summary>The values of <c>operations.txt</c>, in its order. Fields of one type differ, so that a swap changes the bytes.</summary>
internal static class OperationSamples
{
    private static readonly GroupId Group = new(new Guid("00010203-0405-0607-0809-0a0b0c0d0e0f"));
    private static readonly Guid Other = new("10111213-1415-1617-1819-1a1b1c1d1e1f");
    private static readonly TopicPartition Partition = new(new TopicId(Other), new PartitionIndex(33));
    private static readonly OperationReply Empty = OperationReply.Of(default);
    private static readonly byte[] Batch = BatchOf([]);

    private static readonly LeaseRequest Lease = new(Group, 2, GroupStart.Latest, 3, 4, 5, TimeSpan.FromMilliseconds(6), "worker");
    private static readonly LeaseRequest Routed = Lease with { Origin = new(new NodeId("n1"), 7, PriorityLane.Low, true), Received = 8 };
    private static readonly LeaseReply Leased = new(new(2), [new(new(3), 4, 5, 6)]);
    private static readonly LeaseReply Hinted = Leased with { Readiness = new(new(7), 8, 9, true), Obstacle = LeaseObstacle.Isolating };
    private static readonly SettleOperation Ack = new(Group, "billing", Settlement.Acknowledge, null, null, [new(Partition, new(2), 3, 4)]);
    private static readonly OperationReply Acked = SettleReply.Of([new(default, new(2))]);
    private static readonly GroupMessagesQuery Inspect = new(Group, new(2), new(3));
    private static readonly GroupMessages Inspected = new(
        new(2),
        new(3),
        [new(new(4), new(5))],
        [new(new(new(6), new(7)), 8, "worker", 9, 10)],
        [new(new(new(11), new(12)), 13, new(14))]
    );
    private static readonly JobQuery Query = new(Group, new(JobState.Dead, 2) { Key = "key", ErrorText = "error" })
    {
        From = new(new(3), new(4)),
        Source = Partition.Topic,
        SourceGroup = "billing",
    };
    private static readonly JobOperation Change = new(
        Group,
        new(JobAction.Retry, JobState.Dead, "billing", "why"),
        true,
        [new(2)],
        [new(3, 4)]
    );
    private static readonly Job Listed = new(Partition, new(2), JobState.Dead)
    {
        Attempts = 3,
        MaxAttempts = 4,
        Error = "error",
        NextRun = new(5),
        IsScheduled = true,
        Limit = DeliveryLimit.Concurrency,
    };
    private static readonly OperationReply Changed = JobOperation.Reply([
        (1, new(Listed, true, "why") { Error = new(ErrorCode.UnknownJob, "why") }),
    ]);
    private static readonly ScheduleRule Rule = new()
    {
        EveryMillis = 2,
        StartAt = new(3),
        Cron = "0 1 * * *",
        TimeZone = "UTC",
    };
    private static readonly RecurringSchedule Nightly = new(
        default,
        "nightly",
        ScheduleRules.Write(Rule),
        ProducerHeader.AddTo(Batch, "ada"u8),
        new(4),
        default,
        default
    );
    private static readonly MessageIdQuery Ids = new(5, [new(6, 7), new(8, 9)]);
    private static readonly PartitionCopy Copied = new(new ExportHead(Partition, new(4), new(new(2), new(3)), new(5), new(6), new(7)))
    {
        Epoch = new(9),
        LastEpoch = new(8),
        Mark = new(10),
        CutEnd = new(11),
        RangesEnd = new(12),
        State = [new(13, Other, 14)],
        Files = [(new(3, 15, 16, 170, 18), [new(19, Other, 170)])],
        Log = [(new(new(4), new(20)), new(21, Other, 22))],
    };
    private static readonly CopyCall Copy = new(CopyStep.Begin, "s3://b", new(23, Group.Value), 24, Copied)
    {
        Commits = [(new(25), new(new(26), 27))],
    };

    public static Sample[] All =>
        [
            .. OfLeases(),
            .. OfPositions(),
            .. OfJobs(),
            .. OfSchedules(),
            .. OfLogs(),
            .. AddedInLevel4(),
            .. AddedInLevel5(),
            .. AddedInLevel6(),
        ];

    private static IEnumerable<Sample> OfLeases()
    {
        yield return (Lease.ToOperation(), Leased.ToReply([]));
        yield return (
            (Lease with { Start = GroupStart.Earliest, Order = GroupOrder.Key, Visibility = null }).ToOperation(),
            Leased.ToReply([])
        );
        yield return ((Lease with { Visibility = LeaseRequest.Forever, Received = 8 }).ToOperation(), Leased.ToReply([]));
        yield return ((Lease with { HasMessages = true }).ToOperation(), (Leased with { IsIsolated = true }).ToReply([]));
        yield return (Routed.ToOperation(), Hinted.ToReply([]));
        yield return (Lease.ToWait(default), Empty);
        foreach (Settlement settlement in Enum.GetValues<Settlement>())
        {
            yield return (
                (Ack with { Settlement = settlement, Delay = TimeSpan.FromMilliseconds(5), Reason = "why" }).ToOperation(),
                Acked
            );
        }

        yield return (
            (Ack with { AcceptsLateReceipts = true }).ToOperation(),
            SettleReply.Of([new(new(ErrorCode.LeaseExpired, "why"), new(2))])
        );
        yield return (
            (Ack with { Settlement = Settlement.Extend, Progress = "half" }).ToOperation(),
            SettleReply.Of([new(default, new(2)) { Cancelled = [new(3)] }])
        );
        yield return (Ack.ToOperation().In(new(new(5), 6)), Acked);
        foreach (OperationKind kind in new[] { CountLeased, CountSuspects, CountRecentLeases, CountRetries })
        {
            yield return (new LeasedQuery(Group, "worker").ToOperation() with { Kind = kind }, LeasedQuery.Reply(2));
        }

        yield return (new PermitUsageQuery(Group, 2).ToOperation(), PermitUsageQuery.Reply(new(new(3), 4, 5)));
        yield return (new PermitUsageQuery(Group, 2).ToOperation(), PermitUsageQuery.Reply(new(new(3), 4, 5), TimeSpan.FromSeconds(6)));
        yield return (new UnsettledKeysQuery(Group, new(2), new(3)).ToOperation(), UnsettledKeysQuery.Reply(new(4), [5]));
        yield return (new ReleaseOperation(Group, [3, 4]).ToOperation(), Empty);
        yield return (GroupQuery.ReturnLeases(Group), Empty);
    }

    private static IEnumerable<Sample> OfPositions()
    {
        PositionReply position = new(new(2), new(3), new(4), 5, new(6), 7) { DeadLetterError = "why", IsUndecided = true };
        PartitionOperation backlog = SentBy(static leader => Backlog.QueryAsync(leader, default, Group, new(2), default));
        PartitionOperation skip = SentBy(static leader => StateRecordSkip.AskAsync(leader, default, new(2), default).AsTask());
        yield return (new PositionOperation(Group, 2, new(3), true).ToOperation(), Empty);
        yield return (GroupQuery.Describe(Group), position.ToReply());
        yield return (GroupQuery.Forget(Group), Empty);
        yield return (new UnsettledQuery(Group, new(2)).ToOperation(), UnsettledQuery.Reply(3));
        yield return (new PurgeOperation(Group, new(2), true).ToOperation(), PurgeOperation.Reply(new(3), 4, 5));
        yield return (backlog, new Backlog(2, 3, new(4)).ToReply());
        yield return (
            backlog,
            new Backlog(2, 3, new(4))
            {
                Matching = 5,
                IsEstimate = true,
                Limit = DeliveryLimit.KeyRate,
            }.ToReply()
        );
        yield return (new CopySettlementsOperation(Group, new(Other)).ToOperation(), Empty);
        yield return (Inspect.ToOperation(), GroupMessagesQuery.Reply(Inspected));
        yield return (Inspect.ToOperation(), GroupMessagesQuery.Reply(Inspected with { IsFiltered = true, Limit = DeliveryLimit.KeyRate }));
        yield return (Inspect.ToOperation(), GroupMessagesQuery.Reply(Inspected with { IsBeforeFilterChange = true }));
        yield return (StoredOffsetTable.Describe(new(2)), position.ToReply());
        yield return (StoredOffsetTable.Adopt(Group), Empty);
        yield return (skip, OperationReply.Of(skip.Body));
        yield return (
            LanesReply.Query,
            new LanesReply([(Group, [.. Enumerable.Range(2, 5).Select(static i => new LaneStats(default, i, 7, 8))])]).ToReply()
        );
    }

    private static IEnumerable<Sample> OfJobs()
    {
        JobCounts counts = new(2, 3, 4, 5, 6, 7);
        JobMessage message = new(new(6), PriorityLane.Low, "key"u8.ToArray(), "value"u8.ToArray(), 7, [RecordHeader.OfText("a", "b")]);
        yield return (Query.ToOperation(CountJobs), JobQuery.Reply(counts with { IsEstimate = true }, 8, false));
        yield return (Query.ToOperation(CountJobs), JobQuery.Reply(counts with { HasMoreDead = true }, 8, false));
        yield return (Query.ToOperation(ListJobs), JobQuery.Reply([Listed], new(new(6), new(7))));
        yield return (Query.ToOperation(ListJobs), JobQuery.Reply([Listed with { Run = new("worker", 6, 7, "half", true) }], null));
        yield return (Query.ToOperation(ListJobs), JobQuery.Reply([Listed with { DeadLetter = (Partition, new(6)) }], null));
        yield return ((Query with { HasMessages = true }).ToOperation(ListJobs), JobQuery.Reply([Listed with { Message = message }], null));
        yield return (Change.ToOperation(ChangeJobs), Changed);
        yield return ((Change with { SearchesLog = true }).ToOperation(CheckDeadLetters), Changed);
        yield return (Ids.ToOperation(), MessageIdQuery.Reply([new(0, new(2), new(3))]));
    }

    private static IEnumerable<Sample> OfSchedules()
    {
        DelayedMessage delayed = new(new(2), Batch) { Id = new(3, 4) };
        PublishReceipt stored = new(default, new(2), new(3), 4, true);
        RecurringOperation create = new("nightly", Rule, Batch) { Producer = "ada"u8.ToArray() };
        ScheduleStatus status = new(false, true, false, new(5), 6);
        OperationReply listed = RecurringQuery.Reply([Nightly], true);
        LatenessHistogram lateness = new();
        lateness.Add(400);
        yield return (Schedule([delayed], 0, []), ScheduleOperation.Reply(stored));
        yield return (Schedule([delayed], 5, []), ScheduleOperation.Reply(PublishReceipt.Refused(ErrorCode.PreconditionFailed, "")));
        yield return (
            Schedule([delayed], 5, [65]),
            ScheduleOperation.Reply(stored with { Duplicates = [new(5, new(6), new(7)) { Partition = new(8) }] })
        );
        yield return (Schedule([delayed with { Batch = BatchOf([AttemptLimit.ToHeader(2)]) }], 0, []), ScheduleOperation.Reply(stored));
        yield return (
            new ScheduleQuery(new(2), 4, "key"u8.ToArray()) { After = new(5, 6) }.ToOperation(),
            ScheduleQuery.Reply([new(new(2), new(3), Batch)], 4)
        );
        yield return (new ScheduleChange(new(2), new(3)) { By = new("ada", true) }.ToOperation(), Empty);
        yield return (create.ToOperation(), listed);
        yield return ((create with { Rule = Rule with { Cron = "0 1 2 * 3" } }).ToOperation(), listed);
        yield return ((create with { Status = status, InheritedRun = new(7) }).ToOperation(), listed);
        yield return ((create with { Replaces = true }).ToOperation(), listed);
        yield return (new RecurringQuery("nightly").ToOperation(ListSchedules), listed);
        yield return (new RecurringQuery("nightly").ToOperation(DeleteSchedule), listed);
        yield return (
            new ScheduleControl("nightly", ScheduleAction.Run, 2).ToOperation(),
            RecurringQuery.Reply([Nightly.With(status)], true)
        );
        yield return (DelayDescription.Query, DelayDescription.Reply(2, 3, lateness));
    }

    private static IEnumerable<Sample> OfLogs()
    {
        ExportChunk chunk = new("data"u8.ToArray(), "token"u8.ToArray())
        {
            Groups = ["billing"],
            Messages = 2,
            DelayedMessages = 3,
            Schedules = 4,
        };
        yield return (new EndOperation(new(new(2), 3), true).ToOperation(), Empty);
        yield return (new(ExportCursors, default), ExportChunk.ToReply(chunk));
        yield return (new(ExportLog, chunk.Next), ExportChunk.ToReply(chunk));
        yield return Echo(Copy);
        yield return Echo(Copy with { Step = CopyStep.Repair });
        yield return Echo(
            Copy with
            {
                SmallParts =
                [
                    [28, 29],
                ],
                SkipsDamage = true,
            }
        );
        yield return (Estimate(isTime: true, 2), MessageDeletion.Reply(new(3)));
        yield return (
            SentBy(static leader => leader.DeleteMessagesAsync(default, new(2), default).AsTask()),
            MessageDeletion.Reply(new(3))
        );
        yield return (SentBy(static leader => leader.SizeAsync(default, default).AsTask()), PartitionSize.Reply(2));
    }

    private static IEnumerable<Sample> AddedInLevel4()
    {
        LeaseReply stamped = Hinted with { Leases = [Leased.Leases[0] with { Stamp = new(new(10), new(11), 12, true) }] };
        Job ended = Listed with { EndedAt = new(6), Stamp = 7, Result = "done" };
        yield return ((Routed with { CallAge = new(9) }).ToOperation(), Hinted.ToReply([]));
        yield return ((Routed with { AttemptId = 10 }).ToOperation(), stamped.ToReply([]));
        yield return ((Routed with { CallAge = new(9), AttemptId = 10 }).ToOperation(), stamped.ToReply([]));
        yield return ((Ack with { MayShareCommit = true }).ToOperation(), Acked);
        yield return ((Ack with { Result = "done" }).ToOperation(), Acked);
        yield return ((Ack with { Result = "done" }).ToOperation().In(new(new(5), 6)), Acked);
        yield return (new PurgeOperation(Group, new(2), false) { FreesSpace = true }.ToOperation(), PurgeOperation.Reply(new(3), 4, 5));
        yield return (Inspect.ToOperation(), GroupMessagesQuery.Reply(Inspected with { State = JobState.Dead }));
        yield return ((Query with { IgnoresLimits = true }).ToOperation(ListJobs), JobQuery.Reply([], null));
        yield return ((Query with { Selection = new(JobState.Finished, 2) }).ToOperation(ListJobs), JobQuery.Reply([ended], null));
        yield return ((Change with { Origin = new(5) }).ToOperation(ChangeJobs), Changed);
        yield return (new JobWaitQuery(Group, new(2), 3).ToOperation(), JobWaitQuery.Reply(isPending: true));
        yield return ((Ids with { Tokens = [10, 11] }).ToOperation(), MessageIdQuery.Reply([]));
        yield return (new RecurringQuery("").ToOperation(ListSchedules), RecurringQuery.Reply([Nightly], true, [JobEndKind.Failed]));
        yield return Echo(Copy with { Step = CopyStep.Drain });
        yield return Echo(Copy with { SmallParts = [], Copy = Copied with { Lineage = Other } });
    }

    private static IEnumerable<Sample> AddedInLevel6()
    {
        yield return (new(RelayNotifications, new byte[] { 2, 3 }), OperationReply.Of(new byte[] { 0, 0, 0, 0, 0, 0, 0, 4 }));
    }

    private static IEnumerable<Sample> AddedInLevel5()
    {
        OperationReply run = JobOperation.Reply([(1, new(Listed with { RunId = 7 }, false, null))]);
        yield return ((Change with { Run = new(7) }).ToOperation(ChangeJobs), run);
        yield return ((Change with { Origin = new(5), Run = RunSelector.Plain }).ToOperation(ChangeJobs), Changed);
    }

    private static Sample Echo(CopyCall call) => (new(CopyPartition, call.Encode()), OperationReply.Of(call.Encode()));

    private static byte[] BatchOf(RecordHeader[] headers)
    {
        using RecordBatchBuilder builder = new();
        builder.Reset();
        builder.TryAppend(new UnixMillis(1), "k"u8, false, "v"u8, false, headers, int.MaxValue);
        return builder.BuildInPlace().ToArray();
    }
}
