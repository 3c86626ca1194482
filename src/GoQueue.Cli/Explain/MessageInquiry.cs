using System.Globalization;
using System.Text;
using GoQueue.Cli.Groups;
using GoQueue.Cli.Output;
using GoQueue.Cli.Values;
using GoQueue.Client;
using GoQueue.Core;
using GoQueue.Core.Records;

namespace GoQueue.Cli.Explain;

/// <summary>Determines the state of one message from ordinary broker responses.</summary>
internal sealed class MessageInquiry(GoQueueClient client, string topic, int partition, long offset, CancellationToken cancel)
{
    private const int MaxConcurrentQueries = 16;

    private readonly PartitionName partitionName = new(topic, partition);
    private ConsumedMessage? message;
    private bool isReadable;

    /// <summary>Why no group can receive the message any more; null if a group still can.</summary>
    private string? undeliverable;

    /// <summary>Looks the message up in the log. Call this first; the other queries use its result.</summary>
    public async Task<Finding> AskLogAsync()
    {
        PartitionOffsets range = await client.Admin.GetOffsetsAsync(topic, partition, null, cancel);
        isReadable = offset < range.HighWatermark;
        if (!isReadable)
        {
            return new Finding(
                "not yet readable",
                $"the high watermark is {range.HighWatermark}; later offsets are not written or not sufficiently replicated yet"
            );
        }

        if (offset < range.LogStart)
        {
            undeliverable = "it was removed from the log";
            return new Finding("removed", $"retention or compaction has moved the start of the partition to {range.LogStart}");
        }

        message = await ReadAsync(Isolation.Committed);
        if (message is null)
        {
            if (await client.Delayed.GetAsync(topic, partition, offset, cancel) is { } waiting)
            {
                return new Finding(
                    "waiting",
                    $"published at {Text(waiting.PublishedAt)} to be delivered at {Text(waiting.DeliverAt)}"
                        + $"{DelayText.Origin(waiting.Headers)}; it gets a new offset on delivery"
                );
            }

            if (offset < range.LastStable && await ReadAsync(Isolation.Uncommitted) is not null)
            {
                return new Finding("aborted", "its transaction was aborted; read-committed consumers skip it");
            }

            if (offset < range.LastStable)
            {
                undeliverable = "the log has no message at this offset";
            }

            return new Finding(
                "no message",
                "this offset has no message: it holds an internal record, or compaction has removed the message"
            );
        }

        if (ExpiresAt(message) is { } at && at <= DateTimeOffset.UtcNow)
        {
            undeliverable = "it has expired";
            return new Finding("expired", $"its {RecordTtl.HeaderName} expired at {Text(at)}; consumers skip it");
        }

        return new Finding(
            "readable",
            $"published at {Text(message.Timestamp)}, leader epoch {message.LeaderEpoch}, key {message.KeyText ?? "none"}, "
                + $"{message.Value?.Length ?? 0} bytes, priority {PriorityText.Format(message.Priority)}"
                + $"{Owner(message)}{DelayText.Of(message)}"
        );
    }

    /// <summary>Lists the groups that may consume the partition. Describing any other group would query every topic.</summary>
    public async Task<IEnumerable<string>> GroupsAsync()
    {
        HashSet<string> withMembers =
        [
            .. (await client.Groups.ListAsync(cancel)).Where(static group => group.Members > 0).Select(static group => group.Name),
        ];
        List<string> names = [];
        foreach (string[] some in (await GroupNames.ListAsync(client, [topic], cancel)).Chunk(MaxConcurrentQueries))
        {
            bool[] reads = await Task.WhenAll(some.Select(async name => withMembers.Contains(name) || await HasOffsetAsync(name)));
            names.AddRange(some.Where((_, i) => reads[i]));
        }

        return names;
    }

    /// <summary>Null when the group does not read the topic.</summary>
    public async Task<Finding?> AskGroupAsync(string name)
    {
        ConsumerGroupDescription group = await client.Groups.DescribeAsync(name, cancel);
        if (group.Positions.FirstOrDefault(position => position.Partition == partitionName) is not { } position)
        {
            return null;
        }

        if (position.Error is { } unknown)
        {
            return new Finding("unknown", $"the partition leader does not respond: {unknown}");
        }

        // After an offset reset, a dead letter can belong to an earlier delivery.
        ConsumerGroupMessage state = await client.Groups.DescribeMessageAsync(name, partitionName, offset, cancel);
        bool mayBeDeadLettered = state is { State: ConsumerGroupMessageState.Done, Outcome: not ("acked" or "replayed") };
        if (mayBeDeadLettered && await FindDeadLetterAsync(name, group.Settings?.DeadLetterTopic) is { } deadLetter)
        {
            return new Finding(
                "dead-lettered",
                $"dead-lettered after {deadLetter.Attempts} {(deadLetter.Attempts == 1 ? "attempt" : "attempts")}: "
                    + $"{TerminalText.FirstLine(deadLetter.Reason)}; the copy is at offset {deadLetter.Message.Offset} "
                    + $"of {deadLetter.Message.Topic}/{deadLetter.Message.Partition}"
            );
        }

        if (state is { IsBeforeFilterChange: true, SkippedAt: null, Outcome: null or "unknown" })
        {
            return new Finding(
                "settled",
                "the group's filter has changed since; the broker does not know whether the message was delivered or skipped"
            );
        }

        if (group.Settings?.Filter is { } filter && state is { IsFiltered: true, Outcome: not "acked" })
        {
            return new Finding("filtered", $"it does not match the group's current filter: {filter.ReplaceLineEndings(" ")}");
        }

        return position.Committed is { } committed
            ? Describe(group, position, committed, state)
            : new Finding("not read yet", "the group has no committed offset in this partition");
    }

    private Finding Describe(ConsumerGroupDescription group, ConsumerGroupPosition position, long committed, ConsumerGroupMessage one)
    {
        string paused = group.State == ConsumerGroupState.Paused ? "; the group is paused" : string.Empty;
        if (offset < committed || one.State == ConsumerGroupMessageState.Done)
        {
            return Passed(one, committed);
        }

        if (undeliverable is not null && one.State == ConsumerGroupMessageState.InWork)
        {
            return new Finding("in work", $"{LeaseOf(one)}; {undeliverable}");
        }

        if (undeliverable is not null || one.State == ConsumerGroupMessageState.Skipped)
        {
            string cause = undeliverable ?? (message is null ? "its transaction was aborted" : "it was redriven to another group");
            return new Finding("skipped", $"the group has not settled it and will not receive it: {cause}");
        }

        if (!isReadable || message is null)
        {
            return new Finding(
                "not delivered yet",
                $"{(isReadable ? "there is nothing to deliver at this offset" : "it is not readable yet")}{paused}"
            );
        }

        string refused = position.DeadLetterError is { } reason ? $"; dead-lettering failed and will be retried: {reason}" : string.Empty;
        string facts = $"lag {position.Lag} from offset {committed}, {position.InFlight} in flight{paused}{refused}";
        return one.State switch
        {
            ConsumerGroupMessageState.InWork => new Finding("in work", $"{LeaseOf(one)}; {facts}"),
            _ when one.ThrottledBy is { } limit && !(one.RetryAt > DateTimeOffset.UtcNow) => new Finding(
                "throttled",
                $"it waits for {GroupSettingsResult.DescribeLimit(limit, group.Settings)}; {facts}"
            ),
            _ when one.IsSnoozed => new Finding("delayed", $"a consumer snoozed it until {Text(one.RetryAt ?? default)}; {facts}"),
            ConsumerGroupMessageState.Retrying => new Finding(
                "waiting",
                $"it failed {one.Attempt} {(one.Attempt == 1 ? "time" : "times")} and can be redelivered from {Text(one.RetryAt ?? default)}; {facts}"
            ),
            _ => new Finding("waiting", $"it was not delivered yet; {facts}"),
        };
    }

    private async Task<bool> HasOffsetAsync(string group)
    {
        try
        {
            ConsumerGroupMessage state = await client.Groups.DescribeMessageAsync(group, partitionName, offset, cancel);
            return state.State != ConsumerGroupMessageState.NotRead;
        }
        catch (GoQueueException deleted) when (deleted.Code == ErrorCode.UnknownGroup)
        {
            return false;
        }
    }

    private Finding Passed(ConsumerGroupMessage done, long committed)
    {
        if (message is not null && done.SkippedAt is { } at)
        {
            return new Finding(
                "skipped",
                $"{(done.SkippedBy is { } who ? $"{who}'s" : "an")} offset reset moved the group past it at {Text(at)}"
            );
        }

        string position = $"the committed offset is {committed}";
        return done.Outcome switch
        {
            "acked" => new Finding("settled", $"the group acknowledged it; {position}"),
            "replayed" => new Finding(
                "settled",
                $"{position}; the group passed it again after an offset reset, and the broker does not know with which outcome"
            ),
            "redriven" => new Finding("settled", $"it was redriven; {position}"),
            "dead-lettered" => new Finding("dead-lettered", $"the dead-letter topic does not have the copy; {position}"),
            "cancelled" => new Finding("cancelled", $"the job was cancelled on request; {position}"),
            "discarded" => new Finding("discarded", $"the group dropped it without a dead letter; {position}"),
            _ => new Finding(
                "settled",
                $"{position}; without a trace, the broker does not know whether the group processed or skipped it, for example by a purge "
                    + "or its start position"
            ),
        };
    }

    private static string LeaseOf(ConsumerGroupMessage leased) =>
        $"leased to {leased.Consumer ?? "a consumer"}{Left(leased.LeaseLeft)}, attempt {leased.Attempt}";

    private static string Left(TimeSpan? lease) =>
        lease is { } left ? $" for another {DurationText.Format(TimeSpan.FromSeconds(Math.Ceiling(left.TotalSeconds)))}" : string.Empty;

    private async Task<ConsumedMessage?> ReadAsync(Isolation isolation)
    {
        await using GoQueueConsumer reader = client.CreateConsumer(
            new ConsumerOptions
            {
                Topic = topic,
                Partitions = [partition],
                StartOffsets = new Dictionary<int, long> { [partition] = offset },
                StopAtEnd = true,
                IncludeExpired = true,
                Isolation = isolation,
            }
        );
        await foreach (ConsumedMessage first in reader.ReadAsync(cancel))
        {
            return first.Offset == offset ? first : null;
        }

        return null;
    }

    /// <summary>Finds the dead-lettered copy. It keeps the original timestamp, so the search starts at that time.</summary>
    private async Task<DeadLetter?> FindDeadLetterAsync(string group, string? groupTopic)
    {
        await using GoQueueConsumer reader = client.CreateConsumer(
            new ConsumerOptions
            {
                Topic = groupTopic is not null && groupTopic != topic ? groupTopic : $"{topic}.dlq",
                Start = message is null ? StartPosition.Earliest : StartPosition.AtTime(message.Timestamp),
                StopAtEnd = true,
            }
        );
        try
        {
            await foreach (ConsumedMessage one in reader.ReadAsync(cancel))
            {
                DeadLetter deadLetter = new(one);
                if (deadLetter.Source == partitionName && deadLetter.SourceOffset == offset && deadLetter.Group == group)
                {
                    return deadLetter;
                }
            }
        }
        catch (GoQueueException none) when (none.Code is ErrorCode.UnknownTopic or ErrorCode.InvalidTopicName)
        {
            // No message of this topic has been dead-lettered.
        }

        return null;
    }

    private static string Owner(ConsumedMessage message) =>
        message.Headers.LastOrDefault(header => header.Key == FairnessKey.HeaderName) is { Key: not null } header
            ? $", fairness key {Encoding.UTF8.GetString(header.Value.Span)}"
            : string.Empty;

    private static DateTimeOffset? ExpiresAt(ConsumedMessage message) =>
        message.Headers.LastOrDefault(header => header.Key == RecordTtl.HeaderName) is { Key: not null } header
        && long.TryParse(Encoding.UTF8.GetString(header.Value.Span), NumberStyles.None, CultureInfo.InvariantCulture, out long millis)
        && millis < TimeSpan.MaxValue.TotalMilliseconds
        && DateTimeOffset.MaxValue - message.Timestamp > TimeSpan.FromMilliseconds(millis)
            ? message.Timestamp + TimeSpan.FromMilliseconds(millis)
            : null;

    private static string Text(DateTimeOffset time) => InstantText.Format(time.ToUnixTimeMilliseconds());
}
