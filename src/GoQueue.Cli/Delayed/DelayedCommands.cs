using System.CommandLine;
using System.Globalization;
using System.Text.Json.Nodes;
using GoQueue.Cli.Failures;
using GoQueue.Cli.Hosting;
using GoQueue.Cli.Messages;
using GoQueue.Cli.Output;
using GoQueue.Cli.Values;
using GoQueue.Cli.Plans;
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
            new Command("delayed", "Delayed messages that wait for their time."),
            new CommandText("They are published with goqueue produce --delay or --deliver-at. Partition and offset name one until it is delivered, and so does its schedule key if it was given one."));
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
            new Command("stats", "Show how many messages wait and were delivered, and how late.") { topic },
            new CommandText("Lateness counts since the leaders of the partitions began.", ("goqueue delayed stats orders", "of all partitions together")),
            session => session.WithClientAsync(async client =>
            {
                string name = session.Get(topic);
                DelayStatistics found = await client.Delayed.DescribeAsync(name, session.Cancel);
                ResultTable table = new ResultTable("PENDING", "DELIVERED", "LATE-P50", "LATE-P99", "LATE-MAX").AlignRight("PENDING", "DELIVERED", "LATE-P50", "LATE-P99", "LATE-MAX");
                table.Add(Text(found.Pending), Text(found.Delivered), DurationText.Format(found.LatenessP50), DurationText.Format(found.LatenessP99), DurationText.Format(found.LatenessMax));
                JsonObject lateness = new() { ["p50Ms"] = found.LatenessP50.TotalMilliseconds, ["p99Ms"] = found.LatenessP99.TotalMilliseconds, ["maxMs"] = found.LatenessMax.TotalMilliseconds };
                session.Results.Write(new CommandResult(new JsonObject { ["topic"] = name, ["pending"] = found.Pending, ["delivered"] = found.Delivered, ["lateness"] = lateness }, table));
                return ExitCode.Ok;
            }));
    }

    private static void AddList(CommandTree tree, Command group)
    {
        Argument<string> topic = tree.ExistingTopic();
        Option<long?> max = OptionOf.Whole("--max", [], "Show so many at most. Default 20.", "COUNT", 0, 10_000);
        tree.Add(
            group,
            new Command("list", "Show the next messages that are due, and how many wait.") { topic, max },
            new CommandText(string.Empty, ("goqueue delayed list orders", "the next twenty")),
            session => session.WithClientAsync(async client =>
            {
                string name = session.Get(topic);
                IReadOnlyList<WaitingMessage> messages = await client.Delayed.ListAsync(name, (int)(session.Get(max) ?? 20), session.Cancel);
                long count = await client.Delayed.CountAsync(name, session.Cancel);
                ResultTable table = new ResultTable("DELIVER-AT", "PARTITION", "OFFSET", "PRODUCER", "KEY", "VALUE").AlignRight("PARTITION", "OFFSET");
                JsonArray list = [];
                foreach (WaitingMessage message in messages)
                {
                    string deliverAt = InstantText.Format(message.DeliverAt.ToUnixTimeMilliseconds());
                    table.Add(deliverAt, Text(message.Partition), Text(message.Offset), Short(message.Producer), Short(message.KeyText), Short(message.ValueText));
                    JsonObject document = MessageJson.Of(PrintedMessage.Of(message));
                    document["deliverAt"] = deliverAt;
                    document["producer"] = message.Producer;
                    list.Add((JsonNode)document);
                }

                session.Results.Write(new CommandResult(new JsonObject { ["topic"] = name, ["count"] = count, ["messages"] = list }, table));
                session.Notices.Say(string.Create(CultureInfo.InvariantCulture, $"{count} {(count == 1 ? "message waits" : "messages wait")}"));
                return ExitCode.Ok;
            }));
    }

    private static void AddCancel(CommandTree tree, Command group)
    {
        Argument<string> topic = tree.ExistingTopic();
        Argument<string[]> place = new("place") { Description = "Its partition and offset, as produce or delayed list showed them.", Arity = new ArgumentArity(0, 2) };
        Option<string?> scheduleKey = Key();
        Command command = new("cancel", "Never deliver a message.") { topic, place, scheduleKey };
        PlanOptions plans = PlanOptions.Of(command);
        tree.Add(
            group,
            command,
            new CommandText(
                string.Empty,
                ("goqueue delayed cancel orders 2 41", "the message of partition 2 that was published at offset 41"),
                ("goqueue delayed cancel orders --schedule-key reminder-17", "the one that waits under this schedule key")),
            session => session.WithClientAsync(async client =>
            {
                (string name, string? key) = (session.Get(topic), session.Get(scheduleKey));
                (int partition, long offset) = Place(session.Get(place), key);
                DelayedCancelRequest request = plans.Ask(session, new DelayedCancelRequest { Topic = name, Partition = partition, Offset = offset, ScheduleKey = key ?? string.Empty });
                return await ChangeAsync(session, async () => await client.Delayed.CancelAsync(request, session.Cancel), "cancelled");
            }));
    }

    private static void AddMove(CommandTree tree, Command group)
    {
        Argument<string> topic = tree.ExistingTopic();
        Argument<string[]> words = new("place-and-time") { Description = "Its partition and offset, then its new time: RFC 3339, ms since 1970, or now.", Arity = new ArgumentArity(1, 3) };
        Option<string?> scheduleKey = Key();
        Command command = new("move", "Deliver a message at another time.") { topic, words, scheduleKey };
        PlanOptions plans = PlanOptions.Of(command);
        tree.Add(
            group,
            command,
            new CommandText(
                string.Empty,
                ("goqueue delayed move orders 2 41 2026-01-31T12:00:00Z", "then"),
                ("goqueue delayed move orders now --schedule-key reminder-17", "at once")),
            session => session.WithClientAsync(async client =>
            {
                (string name, string? key) = (session.Get(topic), session.Get(scheduleKey));
                (int partition, long offset) = Place(session.Get(words)[..^1], key);
                long time = Math.Max(0, DeliveryTime.Read(session, session.Get(words)[^1]).ToUnixTimeMilliseconds());
                DelayedMoveRequest request = plans.Ask(session, new DelayedMoveRequest { Topic = name, Partition = partition, Offset = offset, ScheduleKey = key ?? string.Empty, DeliverAtMs = time });
                return await ChangeAsync(session, async () => await client.Delayed.MoveAsync(request, session.Cancel), "moved");
            }));
    }

    private static Option<string?> Key() => OptionOf.Text("--schedule-key", "Instead of partition and offset: the key that it was published with.", "KEY");

    /// <exception cref="CommandFailure">It is not said which message is meant.</exception>
    private static (int Partition, long Offset) Place(string[] words, string? key) => (words, key) switch
    {
        ([], not null) => default,
        ([var partition, var offset], null) when int.TryParse(partition, NumberStyles.None, CultureInfo.InvariantCulture, out int number)
            && long.TryParse(offset, NumberStyles.None, CultureInfo.InvariantCulture, out long at) => (number, at),
        _ => throw CommandFailure.Usage("it is not said which message", "give its partition and offset, two numbers, or its --schedule-key"),
    };

    private static async Task<ExitCode> ChangeAsync(Session session, Func<Task<IPlannedResponse>> change, string what)
    {
        try
        {
            if (!PlanOptions.Show(session, await change()))
            {
                session.Notices.Say($"{what}");
            }

            return ExitCode.Ok;
        }
        catch (GoQueueException gone) when (gone.Code == ErrorCode.AlreadyDelivered)
        {
            throw CommandFailure.Refused("the message does not wait any more", "it was delivered, or cancelled before; see goqueue delayed list");
        }
    }

    private static string Text(long number) => number.ToString(CultureInfo.InvariantCulture);

    private static string Short(string? text) => text is null ? "-" : text.Length <= 60 ? text : text[..59] + "…";
}
