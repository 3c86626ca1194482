using GoQueue.Broker.Delivery.Actions;
using GoQueue.Broker.Delivery.Leasing;
using GoQueue.Broker.Delivery.Limits;
using GoQueue.Broker.Delivery.Visibility;
using GoQueue.Broker.Groups;
using GoQueue.Broker.Operations;
using GoQueue.Broker.PartitionLoops;
using GoQueue.Broker.Positions.Operations;
using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Core.Records;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Groups.Filters;
using GoQueue.Partitions.Cursors;

namespace GoQueue.Broker.Delivery.Backlogs;

/// <summary>Read-only queries about a group's messages in a partition that this node leads.</summary>
internal static class GroupInspection
{
    /// <summary>Maximum ranges of each kind per response.</summary>
    public const int MaxRanges = 1000;

    /// <param name="delivery">Null if the group has no active delivery here.</param>
    public static async ValueTask<OperationReply> DescribeAsync(
        ILeaderPartition partition,
        GroupMessagesQuery query,
        GroupDelivery? delivery,
        DeliveryServices services
    )
    {
        Result<GroupCursor?> seen = await partition.InspectAsync(state =>
            state.Cursors.TryGet(query.Group, out GroupCursor? found) ? found : null
        );
        if (!seen.IsOk)
        {
            return OperationReply.Refused(seen.Error);
        }

        GroupCursor? cursor = seen.Value;
        GroupMessages messages = cursor is null ? new GroupMessages(Offset.None, query.UpTo, [], [], []) : Of(cursor, query);

        if (delivery is not null)
        {
            messages = WithLeases(messages, delivery.State, query.From);
        }

        if (query.UpTo == query.From.Next && cursor is not null && services.Image.Level >= FeatureLevel.JobHistory)
        {
            JobSnapshot jobs = delivery?.Jobs.Snapshot(cursor, hasParked: false, [])
                ?? new(partition.Partition, cursor, partition.LogStart);
            messages = messages with { State = jobs.Describe(query.From).State };
        }

        GroupSettings settings = services.SettingsOf(query.Group);
        string? filter = FilterScope.FilterOf(services.Image, query.Group, partition.Partition.Topic);
        if (
            query.UpTo == query.From.Next
            && messages.IsDone(query.From)
            && services.Image.Level >= FeatureLevel.AppliedFilters
            && !cursor!.Filter.Decided(query.From, settings.Filter)
        )
        {
            return GroupMessagesQuery.Reply(messages with { IsBeforeFilterChange = true });
        }

        bool isLimited =
            (settings.HasGroupLimits() || settings.HasKeyLimits() || delivery is { LacksMemory: true }) && !messages.IsDone(query.From);
        if (query.UpTo == query.From.Next && messages.InWork.Count == 0 && (isLimited || filter is not null))
        {
            using FetchResult read = await new GroupView(partition, query.Group, services).ReadAsync(query.From, 1);
            (bool? matches, long? key) = Evaluate(read, query.From, filter);
            isLimited &= matches is true && delivery is not null;
            messages = messages with
            {
                IsFiltered = matches is false,
                Limit = isLimited ? await delivery!.Limiter.ExplainAsync(query.From, key) : DeliveryLimit.None,
            };
        }

        return GroupMessagesQuery.Reply(messages);
    }

    public static GroupMessages WithLeases(GroupMessages messages, DeliveryState state, Offset from)
    {
        using Lock.Scope held = state.Gate.EnterScope();
        TimeSpan now = state.Now;
        Lease[] leases = [.. state.Leases.Within(from, messages.Known).Take(MaxRanges)];
        IEnumerable<Lease> unconfirmed = leases.Where(one =>
            one.StartedAt is null || state.Transitions.Unconfirmed.ContainsKey(one.Delivery)
        );
        return messages with
        {
            InWork = Array.ConvertAll(leases, lease => new InFlightMessages(
                new OffsetRange(lease.First, lease.End),
                lease.History.Deliveries,
                lease.Consumer,
                lease.ExpiresAt == TimeSpan.MaxValue ? -1 : (long)Math.Max(0, (lease.ExpiresAt - now).TotalMilliseconds),
                lease.Delivery
            )),
            Unconfirmed =
                state.Services.Image.Level < FeatureLevel.UnconfirmedLeases
                    ? []
                    : [.. unconfirmed.Select(static one => one.Delivery).Distinct()],
        };
    }

    /// <summary>Returns whether the message matches the filter, and its key hash. Both are null if the offset has no message.</summary>
    private static (bool? Matches, long? Key) Evaluate(FetchResult read, Offset message, string? filter)
    {
        foreach (ReadOnlySpan<byte> batch in new RecordBatchSequence(read.Slices.Count > 0 ? read.Slices[0].Span : default))
        {
            using RecordBatchReader reader = RecordBatchReader.OpenStored(batch);
            foreach (Record record in reader)
            {
                if (record.Offset == message && !reader.Header.IsControl)
                {
                    return (
                        GroupFilter
                            .ForBatch(batch, filter is null ? null : GroupFilter.Parse(filter).Value)
                            ?.Matches(record, reader.Header.Lane)
                            is not false,
                        record.KeyIsNull ? null : KeyId.Of(record.Key)
                    );
                }
            }
        }

        return default;
    }

    private static GroupMessages Of(GroupCursor cursor, GroupMessagesQuery query)
    {
        OffsetRange[] settled = [.. cursor.Settled.Where(range => range.End > query.From && range.First < query.UpTo).Take(MaxRanges)];
        FailedMessages[] failed =
        [
            .. cursor
                .FailuresFrom(query.From)
                .TakeWhile(run => run.First < query.UpTo)
                .Where(static run => run.Kind != FailureKind.Cancelled)
                .Take(MaxRanges),
        ];
        Offset known = Offset.Min(
            settled.Length == MaxRanges ? settled[^1].End : query.UpTo,
            failed.Length == MaxRanges ? failed[^1].End : query.UpTo
        );
        return new GroupMessages(
            cursor.Start,
            known,
            settled,
            [],
            [.. failed.Select(static run => new MessagesToRetry(new OffsetRange(run.First, run.End), run.Failures, run.RetryAt))]
        );
    }
}
