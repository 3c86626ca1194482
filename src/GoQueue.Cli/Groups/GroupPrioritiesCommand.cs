using System.CommandLine;
using System.Globalization;
using System.Text.Json.Nodes;
using GoQueue.Cli.Failures;
using GoQueue.Cli.Hosting;
using GoQueue.Cli.Output;
using GoQueue.Cli.Values;
using GoQueue.Client;

namespace GoQueue.Cli.Groups;

/// <summary><c>goqueue group priorities</c>: shows the backlog of each priority.</summary>
internal static class GroupPrioritiesCommand
{
    public static void AddTo(CommandTree tree, Command group)
    {
        Argument<string> topic = tree.ExistingTopic();
        Option<string?> name = OptionOf.Text("--group", "Show only this group. Default: all groups that consume the topic.", "GROUP");
        tree.Add(
            group,
            new Command("priorities", "Show the ready and in-flight messages and the delivery rate of each priority.") { topic, name },
            new CommandText(
                "If no group consumes the topic, all messages count as ready.",
                ("goqueue group priorities orders --group billing", "check for a backlog of high-priority orders")
            ),
            session =>
                session.WithClientAsync(async client =>
                {
                    session.Results.Write(
                        ToResult(await client.Groups.GetPrioritiesAsync(session.Get(topic), session.Get(name), session.Cancel))
                    );
                    return ExitCode.Ok;
                })
        );
    }

    private static CommandResult ToResult(IReadOnlyList<PriorityStatistics> partitions)
    {
        ResultTable table = new ResultTable("PARTITION", "GROUP", "PRIORITY", "READY", "IN-FLIGHT", "DELIVERED/S").AlignRight(
            "READY",
            "IN-FLIGHT",
            "DELIVERED/S"
        );
        JsonArray list = [];
        foreach (PriorityStatistics one in partitions)
        {
            JsonArray priorities = [];
            foreach (PriorityFigures stats in one.Priorities)
            {
                string priority = PriorityText.Format(stats.Priority);
                priorities.Add(
                    (JsonNode)
                        new JsonObject
                        {
                            ["priority"] = priority,
                            ["ready"] = stats.Ready,
                            ["inFlight"] = stats.InFlight,
                            ["deliveredPerSecond"] = stats.DeliveredPerSecond,
                        }
                );
                if (stats is not { Ready: 0, InFlight: 0, DeliveredPerSecond: 0 })
                {
                    table.Add(
                        one.Partition.ToString(),
                        one.Group ?? "-",
                        priority,
                        Number(stats.Ready),
                        Number(stats.InFlight),
                        stats.DeliveredPerSecond.ToString("0.0", CultureInfo.InvariantCulture)
                    );
                }
            }

            if (one.Error is { } error)
            {
                table.Add(one.Partition.ToString(), "-", error, "?", "?", "?");
            }

            list.Add(
                (JsonNode)
                    new JsonObject
                    {
                        ["topic"] = one.Partition.Topic,
                        ["partition"] = one.Partition.Partition,
                        ["group"] = one.Group,
                        ["priorities"] = priorities,
                        ["error"] = one.Error,
                    }
            );
        }

        return new CommandResult(new JsonObject { ["partitions"] = list }, table);
    }

    private static string Number(long value) => value.ToString(CultureInfo.InvariantCulture);
}
