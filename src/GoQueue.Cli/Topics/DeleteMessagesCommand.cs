using System.CommandLine;
using System.Globalization;
using System.Text.Json.Nodes;
using GoQueue.Cli.Failures;
using GoQueue.Cli.Hosting;
using GoQueue.Cli.Output;
using GoQueue.Cli.Plans;
using GoQueue.Client;
using GoQueue.Contracts.V1;

namespace GoQueue.Cli.Topics;

/// <summary><c>goqueue topic delete-messages</c>: deletes a topic's oldest messages ahead of retention.</summary>
internal static class DeleteMessagesCommand
{
    public static void AddTo(CommandTree tree, Command group)
    {
        Argument<string> name = tree.ExistingTopic();
        Option<long?> before = OptionOf.Whole(
            "--before",
            [],
            "Delete the messages before this offset. Requires --partition.",
            "OFFSET",
            0,
            long.MaxValue
        );
        Option<string?> time = OptionOf.Text(
            "--before-time",
            "Delete everything before the first message at or after this time: RFC 3339, Unix milliseconds, or relative (-7d).",
            "TIME"
        );
        Option<bool> all = OptionOf.Flag("--all", "Delete all current messages.");
        Option<long?> partition = OptionOf.Whole("--partition", ["-p"], "Delete only from this partition.", "NUMBER", 0, int.MaxValue);
        Command command = new("delete-messages", "Permanently delete the oldest messages of a topic.")
        {
            name,
            before,
            time,
            all,
            partition,
        };
        PlanOptions plans = PlanOptions.Of(command);
        tree.Add(
            group,
            command,
            new CommandText(
                "Deleted messages cannot be recovered. Pending delayed messages and the committed offsets of groups are kept. A compacted "
                    + "topic retains the latest message of each key; to delete a key, publish a tombstone instead.",
                ("goqueue topic delete-messages orders --before-time -30d --dry-run", "preview deleting messages older than 30 days"),
                ("goqueue topic delete-messages orders --partition 2 --before 1500", "make 1500 the start offset of partition 2"),
                ("goqueue topic delete-messages orders --all", "empty the topic but keep its settings and groups")
            ),
            session =>
                session.WithClientAsync(async client =>
                {
                    if (new Option[] { before, time, all }.Count(session.IsGiven) != 1)
                    {
                        throw CommandFailure.Usage(
                            "specify which messages to delete",
                            "use exactly one of --before OFFSET, --before-time TIME and --all"
                        );
                    }

                    if (session.IsGiven(before) && !session.IsGiven(partition))
                    {
                        throw CommandFailure.Usage("--before requires --partition", "add --partition NUMBER");
                    }

                    DeleteMessagesRequest request = plans.ApplyTo(session, new DeleteMessagesRequest { Topic = session.Get(name) });
                    if (request.Plan.Length > 0 && !session.IsGiven(partition))
                    {
                        throw CommandFailure.Usage("--plan requires --partition", "add --partition NUMBER");
                    }

                    DateTimeOffset? instant = session.Get(time) is { } text ? OffsetsCommand.ReadTime(session, text) : null;
                    TopicDescription topic = await client.Admin.DescribeTopicAsync(session.Get(name), session.Cancel);
                    int[] wanted = session.Get(partition) is { } one
                        ? [(int)one]
                        : [.. topic.Partitions.Select(static partition => partition.Index)];
                    ResultTable table = (
                        request.DryRun
                            ? new ResultTable("PARTITION", "START", "NEW-START", "MESSAGES", "PLAN")
                            : new ResultTable("PARTITION", "START", "NEW-START")
                    ).AlignRight("PARTITION", "START", "NEW-START");
                    JsonArray list = [];
                    foreach (int index in wanted)
                    {
                        PartitionOffsets offsets = await client.Admin.GetOffsetsAsync(topic.Name, index, instant, session.Cancel);
                        long to = Math.Max(offsets.LogStart, session.Get(before) ?? offsets.ForTime ?? offsets.HighWatermark);
                        (request.Partition, request.BeforeOffset) = (index, to);
                        DeleteMessagesResponse response = await client.Admin.DeleteMessagesAsync(request, session.Cancel);
                        long start = request.DryRun ? to : response.LogStartOffset;
                        JsonObject line = new()
                        {
                            ["partition"] = index,
                            ["start"] = offsets.LogStart,
                            ["newStart"] = start,
                        };
                        list.Add((JsonNode)line);
                        if (response.Plan is not { } plan)
                        {
                            table.Add(Text(index), Text(offsets.LogStart), Text(start));
                            continue;
                        }

                        string messages = plan.Changes.FirstOrDefault()?.From ?? "0";
                        table.Add(Text(index), Text(offsets.LogStart), Text(start), messages, plan.Id);
                        (line["messages"], line["plan"]) = (long.Parse(messages, CultureInfo.InvariantCulture), plan.Id);
                    }

                    session.Results.Write(new CommandResult(new JsonObject { ["topic"] = topic.Name, ["partitions"] = list }, table));
                    if (request.DryRun)
                    {
                        session.Notices.Info(
                            "nothing was deleted; to apply exactly this plan, run the command with --partition and --plan"
                        );
                    }

                    return ExitCode.Ok;
                })
        );
    }

    private static string Text(long number) => number.ToString(CultureInfo.InvariantCulture);
}
