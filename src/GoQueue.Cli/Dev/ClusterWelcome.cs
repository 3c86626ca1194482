using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace GoQueue.Cli.Dev;

/// <summary>The startup banner of <c>goqueue dev --nodes</c>: each node's addresses and suggested commands.</summary>
internal static class ClusterWelcome
{
    /// <param name="program">The command that invokes goqueue.</param>
    /// <param name="nodes">The node processes.</param>
    /// <param name="ready">What each node announced, in the order of the nodes.</param>
    /// <param name="isForPeople">True for human-readable text, false for one line of JSON.</param>
    /// <param name="security">Null without TLS and authentication.</param>
    public static string Text(
        string program,
        IReadOnlyList<DevNode> nodes,
        IReadOnlyList<ReadyLine> ready,
        string data,
        bool ephemeral,
        bool isForPeople,
        DevSecurity? security
    ) => isForPeople ? Greeting(program, nodes, ready, data, ephemeral, security) : Line(nodes, ready, security);

    private static string Greeting(
        string program,
        IReadOnlyList<DevNode> nodes,
        IReadOnlyList<ReadyLine> lines,
        string data,
        bool ephemeral,
        DevSecurity? security
    )
    {
        string http = security is null ? "http" : "https";
        StringBuilder text = new();
        text.AppendLine(CultureInfo.InvariantCulture, $"A cluster of {nodes.Count} nodes is running. Stop it with Ctrl-C.");
        text.AppendLine();
        foreach ((DevNode node, ReadyLine ready) in nodes.Zip(lines))
        {
            string kafka = ready.Kafka is null ? string.Empty : $"  Kafka {ready.Kafka}";
            string sqs = ready.Sqs is null ? string.Empty : $"  SQS {http}://{ready.Sqs}";
            text.AppendLine(
                CultureInfo.InvariantCulture,
                $"  {node.Plan.Id}  gRPC {ready.Grpc}  HTTP {http}://{ready.Http}{kafka}{sqs}"
                    + $"  metrics {http}://{ready.Metrics}/metrics  (process {node.Server.ProcessId})"
            );
        }

        ReadyLine first = lines[0];
        text.AppendLine(CultureInfo.InvariantCulture, $"  console {http}://{first.Http}/console");
        ReadyLine second = lines[1];
        text.AppendLine(CultureInfo.InvariantCulture, $"  data in {data}{(ephemeral ? "  (deleted on exit)" : string.Empty)}");
        text.AppendLine();
        text.AppendLine("Try next, in another terminal (any node accepts these commands):");
        text.AppendLine();
        string one = security?.ContextOption ?? $" --server {first.Grpc}";
        string other = security?.ContextOption ?? $" --server {second.Grpc}";
        text.AppendLine(CultureInfo.InvariantCulture, $"  {program} cluster info{one}");
        text.AppendLine(
            CultureInfo.InvariantCulture,
            $"  {program} topic create orders --replication-factor {Math.Min(nodes.Count, 3)}{one}"
        );
        text.AppendLine(CultureInfo.InvariantCulture, $"  {program} produce orders -m hello{other}");
        text.AppendLine(CultureInfo.InvariantCulture, $"  {program} consume orders --from-beginning{one}");
        text.AppendLine(CultureInfo.InvariantCulture, $"  {program} cluster partitions --topic orders{one}");
        return text.Replace("\r\n", "\n").ToString();
    }

    private static string Line(IReadOnlyList<DevNode> nodes, IReadOnlyList<ReadyLine> lines, DevSecurity? security)
    {
        JsonArray list = [];
        foreach ((DevNode node, ReadyLine line) in nodes.Zip(lines))
        {
            JsonObject ready = JsonNode.Parse(line.Text)!.AsObject();
            ready.Remove("event");
            ready.Insert(0, "node", node.Plan.Id);
            ready["process"] = node.Server.ProcessId;
            list.Add((JsonNode)ready);
        }

        string whole = new JsonObject { ["event"] = "ready", ["nodes"] = list }.ToJsonString(new JsonSerializerOptions());
        return (security is null ? whole : security.WithFiles(whole)) + "\n";
    }
}
