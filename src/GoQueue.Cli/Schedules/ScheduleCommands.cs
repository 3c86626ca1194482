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
    private static readonly CommandText CreateText = new(
        "The command is idempotent for identical arguments. If daylight saving time skips a scheduled time, the message is "
            + "published when the clocks go forward. If a scheduled time occurs twice, the message is published once.",
        (
            "goqueue schedule create reports daily --cron '0 9 * * MON-FRI' --time-zone Europe/Berlin -m 'make the report'",
            "publish every weekday at 09:00 Berlin time"
        ),
        ("goqueue schedule create reports pulse --every 10m -m ping", "publish every ten minutes")
    );

    private static readonly CommandText UpsertText = new(
        "Replaces the timing and message if the schedule exists. An unchanged timing keeps the next run time.",
        ("goqueue schedule upsert reports pulse --every 5m -m ping", "publish every five minutes from now on")
    );

    public static void AddTo(CommandTree tree)
    {
        Command group = tree.AddGroup(
            null,
            new Command("schedule", "Manage recurring schedules (cron or fixed interval)."),
            new CommandText(
                "A schedule belongs to a topic. Each scheduled occurrence publishes exactly one message to that topic, even if a broker "
                    + "fails."
            )
        );
        AddStore(tree, group, replaces: false);
        AddStore(tree, group, replaces: true);
        AddList(tree, group);
        AddNext(tree, group);
        AddControl(
            tree,
            group,
            new Command("pause", "Pause a schedule."),
            new CommandText(
                "An upsert keeps the schedule paused.",
                ("goqueue schedule pause reports daily", "publish nothing until the schedule is resumed")
            ),
            static client => client.PauseAsync
        );
        AddControl(
            tree,
            group,
            new Command("resume", "Resume a paused schedule."),
            new CommandText(
                "The occurrences during the pause are skipped.",
                ("goqueue schedule resume reports daily", "continue with the next occurrence")
            ),
            static client => client.ResumeAsync
        );
        AddControl(
            tree,
            group,
            new Command("run", "Publish a schedule's message now."),
            new CommandText(
                "The next run stays, and a paused schedule stays paused.",
                ("goqueue schedule run reports daily", "publish one additional message")
            ),
            static client => client.RunAsync
        );
        AddCancel(tree, group);
    }

    private static void AddControl(
        CommandTree tree,
        Command group,
        Command command,
        CommandText text,
        Func<GoQueueSchedules, Func<string, string, CancellationToken, Task<ScheduleDescription>>> action
    )
    {
        Argument<string> topic = tree.ExistingTopic();
        Argument<string> name = Name();
        command.Add(topic);
        command.Add(name);
        tree.Add(group, command, text, session => session.WithClientAsync(async client =>
            {
                ScheduleDescription changed = await action(client.Schedules)(session.Get(topic), session.Get(name), session.Cancel);
                Write(session, [changed], Document(changed));
                return ExitCode.Ok;
            }));
    }

    private static void AddStore(CommandTree tree, Command group, bool replaces)
    {
        Argument<string> topic = tree.ExistingTopic();
        Argument<string> name = Name();
        RuleOptions rule = new();
        Option<string?> message = new("--message", "-m")
        {
            Description = "Message value to publish at each occurrence.",
            HelpName = "TEXT",
            Required = true,
        };
        Option<string?> key = OptionOf.Text("--key", "Message key.", "KEY");
        Option<string?> id = OptionOf.Text(
            "--message-id",
            "The message ID of every run. Default: NAME:DUE_MS with a job history, otherwise none.",
            "ID"
        );
        Option<bool> unique = OptionOf.Flag("--unique", "Skip a run while the previous run is pending. Requires a job history.");
        Option<string[]> headers = OptionOf.Texts("--header", ["-H"], "Message header.", "NAME=VALUE");
        Option<PriorityLane?> priority = OptionOf.Choice("--priority", [], "Message priority. Default: normal.", PriorityText.All);
        Option<long?> partition = OptionOf.Whole(
            "--partition",
            ["-p"],
            "Publish to this partition instead of selecting one by key or schedule name.",
            "NUMBER",
            0,
            int.MaxValue
        );
        Command command = new(
            replaces ? "upsert" : "create",
            replaces ? "Create or replace a recurring schedule." : "Create a recurring schedule."
        )
        {
            topic,
            name,
            message,
            key,
            headers,
            priority,
            partition,
            id,
            unique,
        };
        rule.AddTo(command);
        tree.Add(group, command, replaces ? UpsertText : CreateText, session => session.WithClientAsync(async client =>
            {
                ProducerMessage content = ProducerMessage.OfText(session.Get(key), session.Get(message)) with
                {
                    Headers = ProduceOptions.ReadHeaders(session.Get(headers)!),
                    Priority = session.Get(priority) ?? PriorityLane.Normal,
                    Partition = (int?)session.Get(partition),
                    MessageId = session.Get(id),
                    IsUnique = session.Get(unique),
                };
                ScheduleDescription made = await (
                    replaces
                        ? client.Schedules.UpsertAsync(session.Get(topic), session.Get(name), rule.Read(session), content, session.Cancel)
                        : client.Schedules.CreateAsync(session.Get(topic), session.Get(name), rule.Read(session), content, session.Cancel)
                );
                Write(session, [made], Document(made));
                session.Notices.Info(
                    made.IsPaused
                        ? $"schedule {made.Name} stays paused"
                        : $"schedule {made.Name} publishes to {made.Topic}; next run at {Text(made.NextRun)}"
                );
                return ExitCode.Ok;
            }));
    }

    private static void AddList(CommandTree tree, Command group)
    {
        Argument<string?> topic = new("topic") { Description = "Topic name. Default: all topics.", Arity = ArgumentArity.ZeroOrOne };
        tree.Add(
            group,
            new Command("list", "List schedules with their next and last run times.") { topic },
            new CommandText(
                string.Empty,
                ("goqueue schedule list", "list the schedules of all topics"),
                ("goqueue schedule list reports", "list the schedules of one topic")
            ),
            session =>
                session.WithClientAsync(async client =>
                {
                    List<ScheduleDescription> found = [];
                    List<Contracts.V1.UnavailablePartition> unavailable = [];
                    foreach (
                        string name in session.Find(topic) is { } only
                            ? [only]
                            : (await client.Admin.ListTopicsAsync(session.Cancel)).Select(static one => one.Name)
                    )
                    {
                        try
                        {
                            PartialList<ScheduleDescription> listed = await client.Schedules.ListAvailableAsync(name, session.Cancel);
                            found.AddRange(listed.Items);
                            unavailable.AddRange(listed.Unavailable);
                        }
                        catch (GoQueueException offline) when (offline.Code == Core.ErrorCode.NotLeader && session.Find(topic) is null)
                        {
                            TopicDescription described = await client.Admin.DescribeTopicAsync(name, session.Cancel);
                            unavailable.AddRange(
                                described.Partitions.Select(one => new Contracts.V1.UnavailablePartition
                                {
                                    Topic = name,
                                    Partition = one.Index,
                                })
                            );
                        }
                        catch (GoQueueException denied) when (denied.Code == Core.ErrorCode.PermissionDenied && session.Find(topic) is null)
                        {
                            session.Notices.Info($"the schedules of topic {name} are hidden: permission denied");
                        }
                    }

                    Write(session, found, new JsonObject { ["schedules"] = new JsonArray([.. found.Select(Document)]) }.With(unavailable));
                    return session.Notices.Report(unavailable);
                })
        );
    }

    private static void AddNext(CommandTree tree, Command group)
    {
        Argument<string?> topic = new("topic")
        {
            Description = "Topic name. Omit it to preview --every or --cron.",
            Arity = ArgumentArity.ZeroOrOne,
        };
        Argument<string?> name = new("name") { Description = "Schedule name.", Arity = ArgumentArity.ZeroOrOne };
        RuleOptions rule = new();
        Option<long?> count = OptionOf.Whole("--count", ["-n"], "Number of run times to show. Default: 10.", "COUNT", 1, 1000);
        Command command = new("next", "Show the next run times of a schedule, or preview an interval or cron expression.")
        {
            topic,
            name,
            count,
        };
        rule.AddTo(command);
        tree.Add(
            group,
            command,
            new CommandText(
                string.Empty,
                ("goqueue schedule next reports daily", "show the next runs of an existing schedule"),
                ("goqueue schedule next --cron '0 9 * * MON-FRI' --time-zone Europe/Berlin", "preview a cron expression")
            ),
            session =>
                session.WithClientAsync(async client =>
                {
                    int most = (int)(session.Get(count) ?? 10);
                    bool isRule = rule.IsGiven(session);
                    IReadOnlyList<DateTimeOffset> runs = (session.Find(topic), session.Find(name), isRule) switch
                    {
                        ({ } of, { } one, false) => await client.Schedules.NextAsync(of, one, most, session.Cancel),
                        (null, null, true) => await client.Schedules.PreviewAsync(rule.Read(session), most, session.Cancel),
                        _ => throw CommandFailure.Usage(
                            "specify either a topic and a schedule name, or --every or --cron",
                            "for example goqueue schedule next reports daily"
                        ),
                    };
                    ResultTable table = new("TIME");
                    foreach (DateTimeOffset run in runs)
                    {
                        table.Add(Text(run));
                    }

                    session.Results.Write(
                        new CommandResult(
                            new JsonObject { ["runs"] = new JsonArray([.. runs.Select(static run => (JsonNode)Text(run))]) },
                            table
                        )
                    );
                    return ExitCode.Ok;
                })
        );
    }

    private static void AddCancel(CommandTree tree, Command group)
    {
        Argument<string> topic = tree.ExistingTopic();
        Argument<string> name = Name();
        Command command = new("cancel", "Delete a schedule.") { topic, name };
        PlanOptions plans = PlanOptions.Of(command);
        tree.Add(
            group,
            command,
            new CommandText(
                string.Empty,
                ("goqueue schedule cancel reports daily", "stop the schedule; messages that it has already published are kept")
            ),
            session =>
                session.WithClientAsync(async client =>
                {
                    V1.SchedulesDeleteRequest request = plans.ApplyTo(
                        session,
                        new V1.SchedulesDeleteRequest { Topic = session.Get(topic), Name = session.Get(name) }
                    );
                    try
                    {
                        if (!PlanOptions.Show(session, await client.Schedules.DeleteAsync(request, session.Cancel)))
                        {
                            session.Notices.Info("cancelled");
                        }
                    }
                    catch (GoQueueException gone) when (gone.Code == Core.ErrorCode.UnknownSchedule)
                    {
                        throw CommandFailure.Refused($"topic {request.Topic} has no schedule {request.Name}", "see goqueue schedule list");
                    }

                    return ExitCode.Ok;
                })
        );
    }

    private static Argument<string> Name() => new("name") { Description = "Schedule name, unique within the topic." };

    private static void Write(Session session, IEnumerable<ScheduleDescription> schedules, JsonNode document)
    {
        ResultTable table = new ResultTable(
            "TOPIC",
            "NAME",
            "SCHEDULE",
            "NEXT-RUN",
            "PARTITION",
            "PRODUCER",
            "LAST-RUN",
            "LAST-OUTCOME"
        ).AlignRight("PARTITION");
        foreach (ScheduleDescription schedule in schedules)
        {
            table.Add(
                schedule.Topic,
                schedule.Name,
                Rule(schedule.Rule),
                schedule.IsPaused ? "paused" : Text(schedule.NextRun),
                schedule.Partition.ToString(CultureInfo.InvariantCulture),
                schedule.Producer ?? "-",
                schedule.LastRun is { } last ? Text(last) : "-",
                schedule.LastOutcome ?? "-"
            );
        }

        session.Results.Write(new CommandResult(document, table));
    }

    private static JsonNode Document(ScheduleDescription schedule)
    {
        JsonObject document = new()
        {
            ["topic"] = schedule.Topic,
            ["name"] = schedule.Name,
            ["partition"] = schedule.Partition,
            ["producer"] = schedule.Producer,
        };
        if (schedule.Rule.Every is { } every)
        {
            document["every"] = DurationText.Format(every);
        }
        else
        {
            document["cron"] = schedule.Rule.Cron;
            if (schedule.Rule.IsLegacyCron)
            {
                document["legacyCron"] = true;
            }

            document["timeZone"] = schedule.Rule.TimeZone;
        }

        document["nextRun"] = schedule.IsPaused ? null : Text(schedule.NextRun);
        document["paused"] = schedule.IsPaused;
        document["lastRun"] = schedule.LastRun is { } last ? Text(last) : null;
        document["lastOutcome"] = schedule.LastOutcome;
        return document;
    }

    private static string Rule(ScheduleRule rule) =>
        rule.Every is { } every
            ? $"every {DurationText.Format(every)}"
            : $"{rule.Cron} {rule.TimeZone}{(rule.IsLegacyCron ? " (legacy cron)" : string.Empty)}";

    private static string Text(DateTimeOffset time) => InstantText.Format(time.ToUnixTimeMilliseconds());
}
