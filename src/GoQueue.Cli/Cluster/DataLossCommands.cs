using System.CommandLine;
using GoQueue.Cli.Failures;
using GoQueue.Cli.Hosting;
using GoQueue.Cli.Output;
using GoQueue.Contracts.V1;
using GoQueue.Core;

namespace GoQueue.Cli.Cluster;

/// <summary>The commands with which an operator handles a report of possible data loss.</summary>
internal static class DataLossCommands
{
    public static void AddTo(CommandTree tree, Command cluster)
    {
        AddExport(tree, cluster);
        AddClear(tree, cluster);
    }

    private static void AddExport(CommandTree tree, Command cluster)
    {
        Argument<string> data = new("data")
        {
            Description = "Data directory of the node that truncated the messages. The node may be running.",
        };
        Option<string?> topic = OptionOf.Text("--topic", "Name of the topic, or its id if the cluster is not reachable.", "TOPIC");
        topic.Required = true;
        Option<bool> log = new("--log") { Description = "Print the whole local log instead, for a topic whose creation was lost." };
        tree.Add(
            cluster,
            new Command("export-truncated", "Print the messages that a replica truncated although they may have been acknowledged.")
            {
                data,
                topic,
                log,
            },
            new CommandText(
                "The output has one JSON object per line, which goqueue produce reads. It omits aborted transactions. It may include "
                    + "messages that were never acknowledged, and two replicas may have truncated the same messages.",
                ("goqueue cluster export-truncated /var/lib/goqueue --topic orders > lost.jsonl", "export the messages"),
                ("goqueue produce orders --input json < lost.jsonl", "publish them again")
            ),
            session => ExportAsync(session, session.Get(data)!, session.Get(topic)!, session.Get(log))
        );
    }

    private static async Task<ExitCode> ExportAsync(Session session, string data, string topic, bool readsLog)
    {
        if (!Directory.Exists(Path.Join(data, "partitions")))
        {
            throw CommandFailure.Usage(
                $"{data} is not the data directory of a node",
                "specify the directory that the node's --data option names"
            );
        }

        return TopicId.TryParse(topic, out TopicId id)
            ? Export(id.ToString())
            : await session.WithClientAsync(async client => Export((await client.Admin.DescribeTopicAsync(topic, session.Cancel)).Id));

        ExitCode Export(string topicId)
        {
            TruncatedRecords records = new(topic, session.Results, readsLog);
            records.PrintAll(Path.Join(data, "partitions"), topicId);
            session.Streams.Output.Flush();
            session.Notices.Info($"exported {records.Messages} messages from {records.Files} files");
            if (records.Undecided > 0)
            {
                session.Notices.Info($"{records.Undecided} of them belong to transactions whose outcome these files do not show");
            }

            if (records.Internal > 0)
            {
                session.Notices.Info(
                    $"{records.Internal} internal records were not exported: acknowledgements, offset commits or delayed messages"
                );
            }

            return ExitCode.Ok;
        }
    }

    private static void AddClear(CommandTree tree, Command cluster)
    {
        Option<long?> through = OptionOf.Whole(
            "--through",
            [],
            "Version of the newest event to clear. Default: all.",
            "VERSION",
            0,
            long.MaxValue
        );
        tree.Add(
            cluster,
            new Command("clear-data-loss", "Stop reporting possible data loss in the cluster's health.") { through },
            new CommandText(
                "The events stay listed, and the copies of truncated messages stay on disk.",
                ("goqueue cluster clear-data-loss", "clear every event that goqueue cluster events lists")
            ),
            session =>
                session.WithClusterAsync(async admin =>
                {
                    ClearDataLossRequest request = new();
                    if (session.Get(through) is { } version)
                    {
                        request.Through = version;
                    }

                    ClearDataLossResponse response = await admin.ClearDataLossAsync(request, session.Cancel);
                    ResultTable table = new ResultTable("PROPERTY", "VALUE").Add("cleared events", $"{response.Cleared}");
                    session.Results.Write(new CommandResult(ClusterResult.Document(response), table));
                    return ExitCode.Ok;
                })
        );
    }
}
