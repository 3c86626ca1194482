using System.CommandLine;
using System.Globalization;
using System.Text.Json.Nodes;
using GoQueue.Cli.Failures;
using GoQueue.Cli.Hosting;
using GoQueue.Cli.Output;
using GoQueue.Cli.Transactions;
using GoQueue.Cli.Values;
using GoQueue.Client;
using GoQueue.Core;

namespace GoQueue.Cli.DeadLetters;

/// <summary><c>goqueue dlq</c>.</summary>
internal static class DeadLetterCommands
{
    public static void AddTo(CommandTree tree)
    {
        Command group = tree.AddGroup(
            null,
            new Command("dlq", "Inspect, redrive and discard messages in dead-letter queues (DLQs)."),
            new CommandText(
                "Dead letters from topic orders are stored in topic orders.dlq. Their headers record the failure reason, the number of "
                    + "attempts, the consumer group and the original partition and offset."
            )
        );
        AddList(tree, group);
        AddPeek(tree, group);
        RedriveCommand.AddTo(tree, group);
        RedriveJobCommands.AddTo(tree, group);
    }

    private static void AddList(CommandTree tree, Command group) =>
        tree.Add(group, new Command("list", "List topics that have dead letters, with their counts."), CommandText.None, session =>
            session.WithClientAsync(async client =>
            {
                ResultTable table = new ResultTable("TOPIC", "DEAD-LETTERS", "OLDEST").AlignRight("DEAD-LETTERS", "OLDEST");
                JsonArray list = [];
                ILookup<string, ConsumerGroupPosition> queues = await SqsQueues.CountDeadLettersAsync(client, session.Cancel);
                foreach (
                    TopicDescription topic in (await client.Admin.ListTopicsAsync(session.Cancel)).Where(topic =>
                        GoQueueDeadLetters.IsDeadLetterTopic(topic.Name) || queues.Contains(topic.Name)
                    )
                )
                {
                    bool isQueue = queues.Contains(topic.Name);

                    // Counting would wait for an offline partition, and the other topics would not be listed.
                    long? count = null;
                    string unknown = "unknown (a partition is offline)";
                    TimeSpan oldest = TimeSpan.Zero;
                    if (
                        topic.Partitions.All(static partition => !string.IsNullOrEmpty(partition.Leader))
                        && queues[topic.Name].All(static position => position.Error is null)
                    )
                    {
                        try
                        {
                            IReadOnlyList<ConsumerGroupPosition> positions = isQueue
                                ? [.. queues[topic.Name]]
                                : await client.DeadLetters.CountAsync(topic.Name, session.Cancel);
                            await OpenTransactions.WarnAsync(
                                session,
                                OpenTransactions.FindWarningAsync(client, topic.Name, null, session.Cancel)
                            );
                            (count, oldest) = (positions.Sum(position => position.Lag), positions.Max(position => position.LagAge));
                        }
                        catch (GoQueueException denied) when (denied.Code == ErrorCode.PermissionDenied)
                        {
                            unknown = "unknown (permission denied)";
                        }
                    }

                    table.Add(
                        isQueue ? $"{topic.Name} (SQS)" : topic.Name,
                        count?.ToString(CultureInfo.InvariantCulture) ?? unknown,
                        oldest > TimeSpan.Zero ? DurationText.Format(TimeSpan.FromSeconds(Math.Floor(oldest.TotalSeconds)))
                            : count > 0 ? "hidden"
                            : "-"
                    );
                    list.Add(
                        (JsonNode)
                            new JsonObject
                            {
                                ["topic"] = topic.Name,
                                ["deadLetters"] = count,
                                ["oldestSeconds"] = oldest > TimeSpan.Zero ? oldest.TotalSeconds : null,
                                ["sqsQueue"] = isQueue,
                            }
                    );
                }

                session.Results.Write(new CommandResult(list, table));
                return ExitCode.Ok;
            })
        );

    private static void AddPeek(CommandTree tree, Command group)
    {
        Argument<string> topic = tree.ExistingTopic("The source topic or its dead-letter topic.");
        Option<string?> consumerGroup = DeadLetterSelection.GroupOption();
        Option<long?> max = OptionOf.Whole("--max", [], "Maximum number of dead letters to show. Default: 20.", "COUNT", 1, long.MaxValue);
        tree.Add(
            group,
            new Command("peek", "Show dead letters without consuming them.") { topic, consumerGroup, max },
            new CommandText(
                "The output starts at the first dead letter that has not been redriven. It can include later ones that were redriven "
                    + "individually.",
                ("goqueue dlq peek orders", "show the first 20 dead letters and their failure reasons"),
                (
                    "goqueue dlq peek orders --max 100000 -o json | jq -r .deadLetter.reason | sort | uniq -c",
                    "count the dead letters by reason"
                )
            ),
            session =>
                session.WithClientAsync(client =>
                    UnlessThereAreNoneAsync(session, client, session.Get(topic), session.Get(consumerGroup), async selection =>
                    {
                        // A missing dead-letter topic gets a notice instead of an empty table.
                        await client.Admin.DescribeTopicAsync(selection.Topic, session.Cancel);
                        long left = session.Get(max) ?? 20;
                        ResultTable table = new ResultTable(
                            "SOURCE",
                            "OFFSET",
                            "ATTEMPTS",
                            "REDRIVES",
                            "GROUP",
                            "REASON",
                            "KEY",
                            "VALUE"
                        ).AlignRight("OFFSET", "ATTEMPTS", "REDRIVES");
                        ExitCode outcome = ExitCode.Ok;
                        long wanted = left;
                        try
                        {
                            await foreach (
                                DeadLetter deadLetter in client
                                    .DeadLetters.PeekAsync(selection.Topic, session.Cancel)
                                    .Where(selection.Matches)
                            )
                            {
                                if (session.Format == OutputFormat.Table)
                                {
                                    table.Add(
                                        deadLetter.Source?.ToString() ?? "-",
                                        Text(deadLetter.SourceOffset),
                                        Text(deadLetter.Attempts),
                                        Text(deadLetter.Redrives),
                                        deadLetter.Group ?? "-",
                                        Short(TerminalText.FirstLine(deadLetter.Reason)),
                                        Short(deadLetter.Message.KeyText),
                                        Short(deadLetter.Message.ValueText)
                                    );
                                }
                                else
                                {
                                    session.Results.WriteOneOfMany(DeadLetterJson.Of(deadLetter));
                                }

                                if (--left == 0)
                                {
                                    break;
                                }
                            }
                        }
                        catch (GoQueueException offline) when (offline.Code == ErrorCode.NotLeader && left < wanted)
                        {
                            session.Notices.Info(offline.Detail);
                            outcome = ExitCode.PartlyDone;
                        }

                        if (session.Format == OutputFormat.Table)
                        {
                            session.Results.Write(new CommandResult(new JsonArray(), table));
                        }

                        return outcome;
                    })
                )
        );
    }

    /// <summary>
    /// Runs a command and treats a missing dead-letter topic as empty, because that topic is created on first use. A missing source topic
    /// is still an error.
    /// </summary>
    public static async Task<ExitCode> UnlessThereAreNoneAsync(
        Session session,
        GoQueueClient client,
        string topic,
        string? group,
        Func<DeadLetterSelection, Task<ExitCode>> work
    )
    {
        DeadLetterSelection selection = await DeadLetterSelection.ResolveAsync(client, topic, group, session.Cancel);
        try
        {
            await WarnOfOpenTransactionsAsync(session, client, selection.Topic);
            return await work(selection);
        }
        catch (GoQueueException unknown) when (unknown.Code == ErrorCode.UnknownTopic)
        {
            IReadOnlyList<TopicDescription> all = await client.Admin.ListTopicsAsync(session.Cancel);
            if (!all.Any(one => one.Name == topic) || all.Any(one => one.Name == selection.Topic))
            {
                throw;
            }

            if (await SqsQueues.FindAsync(client, topic, session.Cancel) is not null)
            {
                throw CommandFailure.Refused(
                    $"{topic} is an SQS queue, and the dlq commands only list SQS dead-letter queues",
                    "use `aws sqs receive-message` or `aws sqs start-message-move-task` on the dead-letter queue"
                );
            }

            session.Notices.Info($"topic {topic} has no dead letters");
            HashSet<string> defaults = [.. all.Select(static one => one.Name + ".dlq")];
            if (group is null && all.Any(one => GoQueueDeadLetters.IsDeadLetterTopic(one.Name) && !defaults.Contains(one.Name)))
            {
                session.Notices.Info("this excludes groups that have their own dead-letter topic; use --group, or see `goqueue dlq list`");
            }

            return ExitCode.Ok;
        }
    }

    private static Task WarnOfOpenTransactionsAsync(Session session, GoQueueClient client, string topic) =>
        OpenTransactions.WarnAsync(
            session,
            OpenTransactions.FindWarningAsync(client, GoQueueDeadLetters.TopicOf(topic), null, session.Cancel)
        );

    private static string Text(long number) => number.ToString(CultureInfo.InvariantCulture);

    private static string Short(string? text) =>
        text is null ? "-"
        : text.Length <= 60 ? text
        : text[..59] + "…";
}
