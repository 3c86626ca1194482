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
    private const int UsualMax = 20;

    public static void AddTo(CommandTree tree, Command group)
    {
        Option<TopicOrder?> sort = OptionOf.Choice(
            "--sort",
            [],
            "What stands first. Default: name.",
            ("name", TopicOrder.Unspecified), ("size", TopicOrder.Size), ("partitions", TopicOrder.Partitions), ("created", TopicOrder.Created), ("busy", TopicOrder.Busy), ("idle", TopicOrder.Idle));
        Option<string?> prefix = OptionOf.Text("--prefix", "Only those whose names begin so.", "TEXT");
        Option<string?> search = OptionOf.Text("--search", "Only those with this text in their name.", "TEXT");
        Option<long?> max = OptionOf.Whole("--max", [], "Show so many at most. Default 20.", "COUNT", 1, 1000);
        tree.Add(
            group,
            new Command("stats", "Show how much topics hold and how much they are used.") { sort, prefix, search, max },
            new CommandText(
                "busy counts the messages that have a timestamp of the last hour. idle goes by the timestamp of the last message or progress of a group; readers without a group leave no trace.",
                ("goqueue topic stats --sort size", "who fills the disks"),
                ("goqueue topic stats --sort busy --max 5", "the five with the most messages in the last hour"),
                ("goqueue topic stats --sort idle", "those that were not used for the longest time")),
            session => session.WithClientAsync(async client =>
            {
                ListTopicStatsRequest request = new()
                {
                    Order = session.Get(sort) ?? TopicOrder.Unspecified, Prefix = session.Get(prefix) ?? string.Empty, Search = session.Get(search) ?? string.Empty, PageSize = (int)(session.Get(max) ?? UsualMax),
                };
                ListTopicStatsResponse answer = await client.Admin.ListTopicStatsAsync(request, session.Cancel);
                session.Results.Write(Result(answer, request.Order));
                if (answer.Total > answer.Topics.Count)
                {
                    session.Notices.Say($"the first {Text(answer.Topics.Count)} of {TopicCommands.Count(answer.Total, "topic")}");
                }

                if (answer.Unmeasured > 0)
                {
                    session.Notices.Say($"the leaders of {TopicCommands.Count(answer.Unmeasured, "topic")} did not all answer in time: the order may be wrong for these");
                }

                return ExitCode.Ok;
            }));
    }

    private static CommandResult Result(ListTopicStatsResponse answer, TopicOrder order)
    {
        string[] use = order switch { TopicOrder.Busy => ["LAST-HOUR"], TopicOrder.Idle => ["LAST-USED"], _ => [] };
        ResultTable table = new ResultTable(["NAME", "PARTITIONS", "MESSAGES", "SIZE", "OLDEST", .. use]).AlignRight("PARTITIONS", "MESSAGES", "SIZE");
        JsonArray list = [];
        foreach (TopicStats topic in answer.Topics)
        {
            string used = topic.HasLastHourMessages ? Text(topic.LastHourMessages) : topic.HasLastUsedMs ? InstantText.Format(topic.LastUsedMs) : "-";
            table.Add(
            [
                topic.Topic,
                Text(topic.Partitions),
                topic.HasMessages ? Text(topic.Messages) : "-",
                topic.HasSizeBytes ? ByteSizeText.Approximate(topic.SizeBytes) : "-",
                topic.HasOldestMs ? InstantText.Format(topic.OldestMs) : "-",
                .. use.Select(_ => used),
            ]);
            list.Add((JsonNode)ToJson(topic));
        }

        return new CommandResult(new JsonObject { ["topics"] = list, ["total"] = answer.Total, ["unmeasured"] = answer.Unmeasured }, table);
    }

    private static JsonObject ToJson(TopicStats topic) => new()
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
