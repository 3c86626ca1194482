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

/// <summary><c>goqueue cluster connections</c>: lists each node's client connections.</summary>
internal static class ConnectionsCommand
{
    public static void AddTo(CommandTree tree, Command cluster)
    {
        Option<string?> node = OptionOf.Text("--node", "Show only connections to this node. Default: all nodes.", "ID");
        Option<long?> limit = OptionOf.Whole(
            "--limit",
            [],
            "Maximum number of connections to show per node. Default: 1000.",
            "COUNT",
            1,
            10_000
        );
        tree.Add(
            cluster,
            new Command("connections", "List client connections and their traffic.") { node, limit },
            new CommandText(
                "The command queries every node. If a node does not respond, the command reports it and exits with code 4. IN and OUT are "
                    + "the bytes received from and sent to the client.",
                ("goqueue cluster connections", "list all client connections"),
                (
                    "goqueue cluster connections -o json | jq 'map(.connections[]) | group_by(.client) "
                        + "| map({client: .[0].client, count: length})'",
                    "count the connections per client"
                )
            ),
            session =>
                session.WithClientAsync(async client =>
                {
                    int most = (int)(session.Get(limit) ?? 0);
                    IReadOnlyList<NodeAnswer<ListConnectionsResponse>> responses = session.Get(node) is { } id
                        ?
                        [
                            new NodeAnswer<ListConnectionsResponse>(
                                id,
                                await client.Nodes.ListConnectionsAsync(id, most, session.Cancel),
                                null
                            ),
                        ]
                        : await client.Nodes.ListAllConnectionsAsync(most, session.Cancel);
                    session.Results.Write(Result(responses, session.Environment.Time.GetUtcNow()));
                    return responses.ReportUnresponsive(session) ? ExitCode.PartlyDone : ExitCode.Ok;
                })
        );
    }

    private static CommandResult Result(IReadOnlyList<NodeAnswer<ListConnectionsResponse>> responses, DateTimeOffset now)
    {
        ResultTable table = new ResultTable(
            "NODE",
            "ADDRESS",
            "LISTENER",
            "CLIENT",
            "USER",
            "AGE",
            "IN",
            "OUT",
            "REQUESTS",
            "SUBSCRIPTIONS"
        ).AlignRight("AGE", "IN", "OUT", "REQUESTS", "SUBSCRIPTIONS");
        ListConnectionsResponse[] nodes = [.. responses.Select(static response => response.Answer).OfType<ListConnectionsResponse>()];
        foreach (ListConnectionsResponse node in nodes)
        {
            foreach (ClientConnection each in node.Connections)
            {
                table.Add(
                    node.Node,
                    each.Address,
                    each.Listener.ToString().ToLowerInvariant(),
                    each.HasClient ? each.Client : "-",
                    each.HasUser ? each.User : "-",
                    DurationText.Format(
                        TimeSpan.FromSeconds(Math.Max(0, (long)(now - DateTimeOffset.FromUnixTimeMilliseconds(each.SinceMs)).TotalSeconds))
                    ),
                    each.HasReceivedBytes ? ByteSizeText.Approximate(each.ReceivedBytes) : "-",
                    each.HasSentBytes ? ByteSizeText.Approximate(each.SentBytes) : "-",
                    each.Requests.ToString(CultureInfo.InvariantCulture),
                    each.Subscriptions.ToString(CultureInfo.InvariantCulture)
                );
            }
        }

        return new CommandResult(new JsonArray([.. nodes.Select(ClusterResult.Document)]), table);
    }
}
