using GoQueue.Broker.Delayed;
using GoQueue.Broker.Groups;
using GoQueue.Broker.Operations;
using GoQueue.Broker.Tracing;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Tenants;
using GoQueue.Metadata.Topics;
using GoQueue.Server.Protocols.Rest;
using GoQueue.Server.Runtime;

namespace GoQueue.Server.Api.Browsing;

/// <summary>Describes the state of a message, for REST and gRPC alike.</summary>
internal sealed class MessageStates(RestContext rest, BrokerPorts broker)
{
    private const string Done = "done";
    private const string Unknown = "unknown";

    /// <summary>Names the state that the leader has found for a message, as it does for the jobs API.</summary>
    public static MessageInGroup InGroup(string group, GroupMessages messages, Offset offset)
    {
        MessageInGroup state = new()
        {
            Group = group,
            State = "waiting",
            Filtered = messages.IsFiltered ? true : null,
            FilterChanged = messages.IsBeforeFilterChange ? true : null,
            ThrottledBy = messages.Limit.ToName(),
        };
        return messages switch
        {
            { State: JobState.Dead } => state with { State = Done, Outcome = "dead-lettered" },
            { State: JobState.Cancelled } => state with { State = Done, Outcome = "cancelled" },
            { State: JobState.Failed } => state with { State = Done, Outcome = "discarded" },
            _ when messages.IsDone(offset) => state with { State = Done },
            { InWork: [var lease, ..] } => state with
            {
                State = "in-work",
                Consumer = lease.Consumer,
                Attempt = lease.Attempt,
                LeaseMsLeft = lease.MillisLeft < 0 ? null : lease.MillisLeft,
            },
            { State: JobState.Running } => state with
            {
                State = "in-work",
                Consumer = "an open transaction",
                Attempt = messages.ToRetry.Sum(static failed => failed.Failures) + 1,
            },
            { ToRetry: [var failed, ..] } => state with
            {
                State = messages.State == JobState.Delayed ? "delayed" : "retrying",
                Attempt = failed.Failures,
                RetryAt = failed.RetryAt.Value,
            },
            _ => state,
        };
    }

    /// <summary>Adds what the log and the traces say to the results of <see cref="InGroup"/>.</summary>
    /// <param name="log">Can be null if the message is queued in no group.</param>
    public async Task<IEnumerable<MessageInGroup>> CompleteAsync(
        MessageInGroup[] found,
        TopicPartition partition,
        Offset offset,
        MessageStateAnswer? log,
        CancellationToken cancellationToken
    )
    {
        IEnumerable<MessageInGroup> groups = found.Select(state =>
            state.IsQueued && IsUndeliverable(log!, state.Group)
                ? state with
                {
                    State = "skipped",
                    RetryAt = null,
                    ThrottledBy = null,
                }
                : state
        );
        if (!Array.Exists(found, static state => state.State == Done))
        {
            return groups;
        }

        IReadOnlyList<SkippingReset> skips = await broker.Api.Traces.FindSkipsAsync(partition, offset, cancellationToken);
        Func<string, string> outcomeIn = await FindOutcomesAsync(partition, offset, cancellationToken);
        return groups.Select(state =>
            state.State != Done ? state
            : skips.FirstOrDefault(skip => skip.Group == state.Group) is { } reset
                ? state with
                {
                    Outcome = "skipped",
                    SkippedAt = reset.Time.Value,
                    SkippedBy = reset.By,
                }
            : state with { Outcome = state.Outcome ?? outcomeIn(state.Group) }
        );
    }

    /// <summary>Returns the state of a message in the log, without the groups.</summary>
    public async ValueTask<Result<MessageStateAnswer>> LogStateAsync(
        TopicPartition partition,
        Offset offset,
        CancellationToken cancellationToken
    )
    {
        if (!(await rest.Partitions.OffsetsAsync(partition, cancellationToken)).TryGet(out PartitionOffsets range, out Error error))
        {
            return error;
        }

        MessageStateAnswer state = new()
        {
            State = "missing",
            LogStartOffset = range.LogStart.Value,
            HighWatermark = range.HighWatermark.Value,
            Groups = [],
        };
        if (offset < range.LogStart)
        {
            return state with { State = "removed" };
        }

        if (offset >= range.LastStable)
        {
            return state with { State = offset < range.HighWatermark ? "undecided" : "beyond" };
        }

        if ((await broker.Api.Delayed.GetAsync(partition, offset, cancellationToken)).TryGet(out WaitingMessage waiting, out _))
        {
            return state with { State = "scheduled", DeliverAt = waiting.DeliverAt.Value };
        }

        using FetchResult read = await rest.Partitions.FetchAsync(new FetchRequest(partition, offset, 1, TimeSpan.Zero), cancellationToken);
        if (!read.IsOk)
        {
            return read.Error;
        }

        if (
            StoredRecord.TrySelect(
                read,
                offset,
                (record, _) =>
                    RecordTtl.IsExpired(record, rest.Now) && RecordTtl.TryGet(record, out long life) ? record.Timestamp.Value + life : 0,
                out long expired
            )
        )
        {
            state = state with
            {
                Recipient = RecipientOf(read, offset) is { } stored
                    ? RenamedTopics.RecipientOf(broker.Image, partition.Topic, stored)
                    : null,
            };
            return expired > 0 ? state with { State = "expired", ExpiredAt = expired } : state with { State = "readable" };
        }

        // Below the last stable offset, only aborted messages are hidden from read-committed consumers.
        using FetchResult all = await rest.Partitions.FetchAsync(
            new FetchRequest(partition, offset, 1, TimeSpan.Zero) { MayReadUncommitted = true },
            cancellationToken
        );
        return !all.IsOk ? all.Error
            : StoredRecord.TrySelect(all, offset, static (_, _) => true, out _) ? state with { State = "aborted" }
            : state;
    }

    /// <summary>Returns whether a group that has not settled a message will never receive it.</summary>
    private bool IsUndeliverable(MessageStateAnswer log, string group)
    {
        GroupImage? image = broker.Image.TryGetGroup(group, out GroupImage? found) ? found : null;
        return log.State is "removed" or "missing"
            || (log.State == "expired" && image?.Protocol is null) // a Kafka consumer receives expired messages
            || (log.State == "aborted" && image is { Protocol: null, Settings: null or { ReadUncommitted: false } })
            || (log.Recipient is { } recipient && recipient != TenantName.Unqualified(group));
    }

    /// <summary>
    /// Returns a function that gives the outcome of a settled message in a group. Only the trace tells an acknowledged message from a
    /// skipped one.
    /// </summary>
    private async ValueTask<Func<string, string>> FindOutcomesAsync(
        TopicPartition partition,
        Offset offset,
        CancellationToken cancellationToken
    )
    {
        string name = broker.Image.TryGetTopic(partition.Topic, out TopicImage? topic) ? topic.Name : string.Empty;
        TraceLocation location = new(name, partition.Partition, offset);
        TraceSearch search = new()
        {
            Topic = location.Topic,
            Partition = location.Partition,
            Offset = offset,
            Limit = 1,
        };
        TraceQueryResult found = await broker.Api.Traces.SearchAsync(search, cancellationToken);
        TraceEvent[] events = [.. found.Messages.SelectMany(static trace => trace.Events).Where(one => one.Place == location)];
        IReadOnlyList<SkippingReset> rewinds = await broker.Api.Traces.FindRewindsAsync(partition, offset, cancellationToken);
        return group =>
        {
            // An earlier group may have had the same name.
            UnixMillis created = broker.Image.TryGetGroup(group, out GroupImage? image) ? image.Created : UnixMillis.None;
            TraceEvent? last = Array.FindLast(events, one => one.Group == group && one.Time >= created);
            if (last is not null && rewinds.Any(reset => reset.Group == group && reset.Time > last.Time))
            {
                return "replayed";
            }

            return last?.Step switch
            {
                TraceStep.Acked => "acked",
                TraceStep.DeadLettered => "dead-lettered",
                TraceStep.Discarded => "discarded",
                TraceStep.Redriven => "redriven",
                _ => Unknown,
            };
        };
    }

    private static string? RecipientOf(FetchResult read, Offset offset)
    {
        foreach (BufferSlice slice in read.Slices)
        {
            foreach (ReadOnlySpan<byte> batch in new RecordBatchSequence(slice.Span))
            {
                if (new RecordBatchHeader(batch).NextOffset > offset)
                {
                    return TargetedBatch.GroupOf(batch);
                }
            }
        }

        return null;
    }
}
