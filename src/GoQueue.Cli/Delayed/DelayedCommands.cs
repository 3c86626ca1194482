using System.CommandLine;
using System.Globalization;
using System.Text.Json.Nodes;
using GoQueue.Cli.Failures;
using GoQueue.Cli.Hosting;
using GoQueue.Cli.Messages;
using GoQueue.Cli.Output;
using GoQueue.Cli.Plans;
using GoQueue.Cli.Values;
using GoQueue.Client;
using GoQueue.Contracts.V1;
using ErrorCode = GoQueue.Core.ErrorCode;

namespace GoQueue.Cli.Delayed;

/// <summary><c>goqueue delayed</c>.</summary>
internal static class DelayedCommands
{
    public static void AddTo(CommandTree tree)
    {
        Command group = tree.AddGroup(
            null,
            new Command("delayed", "Inspect, cancel and reschedule delayed messages."),
            new CommandText(
                "Publish delayed messages with goqueue produce --delay or --deliver-at. Until a message is delivered, it is identified by "
                    + "its partition and offset, or by its schedule key if it has one."
            )
        );
        AddList(tree, group);
        AddCancel(tree, group);
        AddMove(tree, group);
        AddStats(tree, group);
    }

    private static void AddStats(CommandTree tree, Command group)
    {
        Argument<string> topic = tree.ExistingTopic();
        tree.Add(
            group,
            new Command("stats", "Show the number of pending and delivered messages, and the delivery lateness.") { topic },
            new CommandText(
                "Lateness statistics restart when a partition's leader changes.",
                ("goqueue delayed stats orders", "show totals over all partitions")
            ),
            session =>
                session.WithClientAsync(async client =>
                {
                    string name = session.Get(topic);
                    DelayStatistics found = await client.Delayed.DescribeAsync(name, session.Cancel);
                    ResultTable table = new ResultTable("PENDING", "DELIVERED", "LATE-P50", "LATE-P99", "LATE-MAX").AlignRight(
                        "PENDING",
                        "DELIVERED",
                        "LATE-P50",
                        "LATE-P99",
                        "LATE-MAX"
                    );
                    table.Add(
                        Text(found.Pending),
                        Text(found.Delivered),
                        DurationText.Format(found.LatenessP50),
                        DurationText.Format(found.LatenessP99),
                        DurationText.Format(found.LatenessMax)
                    );
                    JsonObject lateness = new()
                    {
                        ["p50Ms"] = found.LatenessP50.TotalMilliseconds,
                        ["p99Ms"] = found.LatenessP99.TotalMilliseconds,
                        ["maxMs"] = found.LatenessMax.TotalMilliseconds,
                    };
                    session.Results.Write(
                        new CommandResult(
                            new JsonObject
                            {
                                ["topic"] = name,
                                ["pending"] = found.Pending,
                                ["delivered"] = found.Delivered,
                                ["lateness"] = lateness,
                            }.With(found.Unavailable),
                            table
                        )
                    );
                    return session.Notices.Report(found.Unavailable);
                })
        );
    }

    private static void AddList(CommandTree tree, Command group)
    {
        Argument<string> topic = tree.ExistingTopic();
        Option<long?> max = OptionOf.Whole("--max", [], "Maximum number of messages to show. Default: 20.", "COUNT", 0, 10_000);
        tree.Add(
            group,
            new Command("list", "List the delayed messages that are due next, and count all pending ones.") { topic, max },
            new CommandText(string.Empty, ("goqueue delayed list orders", "list the next 20 messages")),
            session =>
                session.WithClientAsync(async client =>
                {
                    string name = session.Get(topic);
                    PartialList<WaitingMessage> messages = await client.Delayed.ListAvailableAsync(
                        name,
                        (int)(session.Get(max) ?? 20),
                        session.Cancel
                    );
                    long count = messages.Count;
                    ResultTable table = new ResultTable("DELIVER-AT", "PARTITION", "OFFSET", "PRODUCER", "KEY", "VALUE").AlignRight(
                        "PARTITION",
                        "OFFSET"
                    );
                    JsonArray list = [];
                    foreach (WaitingMessage message in messages.Items)
                    {
                        string deliverAt = InstantText.Format(message.DeliverAt.ToUnixTimeMilliseconds());
                        table.Add(
                            deliverAt,
                            Text(message.Partition),
                            Text(message.Offset),
                            Short(message.Producer),
                            Short(message.KeyText),
                            Short(message.ValueText)
                        );
                        JsonObject document = MessageJson.Of(PrintedMessage.Of(message));
                        document["deliverAt"] = deliverAt;
                        document["producer"] = message.Producer;
                        list.Add((JsonNode)document);
                    }

                    session.Results.Write(
                        new CommandResult(
                            new JsonObject
                            {
                                ["topic"] = name,
                                ["count"] = count,
                                ["messages"] = list,
                            }.With(messages.Unavailable),
                            table
                        )
                    );
                    session.Notices.Info(
                        string.Create(CultureInfo.InvariantCulture, $"{count} {(count == 1 ? "message pending" : "messages pending")}")
                    );
                    return session.Notices.Report(messages.Unavailable);
                })
        );
    }

    private static void AddCancel(CommandTree tree, Command group)
    {
        Argument<string> topic = tree.ExistingTopic();
        Argument<string[]> place = new("partition-and-offset")
        {
            Description = "Partition and offset of the message, as shown by produce or delayed list.",
            Arity = new ArgumentArity(0, 2),
        };
        Option<string?> scheduleKey = Key();
        Command command = new("cancel", "Cancel a delayed message.") { topic, place, scheduleKey };
        PlanOptions plans = PlanOptions.Of(command);
        tree.Add(
            group,
            command,
            new CommandText(
                string.Empty,
                ("goqueue delayed cancel orders 2 41", "cancel the message published at offset 41 of partition 2"),
                ("goqueue delayed cancel orders --schedule-key reminder-17", "cancel the message with this schedule key")
            ),
            session =>
                session.WithClientAsync(async client =>
                {
                    (string name, string? key) = (session.Get(topic), session.Get(scheduleKey));
                    (int partition, long offset) = ParsePartitionAndOffset(session.Get(place), key);
                    DelayedCancelRequest request = plans.ApplyTo(
                        session,
                        new DelayedCancelRequest
                        {
                            Topic = name,
                            Partition = partition,
                            Offset = offset,
                            ScheduleKey = key ?? string.Empty,
                        }
                    );
                    return await ChangeAsync(session, async () => await client.Delayed.CancelAsync(request, session.Cancel), "cancelled");
                })
        );
    }

    private static void AddMove(CommandTree tree, Command group)
    {
        Argument<string> topic = tree.ExistingTopic();
        Argument<string[]> words = new("partition-offset-and-time")
        {
            Description = "Partition and offset of the message, then its new delivery time: RFC 3339, Unix milliseconds, or now.",
            Arity = new ArgumentArity(1, 3),
        };
        Option<string?> scheduleKey = Key();
        Command command = new("move", "Change the delivery time of a delayed message.") { topic, words, scheduleKey };
        PlanOptions plans = PlanOptions.Of(command);
        tree.Add(
            group,
            command,
            new CommandText(
                string.Empty,
                ("goqueue delayed move orders 2 41 2026-01-31T12:00:00Z", "deliver the message at a new time"),
                ("goqueue delayed move orders now --schedule-key reminder-17", "deliver the message immediately")
            ),
            session =>
                session.WithClientAsync(async client =>
                {
                    (string name, string? key) = (session.Get(topic), session.Get(scheduleKey));
                    (int partition, long offset) = ParsePartitionAndOffset(session.Get(words)[..^1], key);
                    long time = Math.Max(0, InstantText.Read(session, session.Get(words)[^1]).ToUnixTimeMilliseconds());
                    DelayedMoveRequest request = plans.ApplyTo(
                        session,
                        new DelayedMoveRequest
                        {
                            Topic = name,
                            Partition = partition,
                            Offset = offset,
                            ScheduleKey = key ?? string.Empty,
                            DeliverAtMs = time,
                        }
                    );
                    return await ChangeAsync(session, async () => await client.Delayed.MoveAsync(request, session.Cancel), "moved");
                })
        );
    }

    private static Option<string?> Key() =>
        OptionOf.Text("--schedule-key", "Identify the message by its schedule key instead of its partition and offset.", "KEY");

    /// <exception cref="CommandFailure">The arguments do not identify a message.</exception>
    private static (int Partition, long Offset) ParsePartitionAndOffset(string[] words, string? key) =>
        (words, key) switch
        {
            ([], not null) => default,
            ([var partition, var offset], null)
                when int.TryParse(partition, NumberStyles.None, CultureInfo.InvariantCulture, out int number)
                    && long.TryParse(offset, NumberStyles.None, CultureInfo.InvariantCulture, out long at) => (number, at),
            _ => throw CommandFailure.Usage(
                "no message specified",
                "specify its partition and offset as two numbers, or use --schedule-key"
            ),
        };

    private static async Task<ExitCode> ChangeAsync(Session session, Func<Task<IPlannedResponse>> change, string what)
    {
        try
        {
            if (!PlanOptions.Show(session, await change()))
            {
                session.Notices.Info($"{what}");
            }

            return ExitCode.Ok;
        }
        catch (GoQueueException gone) when (gone.Code == ErrorCode.AlreadyDelivered)
        {
            throw CommandFailure.Refused(
                "the message is no longer pending",
                "it has already been delivered or cancelled; see `goqueue delayed list`"
            );
        }
    }

    private static string Text(long number) => number.ToString(CultureInfo.InvariantCulture);

    private static string Short(string? text) =>
        text is null ? "-"
        : text.Length <= 60 ? text
        : text[..59] + "…";
}
