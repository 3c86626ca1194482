using System.Net;
using System.Net.Sockets;
using System.Text.Json;
using GoQueue.Harness;
using GoQueue.Harness.Clusters;

namespace GoQueue.Chaos.Nemesis;

/// <summary>
/// An externally managed cluster. The harness only creates and deletes its own topics, and injects faults through the operator's hooks.
/// </summary>
internal sealed class AttachedCluster(IReadOnlyList<(string Name, Uri Address)> members, string scratch, bool hasKafka) : ITestBedMaker
{
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(5);
    private Cluster? cluster;

    public async Task<TestBed> MakeAsync(int count, string damagedNode, string topic, CancellationToken cancellationToken)
    {
        cluster = Cluster.Empty(string.Empty, scratch, reusesConnections: false);
        IReadOnlyDictionary<string, (int Grpc, int Kafka)> ports = await PortsAsync(cancellationToken);
        List<TestNodeResources> grounds = [];
        foreach ((string name, Uri address) in members)
        {
            // A certificate is checked against the name.
            string host = ClusterAccess.IsEncrypted
                ? address.IdnHost
                : (await Dns.GetHostAddressesAsync(address.Host, cancellationToken))[0].ToString();
            if (hasKafka && ports[name].Kafka == 0)
            {
                throw new HarnessException($"{name} has no Kafka listener; set kafka-port on every node");
            }

            NodePorts place = new(address.Port, ports[name].Grpc, 0, 0) { Host = host, Kafka = ports[name].Kafka };
            Node node = new(name, place, string.Empty, string.Empty, Path.Combine(scratch, $"{name}.log")) { IsRemote = true };
            cluster.Add(node);
            grounds.Add(new TestNodeResources(node, null, null, null));
        }

        return new TestBed(cluster, null, null, grounds, damagedNode, topic)
        {
            AddNodeAsync = _ => throw new HarnessException("nodes cannot be added to an attached cluster"),
        };
    }

    public async ValueTask DisposeAsync()
    {
        if (cluster is not null)
        {
            await cluster.DisposeAsync();
        }
    }

    /// <summary>Queries the ports of the nodes, which must all belong to one running cluster.</summary>
    private async Task<IReadOnlyDictionary<string, (int Grpc, int Kafka)>> PortsAsync(CancellationToken cancellationToken)
    {
        using SocketsHttpHandler handler = new() { SslOptions = ClusterAccess.Tls() };
        using HttpClient http = new(handler) { Timeout = WaitTimeout };
        http.DefaultRequestHeaders.Authorization = ClusterAccess.Authorization();
        List<string> failures = [];
        foreach ((string name, Uri address) in members)
        {
            try
            {
                using JsonDocument response = JsonDocument.Parse(
                    await http.GetStringAsync(new Uri(address, "/v1/admin/brokers"), cancellationToken)
                );
                Dictionary<string, (int, int)> ports = response
                    .RootElement.GetProperty("brokers")
                    .EnumerateArray()
                    .ToDictionary(
                        broker => broker.GetProperty("node").GetString()!,
                        broker =>
                            (
                                PortOf(broker.GetProperty("grpcEndpoint")),
                                broker.TryGetProperty("kafkaEndpoint", out JsonElement kafka) && kafka.ValueKind == JsonValueKind.String
                                    ? PortOf(kafka)
                                    : 0
                            )
                    );
                string? stranger = members.Select(member => member.Name).FirstOrDefault(member => !ports.ContainsKey(member));
                return stranger is null
                    ? ports
                    : throw new HarnessException(
                        $"{address} belongs to a cluster of {string.Join(", ", ports.Keys)}; {stranger} is not a member"
                    );
            }
            catch (Exception failure)
                when (failure is HttpRequestException or SocketException or JsonException or KeyNotFoundException
                    || (failure is OperationCanceledException && !cancellationToken.IsCancellationRequested)
                )
            {
                failures.Add($"{name} at {address}: {failure.Message}");
            }
        }

        throw new HarnessException("the cluster cannot be reached:\n  " + string.Join("\n  ", failures));
    }

    private static int PortOf(JsonElement endpoint) => new Uri("http://" + endpoint.GetString()).Port;
}
