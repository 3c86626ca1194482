using System.CommandLine;
using System.Globalization;
using System.Text.Json.Nodes;
using GoQueue.Cli.Failures;
using GoQueue.Cli.Hosting;
using GoQueue.Cli.Output;
using GoQueue.Cli.Values;
using GoQueue.Contracts.V1;

namespace GoQueue.Cli.Topics;

/// <summary><c>goqueue topic stats</c>: the largest, the busiest and the unused topics.</summary>
internal static class TopicStatsCommand
{
    private const int DefaultMax = 20;

    public static void AddTo(CommandTree tree, Command group)
    {
        Option<TopicOrder?> sort = OptionOf.Choice(
            "--sort",
            [],
            "Sort order. Default: name.",
            ("name", TopicOrder.Unspecified),
            ("size", TopicOrder.Size),
            ("partitions", TopicOrder.Partitions),
            ("created", TopicOrder.Created),
            ("busy", TopicOrder.Busy),
            ("idle", TopicOrder.Idle)
        );
        Option<string?> prefix = OptionOf.Text("--prefix", "Show only topics with this name prefix.", "TEXT");
        Option<string?> search = OptionOf.Text("--search", "Show only topics whose name contains this text.", "TEXT");
        Option<long?> max = OptionOf.Whole("--max", [], "Maximum number of topics to show. Default: 20.", "COUNT", 1, 1000);
        tree.Add(
            group,
            new Command("stats", "Show the size and activity of topics.") { sort, prefix, search, max },
            new CommandText(
                "busy sorts by the number of messages with a timestamp in the last hour. idle sorts by the time of the last message or the "
                    + "last progress of a consumer group. Reads without a group do not count as activity.",
                ("goqueue topic stats --sort size", "show the largest topics"),
                ("goqueue topic stats --sort busy --max 5", "show the five topics with the most messages in the last hour"),
                ("goqueue topic stats --sort idle", "show the topics that have been idle longest")
            ),
            session =>
                session.WithClientAsync(async client =>
                {
                    ListTopicStatsRequest request = new()
                    {
                        Order = session.Get(sort) ?? TopicOrder.Unspecified,
                        Prefix = session.Get(prefix) ?? string.Empty,
                        Search = session.Get(search) ?? string.Empty,
                        PageSize = (int)(session.Get(max) ?? DefaultMax),
                    };
                    ListTopicStatsResponse response = await client.Admin.ListTopicStatsAsync(request, session.Cancel);
                    session.Results.Write(Result(response, request.Order));
                    if (response.Total > response.Topics.Count)
                    {
                        session.Notices.Info(
                            $"showing the first {Text(response.Topics.Count)} of {TopicCommands.Count(response.Total, "topic")}"
                        );
                    }

                    if (response.Unmeasured > 0)
                    {
                        session.Notices.Info(
                            $"some partition leaders of {TopicCommands.Count(response.Unmeasured, "topic")} did not respond in time, so the sort "
                                + $"order may be inaccurate"
                        );
                    }

                    return ExitCode.Ok;
                })
        );
    }

    private static CommandResult Result(ListTopicStatsResponse response, TopicOrder order)
    {
        string[] use = order switch
        {
            TopicOrder.Busy => ["LAST-HOUR"],
            TopicOrder.Idle => ["LAST-USED"],
            _ => [],
        };
        ResultTable table = new ResultTable(["NAME", "PARTITIONS", "MESSAGES", "SIZE", "OLDEST", .. use]).AlignRight(
            "PARTITIONS",
            "MESSAGES",
            "SIZE"
        );
        JsonArray list = [];
        foreach (TopicStats topic in response.Topics)
        {
            string used =
                topic.HasLastHourMessages ? Text(topic.LastHourMessages)
                : topic.HasLastUsedMs ? InstantText.Format(topic.LastUsedMs)
                : "-";
            table.Add([
                topic.Topic,
                Text(topic.Partitions),
                topic.HasMessages ? Text(topic.Messages) : "-",
                topic.HasSizeBytes ? ByteSizeText.Approximate(topic.SizeBytes) : "-",
                topic.HasOldestMs ? InstantText.Format(topic.OldestMs) : "-",
                .. use.Select(_ => used),
            ]);
            list.Add((JsonNode)ToJson(topic));
        }

        return new CommandResult(
            new JsonObject
            {
                ["topics"] = list,
                ["total"] = response.Total,
                ["unmeasured"] = response.Unmeasured,
            },
            table
        );
    }

    private static JsonObject ToJson(TopicStats topic) =>
        new()
        {
            ["name"] = topic.Topic,
            ["createdMs"] = topic.CreatedMs,
            ["partitions"] = topic.Partitions,
            ["replicationFactor"] = topic.ReplicationFactor,
            ["offline"] = topic.Offline,
            ["underMinInSync"] = topic.UnderMinInSync,
            ["underReplicated"] = topic.UnderReplicated,
            ["messages"] = topic.HasMessages ? topic.Messages : null,
            ["sizeBytes"] = topic.HasSizeBytes ? topic.SizeBytes : null,
            ["oldestMs"] = topic.HasOldestMs ? topic.OldestMs : null,
            ["lastHourMessages"] = topic.HasLastHourMessages ? topic.LastHourMessages : null,
            ["lastUsedMs"] = topic.HasLastUsedMs ? topic.LastUsedMs : null,
        };

    private static string Text(long number) => number.ToString(CultureInfo.InvariantCulture);
}
