using System.CommandLine;
using System.Globalization;
using GoQueue.Cli.Failures;
using GoQueue.Cli.Hosting;
using GoQueue.Cli.Messages;
using GoQueue.Cli.Topics;
using GoQueue.Client;

namespace GoQueue.Cli.Consume;

/// <summary>Declares and interprets the options of <c>goqueue consume</c>.</summary>
internal sealed class ConsumeOptions
{
    public Option<string[]> Partitions { get; } = OptionOf.Texts("--partition", ["-p"], "Consume only this partition.", "NUMBER");

    public Option<bool> FromBeginning { get; } = OptionOf.Flag("--from-beginning", "Start at the oldest message.");

    public Option<string?> Offset { get; } =
        OptionOf.Text("--offset", "Start at this offset in each partition. Use -N for the last N messages, or end.", "OFFSET");

    public Option<string?> FromTime { get; } =
        OptionOf.Text(
            "--from-time",
            "Start at the first message at or after this time: RFC 3339, Unix milliseconds, or relative (-1h).",
            "TIME"
        );

    public Option<bool> Follow { get; } = OptionOf.Flag("--follow", "Keep waiting for new messages.");

    public Option<long?> Max { get; } = OptionOf.Whole("--max", [], "Exit after this many messages.", "COUNT", 1, long.MaxValue);

    public Option<string?> Format { get; } =
        OptionOf.Text("--format", "Output format of each message; see below. Default: '%v\\n'.", "FORMAT");

    public Option<bool> Decode { get; } =
        OptionOf.Flag("--decode", "Decode values that have a schema ID to JSON. Other values are printed unchanged.");

    public Option<string?> Key { get; } = OptionOf.Text("--key", "Print only messages with this key.", "KEY");

    public Option<string[]> Headers { get; } =
        OptionOf.Texts("--header", ["-H"], "Print only messages with this header and, if given, this value.", "NAME[=VALUE]");

    public Option<TimeSpan?> IdleTimeout { get; } = OptionOf.Duration("--timeout", "Exit if no message arrives for this long.");

    public Option<string?> Rack { get; } =
        OptionOf.Text("--rack", "Read from in-sync replicas in this rack, if there are any, instead of from the leaders.", "NAME");

    public Option<TruncationPolicy?> OnTruncation { get; } =
        OptionOf.Choice(
            "--on-truncation",
            [],
            "What to do if an unclean election truncates messages that were already printed, or the topic is re-created: fail, or continue "
                + "from the offset where the log diverges. Default: fail.",
            ("fail", TruncationPolicy.Fail),
            ("continue", TruncationPolicy.Continue)
        );

    public Option<Isolation?> Isolation { get; } =
        OptionOf.Choice(
            "--isolation",
            [],
            "Isolation level. uncommitted also returns messages of open and aborted transactions. Default: committed.",
            ("committed", Client.Isolation.Committed),
            ("uncommitted", Client.Isolation.Uncommitted)
        );

    public Option<string?> Group { get; } = OptionOf.Text("--group", "Consume as a member of this consumer group; see below.", "GROUP");

    public Option<Acknowledging?> Acknowledge { get; } =
        OptionOf.Choice<Acknowledging>(
            "--ack",
            [],
            "With --group: auto acknowledges printed messages; none releases all messages on exit. Default: auto.",
            ("auto", Acknowledging.Auto),
            ("none", Acknowledging.None)
        );

    public Option<TimeSpan?> Visibility { get; } =
        OptionOf.Duration(
            "--visibility",
            "With --group: visibility timeout, after which messages are redelivered if this process dies. Default: the topic's setting, "
                + "usually 30s."
        );

    public Option<bool> Exclusive { get; } =
        OptionOf.Flag("--exclusive", "With --group: assign each partition to one consumer, which reads it in order.");

    public Option<bool> Single { get; } =
        OptionOf.Flag("--single", "With --group: one active consumer reads all partitions, and a standby takes over if it fails.");

    public Option<bool> KeyOrder { get; } =
        OptionOf.Flag(
            "--key-order",
            "With --group: deliver the messages of each key in order, holding later ones while earlier ones are in flight. Fixed when the "
                + "group is created."
        );

    public IEnumerable<Option> All =>
        [
            Partitions,
            FromBeginning,
            Offset,
            FromTime,
            Follow,
            Max,
            Key,
            Headers,
            Format,
            Decode,
            IdleTimeout,
            Rack,
            OnTruncation,
            Isolation,
            Group,
            Acknowledge,
            Visibility,
            Exclusive,
            Single,
            KeyOrder,
        ];

    /// <exception cref="CommandFailure">The format string is invalid.</exception>
    public MessageFormat ReadFormat(Session session)
    {
        if (session.Get(Format) is not { } text)
        {
            return MessageFormat.Default;
        }

        return MessageFormat.TryParse(text, out MessageFormat format, out string error)
            ? format
            : throw CommandFailure.Usage($"invalid --format: {error}", "see `goqueue consume --help`");
    }

    public MessageFilter Filter(Session session) => new(session.Get(Key), session.Get(Headers)!);

    /// <summary>Builds the options of a group consumer.</summary>
    /// <exception cref="CommandFailure">An option cannot be used with a group.</exception>
    public GroupConsumerOptions ForGroup(Session session, string topic, string group)
    {
        foreach (Option option in new Option[] { Partitions, Offset, FromTime, Key, Headers, Rack, OnTruncation, Isolation })
        {
            session.Exclusive(Group, option);
        }

        session.Exclusive(Exclusive, Visibility);
        session.Exclusive(Single, Visibility);
        bool isSingle = session.Get(Single);
        return new GroupConsumerOptions
        {
            Group = group,
            Topics = [topic],
            Type = isSingle || session.Get(Exclusive) ? ConsumerGroupType.Exclusive : ConsumerGroupType.Shared,
            Assignor = isSingle ? PartitionAssignor.Single : PartitionAssignor.Sticky,
            KeepKeyOrder = session.Get(KeyOrder),
            Visibility = session.Get(Visibility),
            Start = session.Get(Follow) && !session.Get(FromBeginning) ? StartPosition.Latest : StartPosition.Earliest,
            OnSettleFailed = failure =>
                session.Notices.Info(
                    $"goqueue: {failure.Count} message(s) from offset {failure.FirstOffset} of {failure.Partition} may be redelivered: "
                        + $"{failure.Reason.Detail}"
                ),
        };
    }

    /// <summary>Builds the consumer options, without the start offsets of a numeric --offset.</summary>
    public ConsumerOptions ForConsumer(Session session, string topic)
    {
        session.Exclusive(FromBeginning, Offset);
        session.Exclusive(FromBeginning, FromTime);
        session.Exclusive(Offset, FromTime);
        bool follow = session.Get(Follow);
        return new()
        {
            Topic = topic,
            Partitions = ReadPartitions(session),
            StopAtEnd = !follow,
            Rack = session.Get(Rack) is { Length: > 0 } rack ? rack : null,
            Isolation = session.Get(Isolation) ?? Client.Isolation.Committed,
            OnTruncated = session.Get(OnTruncation) ?? TruncationPolicy.Fail,
            OnTruncation = lost => ReportTruncation(session, lost),
            Start = (session.Get(Offset)?.ToLowerInvariant(), session.Get(FromTime)) switch
            {
                ("end" or "latest", _) => StartPosition.Latest,
                ("beginning" or "earliest", _) => StartPosition.Earliest,
                (_, { } time) => StartPosition.AtTime(OffsetsCommand.ReadTime(session, time)),
                _ => follow && !session.Get(FromBeginning) ? StartPosition.Latest : StartPosition.Earliest,
            },
        };
    }

    /// <summary>Returns the value of --offset if it is a number.</summary>
    public long? ReadOffset(Session session) =>
        session.Get(Offset)?.ToLowerInvariant() switch
        {
            null or "end" or "latest" or "beginning" or "earliest" => null,
            var text when long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out long offset) => offset,
            _ => throw CommandFailure.Usage(
                $"'{session.Get(Offset)}' (--offset) is not a valid offset",
                "use a number, -N for the last N messages, beginning or end"
            ),
        };

    /// <summary>Returns each partition's start offset, capped at its high watermark. An offset of -N selects the last N messages.</summary>
    /// <exception cref="CommandFailure">No partition reaches the offset.</exception>
    public static async Task<Dictionary<int, long>> StartsAsync(ConsumerOptions options, Session session, GoQueueClient client, long offset)
    {
        IReadOnlyList<int> partitions = options.Partitions
            ?? [.. (await client.Admin.DescribeTopicAsync(options.Topic, session.Cancel)).Partitions.Select(partition => partition.Index)];
        Dictionary<int, long> starts = [];
        List<string> beyond = [];
        foreach (int partition in partitions)
        {
            PartitionOffsets offsets = await client.Admin.GetOffsetsAsync(options.Topic, partition, null, session.Cancel);
            starts[partition] =
                offset < 0 ? Math.Max(offsets.LogStart, offsets.HighWatermark + offset) : Math.Min(offset, offsets.HighWatermark);
            if (offset > offsets.HighWatermark)
            {
                beyond.Add($"partition {partition} ends at {offsets.HighWatermark}");
            }
        }

        if (beyond.Count == partitions.Count)
        {
            throw CommandFailure.Refused(
                $"offset {offset} is beyond the end of {options.Topic}: {string.Join(", ", beyond)}",
                $"check the available offsets with `goqueue offsets {options.Topic}`, or start at the end with --offset end"
            );
        }

        beyond.ForEach(end => session.Notices.Info($"goqueue: {end}, before offset {offset}; starting at its end"));
        return starts;
    }

    /// <summary>Reports a log truncation. Flushes standard output first, so that the notice appears between the right messages.</summary>
    private static void ReportTruncation(Session session, LogTruncation lost)
    {
        session.Streams.Output.Flush();
        session.Notices.Info(
            lost.IsOtherTopic
                ? $"goqueue: topic {lost.Topic} was deleted and re-created after offset {lost.ReadTo} of partition {lost.Partition} was read; "
                    + $"continuing with the new topic from offset {lost.DivergesAt}"
                : $"goqueue: an unclean election truncated partition {lost.Partition} from offset {lost.DivergesAt} to {lost.ReadTo}, which "
                    + $"was already read; continuing with the current log"
        );
    }

    private List<int>? ReadPartitions(Session session)
    {
        string[] texts = session.Get(Partitions)!;
        List<int> partitions = [];
        foreach (string text in texts.SelectMany(text => text.Split(',')))
        {
            partitions.Add(
                int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out int partition)
                    ? partition
                    : throw CommandFailure.Usage(
                        $"'{text}' (--partition) is not a valid partition number",
                        "partition numbers start at 0; see `goqueue topic describe`"
                    )
            );
        }

        return partitions.Count == 0 ? null : [.. partitions.Distinct()];
    }
}
