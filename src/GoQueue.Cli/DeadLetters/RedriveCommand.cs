using System.CommandLine;
using System.Text.Json.Nodes;
using GoQueue.Cli.Failures;
using GoQueue.Cli.Hosting;
using GoQueue.Cli.Jobs;
using GoQueue.Cli.Output;
using GoQueue.Client;
using GoQueue.Contracts.V1;

namespace GoQueue.Cli.DeadLetters;

/// <summary><c>goqueue dlq redrive</c> and <c>discard</c>: plan a job, start it immediately and monitor it.</summary>
internal static class RedriveCommand
{
    public static void AddTo(CommandTree tree, Command group)
    {
        AddRedrive(tree, group);
        AddDiscard(tree, group);
    }

    private static void AddRedrive(CommandTree tree, Command group)
    {
        Argument<string> topic = tree.ExistingTopic("The source topic or its dead-letter topic.");
        Option<string?> consumerGroup = DeadLetterSelection.GroupOption();
        Option<string?> reason = OptionOf.Text("--reason", "Select only dead letters whose reason contains this text.", "TEXT");
        Option<string?> key = OptionOf.Text("--key", "Select only dead letters with this key.", "KEY");
        Option<string[]> positions = OptionOf.Texts(
            "--position",
            [],
            "Select only the dead letter at this PARTITION/OFFSET of the dead-letter topic.",
            "POSITION"
        );
        Option<string?> to = OptionOf.Text("--to", "Redrive to this topic instead of the source topic.", "TOPIC");
        Option<bool> allGroups = new("--all-groups") { Description = "Deliver to every consumer group of the source topic." };
        Option<double?> rate = OptionOf.Rate("--rate", "Maximum number of messages per second. Default: unlimited.");
        Option<long?> max = OptionOf.Whole("--max", [], "Stop after this many messages.", "COUNT", 1, long.MaxValue);
        Option<long?> maxRedrives = OptionOf.Whole(
            "--max-redrives",
            [],
            "Skip dead letters that have already been redriven this many times. Default: 3.",
            "COUNT",
            1,
            int.MaxValue
        );
        Option<bool> dryRun = new("--dry-run") { Description = "Only create and show the plan. Run it with `goqueue dlq start`." };
        Option<bool> detach = new("--detach")
        {
            Description = "Return immediately while the redrive continues in the cluster. See `goqueue dlq jobs`.",
        };
        tree.Add(
            group,
            new Command("redrive", "Republish dead letters to their source topic.")
            {
                topic,
                consumerGroup,
                reason,
                key,
                positions,
                to,
                allGroups,
                rate,
                max,
                maxRedrives,
                dryRun,
                detach,
            },
            new CommandText(
                "Each dead letter is republished and marked as redriven atomically, so an interrupted redrive neither duplicates nor loses "
                    + "messages. Only the consumer group that dead-lettered a message receives it again, unless you use --all-groups or "
                    + "--to. Undeliverable messages and outdated values of a compacted topic are reported and stay in the dead-letter "
                    + "topic. Ctrl-C cancels the redrive.",
                ("goqueue dlq redrive orders", "redrive all current dead letters to their source topic"),
                ("goqueue dlq redrive orders --reason TimeoutException --rate 100", "redrive one kind of failure at a limited rate"),
                ("goqueue dlq redrive orders --dry-run", "preview the redrive and get its ID"),
                ("goqueue dlq redrive orders --key customer-7 --to orders-by-hand", "redrive one key to another topic")
            ),
            session =>
                session.WithClientAsync(client =>
                    DeadLetterCommands.UnlessThereAreNoneAsync(
                        session,
                        client,
                        session.Get(topic),
                        session.Get(consumerGroup),
                        async selection =>
                        {
                            RedrivesPlanRequest ask = selection.ToRequest();
                            Give(session.Get(reason), text => ask.ReasonPart = text);
                            Give(session.Get(key), text => ask.Key = text);
                            ask.Letters.AddRange(
                                session
                                    .Get(positions)!
                                    .Select(JobOptions.ParsePosition)
                                    .Select(static at => new RedriveLetter { Partition = at.Partition, Offset = at.Offset })
                            );
                            ask.AllGroups = session.Get(allGroups);
                            Give(session.Get(to), text => ask.TargetTopic = text);
                            Give(session.Get(rate), number => ask.Rate = number);
                            Give(session.Get(max), number => ask.Max = number);
                            Give(session.Get(maxRedrives), number => ask.MaxRedrives = (int)number);
                            ExitCode outcome = await OmitUnavailableAsync(session, client, ask);
                            Redrive plan = await client.Redrives.PlanAsync(ask, session.Cancel);
                            if (session.Get(dryRun) || session.Get(detach))
                            {
                                Redrive shown = session.Get(dryRun) ? plan : await client.Redrives.StartAsync(plan.Id, session.Cancel);
                                session.Results.Write(RedriveResult.OfOne(shown));
                                session.Notices.Info(
                                    session.Get(dryRun)
                                        ? $"nothing was redriven; run the plan with `goqueue dlq start {plan.Id}`"
                                        : "the redrive continues in the background; see `goqueue dlq jobs`"
                                );
                                return outcome;
                            }

                            Write(session, await new RedriveWatch(session, client, ask).RunAsync(plan));
                            return outcome;
                        }
                    )
                )
        );
    }

    private static void AddDiscard(CommandTree tree, Command group)
    {
        Argument<string> topic = tree.ExistingTopic("The source topic or its dead-letter topic.");
        Option<string?> consumerGroup = DeadLetterSelection.GroupOption();
        Option<string?> reason = OptionOf.Text("--reason", "Select only dead letters whose reason contains this text.", "TEXT");
        Option<string?> key = OptionOf.Text("--key", "Select only dead letters with this key.", "KEY");
        Option<long?> max = OptionOf.Whole("--max", [], "Stop after this many messages.", "COUNT", 1, long.MaxValue);
        Option<bool> dryRun = new("--dry-run")
        {
            Description = "Only count the matching dead letters and create a plan. Run it with `goqueue dlq start`.",
        };
        tree.Add(
            group,
            new Command("discard", "Permanently discard dead letters, so that they are never redriven.")
            {
                topic,
                consumerGroup,
                reason,
                key,
                max,
                dryRun,
            },
            new CommandText(
                "Discarded messages remain readable in the dead-letter topic until its retention removes them.",
                ("goqueue dlq discard orders --reason 'no such customer' --dry-run", "count the matching dead letters and get the plan ID"),
                ("goqueue dlq discard orders", "discard all current dead letters")
            ),
            session =>
                session.WithClientAsync(async client =>
                {
                    DeadLetterSelection selection = await DeadLetterSelection.ResolveAsync(
                        client,
                        session.Get(topic),
                        session.Get(consumerGroup),
                        session.Cancel
                    );
                    RedrivesPlanRequest ask = selection.ToRequest();
                    ask.Discard = true;
                    Give(session.Get(reason), text => ask.ReasonPart = text);
                    Give(session.Get(key), text => ask.Key = text);
                    Give(session.Get(max), number => ask.Max = number);
                    ExitCode outcome = await OmitUnavailableAsync(session, client, ask);
                    Redrive plan = await client.Redrives.PlanAsync(ask, session.Cancel);
                    if (session.Get(dryRun))
                    {
                        session.Results.Write(RedriveResult.OfOne(plan));
                        session.Notices.Info($"nothing was discarded; run the plan with `goqueue dlq start {plan.Id}`");
                        return outcome;
                    }

                    RedriveReport report = await new RedriveWatch(session, client, ask).RunAsync(plan);
                    session.Notices.Info(
                        $"{report.Redriven} discarded{(report.Left > 0 ? $", {report.Left} skipped (not selected)" : string.Empty)}"
                    );
                    return outcome;
                })
        );
    }

    /// <summary>Limits a plan to the partitions that can commit, and names the others. Returns the exit code of a successful command.</summary>
    private static async Task<ExitCode> OmitUnavailableAsync(Session session, GoQueueClient client, RedrivesPlanRequest ask)
    {
        TopicDescription topic = await client.Admin.DescribeTopicAsync(ask.Topic, session.Cancel);
        int minimum = topic.Configuration.MinInSyncReplicas ?? 1;
        UnavailablePartition[] omitted = PartialOutput.Omitted(topic, one =>
            ask.Letters.Count == 0 && (one.Leader.Length == 0 || one.InSync.Count < Math.Min(minimum, one.Replicas.Count))
        );
        if (omitted.Length > 0)
        {
            ask.Ends.AddRange(topic.Partitions.Select(one => omitted.Any(other => other.Partition == one.Index) ? 0 : long.MaxValue));
        }

        return session.Notices.Report(omitted);
    }

    private static void Give<T>(T? value, Action<T> set)
        where T : struct
    {
        if (value is { } given)
        {
            set(given);
        }
    }

    private static void Give(string? value, Action<string> set)
    {
        if (value is not null)
        {
            set(value);
        }
    }

    private static void Write(Session session, RedriveReport report)
    {
        if (session.Format != OutputFormat.Table)
        {
            session.Results.Write(
                new CommandResult(
                    new JsonObject
                    {
                        ["redriven"] = report.Redriven,
                        ["left"] = report.Left,
                        ["tooOften"] = report.TooOften,
                        ["superseded"] = report.Superseded,
                    }
                )
            );
        }

        session.Notices.Info(
            $"{report.Redriven} redriven"
                + (report.Left > 0 ? $", {report.Left} skipped (not selected)" : string.Empty)
                + (report.TooOften > 0 ? $", {report.TooOften} skipped (redrive limit reached; see --max-redrives)" : string.Empty)
                + (
                    report.Superseded > 0
                        ? $", {report.Superseded} skipped (the key was changed or deleted in the compacted topic; use --to or `dlq discard`)"
                        : string.Empty
                )
        );
    }
}
