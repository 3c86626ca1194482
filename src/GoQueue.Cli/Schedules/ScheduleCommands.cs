using System.CommandLine;
using System.Globalization;
using System.Text.Json.Nodes;
using GoQueue.Cli.Failures;
using GoQueue.Cli.Hosting;
using GoQueue.Cli.Output;
using GoQueue.Cli.Plans;
using GoQueue.Cli.Produce;
using GoQueue.Cli.Values;
using GoQueue.Client;
using GoQueue.Core.Records;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Cli.Schedules;

/// <summary><c>goqueue schedule</c>.</summary>
internal static class ScheduleCommands
{
    public static void AddTo(CommandTree tree)
    {
        Command group = tree.AddGroup(
            null,
            new Command("schedule", "Messages that are published again and again."),
            new CommandText("A schedule belongs to a topic and publishes its message there at every time of its rule, once each, whatever broker fails."));
        AddCreate(tree, group);
        AddList(tree, group);
        AddNext(tree, group);
        AddCancel(tree, group);
    }

    private static void AddCreate(CommandTree tree, Command group)
    {
        Argument<string> topic = tree.ExistingTopic();
        Argument<string> name = Name();
        RuleOptions rule = new();
        Option<string?> message = new("--message", "-m") { Description = "Text to publish each time.", HelpName = "TEXT", Required = true };
        Option<string?> key = OptionOf.Text("--key", "Key of the message.", "KEY");
        Option<string[]> headers = OptionOf.Texts("--header", ["-H"], "A header of the message.", "NAME=VALUE");
        Option<PriorityLane?> priority = OptionOf.Choice("--priority", [], "Priority lane. Default normal.", PriorityText.All);
        Option<long?> partition = OptionOf.Whole("--partition", ["-p"], "Publish to this partition instead of choosing by key or name.", "NUMBER", 0, int.MaxValue);
        Command command = new("create", "Publish a message again and again.") { topic, name, message, key, headers, priority, partition };
        rule.AddTo(command);
        tree.Add(
            group,
            command,
            new CommandText(
                "The same command again changes nothing. A time that the clocks leave out in spring comes when they are put ahead; one that there is twice in autumn comes once.",
                ("goqueue schedule create reports daily --cron '0 9 * * MON-FRI' --time-zone Europe/Berlin -m 'make the report'", "every weekday at nine in Berlin"),
                ("goqueue schedule create reports pulse --every 10m -m ping", "every ten minutes")),
            session => session.WithClientAsync(async client =>
            {
                ProducerMessage content = ProducerMessage.OfText(session.Get(key), session.Get(message)) with
                {
                    Headers = ProduceOptions.ReadHeaders(session.Get(headers)!),
                    Priority = session.Get(priority) ?? PriorityLane.Normal,
                    Partition = (int?)session.Get(partition),
                };
                ScheduleDescription made = await client.Schedules.CreateAsync(session.Get(topic), session.Get(name), rule.Read(session), content, session.Cancel);
                Write(session, [made], Document(made));
                session.Notices.Say($"schedule {made.Name} publishes to {made.Topic}, next at {Text(made.NextRun)}");
                return ExitCode.Ok;
            }));
    }

    private static void AddList(CommandTree tree, Command group)
    {
        Argument<string?> topic = new("topic") { Description = "Name of the topic; without it, the schedules of all topics.", Arity = ArgumentArity.ZeroOrOne };
        tree.Add(
            group,
            new Command("list", "Show schedules and when each publishes next.") { topic },
            new CommandText(string.Empty, ("goqueue schedule list", "of all topics"), ("goqueue schedule list reports", "of one topic")),
            session => session.WithClientAsync(async client =>
            {
                List<ScheduleDescription> found = [];
                foreach (string name in session.Find(topic) is { } only ? [only] : (await client.Admin.ListTopicsAsync(session.Cancel)).Select(static one => one.Name))
                {
                    found.AddRange(await client.Schedules.ListAsync(name, session.Cancel));
                }

                Write(session, found, new JsonObject { ["schedules"] = new JsonArray([.. found.Select(Document)]) });
                return ExitCode.Ok;
            }));
    }

    private static void AddNext(CommandTree tree, Command group)
    {
        Argument<string?> topic = new("topic") { Description = "Name of the topic. Without it, give a rule to try.", Arity = ArgumentArity.ZeroOrOne };
        Argument<string?> name = new("name") { Description = "Name of the schedule.", Arity = ArgumentArity.ZeroOrOne };
        RuleOptions rule = new();
        Option<long?> count = OptionOf.Whole("--count", ["-n"], "Show so many. Default 10.", "COUNT", 1, 1000);
        Command command = new("next", "Show the next times of a schedule, or of a rule that there is no schedule for yet.") { topic, name, count };
        rule.AddTo(command);
        tree.Add(
            group,
            command,
            new CommandText(
                string.Empty,
                ("goqueue schedule next reports daily", "when the schedule publishes"),
                ("goqueue schedule next --cron '0 9 * * MON-FRI' --time-zone Europe/Berlin", "when one with this rule would")),
            session => session.WithClientAsync(async client =>
            {
                int most = (int)(session.Get(count) ?? 10);
                bool isRule = rule.IsGiven(session);
                IReadOnlyList<DateTimeOffset> runs = (session.Find(topic), session.Find(name), isRule) switch
                {
                    ({ } of, { } one, false) => await client.Schedules.NextAsync(of, one, most, session.Cancel),
                    (null, null, true) => await client.Schedules.PreviewAsync(rule.Read(session), most, session.Cancel),
                    _ => throw CommandFailure.Usage("name a topic and its schedule, or give a rule with --every or --cron", "for example goqueue schedule next reports daily"),
                };
                ResultTable table = new("TIME");
                foreach (DateTimeOffset run in runs)
                {
                    table.Add(Text(run));
                }

                session.Results.Write(new CommandResult(new JsonObject { ["runs"] = new JsonArray([.. runs.Select(static run => (JsonNode)Text(run))]) }, table));
                return ExitCode.Ok;
            }));
    }

    private static void AddCancel(CommandTree tree, Command group)
    {
        Argument<string> topic = tree.ExistingTopic();
        Argument<string> name = Name();
        Command command = new("cancel", "End a schedule: it publishes nothing any more.") { topic, name };
        PlanOptions plans = PlanOptions.Of(command);
        tree.Add(
            group,
            command,
            new CommandText(string.Empty, ("goqueue schedule cancel reports daily", "messages that it has published stay")),
            session => session.WithClientAsync(async client =>
            {
                V1.SchedulesDeleteRequest request = plans.Ask(session, new V1.SchedulesDeleteRequest { Topic = session.Get(topic), Name = session.Get(name) });
                try
                {
                    if (!PlanOptions.Show(session, await client.Schedules.DeleteAsync(request, session.Cancel)))
                    {
                        session.Notices.Say("cancelled");
                    }
                }
                catch (GoQueueException gone) when (gone.Code == Core.ErrorCode.UnknownSchedule)
                {
                    throw CommandFailure.Refused($"topic {request.Topic} has no schedule {request.Name}", "see goqueue schedule list");
                }

                return ExitCode.Ok;
            }));
    }

    private static Argument<string> Name() => new("name") { Description = "Name of the schedule, its own in the topic." };

    private static void Write(Session session, IEnumerable<ScheduleDescription> schedules, JsonNode document)
    {
        ResultTable table = new ResultTable("TOPIC", "NAME", "RULE", "NEXT", "PARTITION", "PRODUCER").AlignRight("PARTITION");
        foreach (ScheduleDescription schedule in schedules)
        {
            table.Add(schedule.Topic, schedule.Name, Rule(schedule.Rule), Text(schedule.NextRun), schedule.Partition.ToString(CultureInfo.InvariantCulture), schedule.Producer ?? "-");
        }

        session.Results.Write(new CommandResult(document, table));
    }

    private static JsonNode Document(ScheduleDescription schedule)
    {
        JsonObject document = new() { ["topic"] = schedule.Topic, ["name"] = schedule.Name, ["partition"] = schedule.Partition, ["producer"] = schedule.Producer };
        if (schedule.Rule.Every is { } every)
        {
            document["every"] = DurationText.Format(every);
        }
        else
        {
            document["cron"] = schedule.Rule.Cron;
            document["timeZone"] = schedule.Rule.TimeZone;
        }

        document["nextRun"] = Text(schedule.NextRun);
        return document;
    }

    private static string Rule(ScheduleRule rule) => rule.Every is { } every ? $"every {DurationText.Format(every)}" : $"{rule.Cron} {rule.TimeZone}";

    private static string Text(DateTimeOffset time) => InstantText.Format(time.ToUnixTimeMilliseconds());
}
