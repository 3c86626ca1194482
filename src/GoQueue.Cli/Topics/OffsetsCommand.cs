using System.CommandLine;
using System.Globalization;
using System.Text.Json.Nodes;
using GoQueue.Cli.Failures;
using GoQueue.Cli.Hosting;
using GoQueue.Cli.Output;
using GoQueue.Cli.Values;
using GoQueue.Client;
using GoQueue.Core;

namespace GoQueue.Cli.Topics;

/// <summary><c>goqueue offsets</c>: first and next offset of every partition, and the first one at or after a time.</summary>
internal static class OffsetsCommand
{
    public static void AddTo(CommandTree tree)
    {
        Argument<string> topic = tree.ExistingTopic();
        Option<string?> time = OptionOf.Text(
            "--time",
            "Also show the first offset at or after this time: RFC 3339, Unix milliseconds, now, or relative (-1h).",
            "TIME"
        );
        tree.Add(
            null,
            new Command("offsets", "Show the start and end offsets of each partition of a topic.") { topic, time },
            new CommandText(
                "START is the first readable offset. END is the offset of the next message. END-START counts offsets, so a compacted "
                    + "partition can contain fewer messages. LAST-STABLE appears while a transaction is open: read-committed consumers stop at "
                    + "that offset.",
                ("goqueue offsets orders", "show the offset range of each partition"),
                ("goqueue offsets orders --time -1h", "also show the first offset of the last hour")
            ),
            session =>
                session.WithClientAsync(async client =>
                {
                    DateTimeOffset? instant = session.Get(time) is { } text ? ReadTime(session, text) : null;
                    TopicDescription description = await client.Admin.DescribeTopicAsync(session.Get(topic), session.Cancel);
                    Task<PartitionOffsets>[] asked =
                    [
                        .. description.Partitions.Select(partition =>
                            client.Admin.GetOffsetsAsync(description.Name, partition.Index, instant, session.Cancel)
                        ),
                    ];
                    await ((Task)Task.WhenAll(asked)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                    Contracts.V1.UnavailablePartition[] offline = PartialOutput.Omitted(description, one => LacksLeader(asked[one.Index]));
                    PartitionOffsets[] offsets = await Task.WhenAll(asked.Where(one => offline.Length == 0 || !LacksLeader(one)));
                    session.Results.Write(Result(description.Without(offline), offsets, instant, offline));
                    return session.Notices.Report(offline);
                })
        );
    }

    /// <exception cref="CommandFailure">It is not a time.</exception>
    public static DateTimeOffset ReadTime(Session session, string text) => InstantText.Read(session, text);

    private static bool LacksLeader(Task request) => request.Exception?.InnerException is GoQueueException { Code: ErrorCode.NotLeader };

    private static CommandResult Result(
        TopicDescription topic,
        PartitionOffsets[] offsets,
        DateTimeOffset? instant,
        Contracts.V1.UnavailablePartition[] offline
    )
    {
        bool hasOpen = offsets.Any(static found => found.LastStable < found.HighWatermark);
        string[] columns =
        [
            "PARTITION",
            "START",
            "END",
            "END-START",
            .. hasOpen ? (string[])["LAST-STABLE"] : [],
            .. instant is null ? (string[])[] : ["AT-TIME"],
        ];
        ResultTable table = new ResultTable(columns).AlignRight(columns);
        JsonArray list = [];
        for (int i = 0; i < offsets.Length; i++)
        {
            PartitionOffsets found = offsets[i];
            JsonObject document = new()
            {
                ["partition"] = topic.Partitions[i].Index,
                ["start"] = found.LogStart,
                ["end"] = found.HighWatermark,
                ["lastStable"] = found.LastStable,
            };
            List<string> cells =
            [
                .. new long[]
                {
                    topic.Partitions[i].Index,
                    found.LogStart,
                    found.HighWatermark,
                    found.HighWatermark - found.LogStart,
                }.Select(Text),
            ];
            if (hasOpen)
            {
                cells.Add(Text(found.LastStable));
            }

            if (instant is not null)
            {
                document["atTime"] = found.ForTime;
                cells.Add(found.ForTime is { } offset ? Text(offset) : "-");
            }

            list.Add((JsonNode)document);
            table.Add([.. cells]);
        }

        return new CommandResult(new JsonObject { ["topic"] = topic.Name, ["partitions"] = list }.With(offline), table);
    }

    private static string Text(long number) => number.ToString(CultureInfo.InvariantCulture);
}
