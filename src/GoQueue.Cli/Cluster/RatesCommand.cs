using System.CommandLine;
using System.Globalization;
using System.Text.Json.Nodes;
using GoQueue.Cli.Failures;
using GoQueue.Cli.Hosting;
using GoQueue.Cli.Output;
using GoQueue.Cli.Settings;
using GoQueue.Cli.Values;
using GoQueue.Client;
using GoQueue.Contracts.V1;

namespace GoQueue.Cli.Cluster;

/// <summary><c>goqueue cluster rates</c>: shows each node's traffic during the last hour.</summary>
internal static class RatesCommand
{
    private static readonly string[] Shown = ["messagesIn", "messagesDelivered", "bytesIn", "bytesOut", "refusals", "deadLetters"];

    public static void AddTo(CommandTree tree, Command cluster) =>
        tree.Add(
            cluster,
            new Command("rates", "Show each node's traffic during the last hour, without Prometheus."),
            new CommandText(
                "Each node reports its own counters. With -o json, the output includes every 10-second interval. If a node does not respond, "
                    + "the command reports it and exits with code 4.",
                (
                    "goqueue cluster rates -o json | jq '.[].series[] | select(.name == \"messagesIn\").values | add'",
                    "count the messages published in the last hour, per node"
                )
            ),
            session =>
                session.WithClientAsync(async client =>
                {
                    IReadOnlyList<NodeAnswer<GetRatesResponse>> responses = await client.Nodes.GetAllRatesAsync(session.Cancel);
                    session.Results.Write(Result([.. responses.Select(static response => response.Answer).OfType<GetRatesResponse>()]));
                    return responses.ReportUnresponsive(session) ? ExitCode.PartlyDone : ExitCode.Ok;
                })
        );

    private static CommandResult Result(GetRatesResponse[] nodes)
    {
        ResultTable table = new ResultTable(
            "NODE",
            "IN",
            "DELIVERED",
            "BYTES-IN",
            "BYTES-OUT",
            "REJECTED",
            "DEAD-LETTERS",
            "DISK-FREE"
        ).AlignRight("IN", "DELIVERED", "BYTES-IN", "BYTES-OUT", "REJECTED", "DEAD-LETTERS", "DISK-FREE");
        foreach (GetRatesResponse node in nodes)
        {
            table.Add([node.Node, .. Shown.Select(name => Total(node, name)), ByteSizeText.Approximate(node.DiskFreeBytes)]);
        }

        return new CommandResult(new JsonArray([.. nodes.Select(ClusterResult.Document)]), table);
    }

    private static string Total(GetRatesResponse node, string name)
    {
        double total = node.Series.Where(series => series.Name == name).Sum(static series => series.Values.Sum());
        return name.StartsWith("bytes", StringComparison.Ordinal)
            ? ByteSizeText.Approximate((long)total)
            : total.ToString("F0", CultureInfo.InvariantCulture);
    }
}
