using System.Globalization;
using System.Text.Json;
using GoQueue.Harness;
using GoQueue.Harness.Clusters;
using GoQueue.History.Events;
using GoQueue.History.Format;

namespace GoQueue.Chaos.Workloads;

/// <summary>
/// Uses topics as registers: creates and deletes them and compare-and-sets one setting, over REST at random nodes. Each change carries the
/// version that was read. Versions are never reused, so a successful change replaced exactly the value read.
/// </summary>
internal sealed class Registers(
    Cluster cluster,
    WorkloadPlan plan,
    IHistoryRecorder recorder,
    int client,
    int topics,
    double perSecond,
    Random random
)
{
    public const string Key = "retentionMs";
    private const int MinValue = 1_000_000;
    private const int MaxClients = 64;
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(8);

    private int values = 1;

    public async Task RunAsync(CancellationToken stop)
    {
        ClientProcess process = new(recorder);
        await new Pace(perSecond).RunAsync(
            async () =>
            {
                string topic = NameOf(random.Next(topics));
                Node node = cluster.Nodes[random.Next(cluster.Nodes.Count)];
                await (
                    random.Next(6) switch
                    {
                        0 or 1 => CreateAsync(process, node, topic),
                        2 => DeleteAsync(process, node, topic),
                        _ => ChangeAsync(process, node, topic),
                    }
                );
            },
            stop
        );
    }

    private async Task CreateAsync(ClientProcess process, Node node, string topic)
    {
        long first = NextValue();
        TopicValue value = new()
        {
            Topic = topic,
            Settings = new Dictionary<string, string> { [Key] = first.ToString(CultureInfo.InvariantCulture) },
        };
        process.Invoke(Operation.Create, value);
        NodeRestResponse response = await SendAsync(
            node,
            HttpMethod.Post,
            "/v1/topics",
            new
            {
                name = topic,
                partitions = 1,
                settings = new { retentionMs = first },
            }
        );
        if (response.IsOk)
        {
            process.Ok(Operation.Create, value with { Id = response.Text("id") }, node.Id);
        }
        else
        {
            process.Refused(RequestChannel.RestAdmin, Operation.Create, value, response);
        }
    }

    private async Task DeleteAsync(ClientProcess process, Node node, string topic)
    {
        TopicValue value = new() { Topic = topic };
        process.Invoke(Operation.Delete, value);
        NodeRestResponse response = await SendAsync(node, HttpMethod.Delete, $"/v1/topics/{topic}", null);
        if (response.IsOk)
        {
            process.Ok(Operation.Delete, value, node.Id);
        }
        else
        {
            process.Refused(RequestChannel.RestAdmin, Operation.Delete, value, response);
        }
    }

    private async Task ChangeAsync(ClientProcess process, Node node, string topic)
    {
        // This read may be stale; the version check then rejects the change.
        NodeRestResponse now = await SendAsync(node, HttpMethod.Get, $"/v1/topics/{topic}", null);
        if (!now.IsOk || !now.Body.TryGetProperty("version", out JsonElement version))
        {
            return;
        }

        string expected = now.Body.GetProperty("settings").GetProperty(Key).GetInt64().ToString(CultureInfo.InvariantCulture);
        long next = NextValue();
        ConfigValue value = new()
        {
            Topic = topic,
            Key = Key,
            Expected = expected,
            Value = next.ToString(CultureInfo.InvariantCulture),
        };
        process.Invoke(Operation.CasConfig, value);
        NodeRestResponse response = await SendAsync(
            node,
            HttpMethod.Patch,
            $"/v1/topics/{topic}",
            new { settings = new { retentionMs = next }, expectedVersion = version.GetInt64() }
        );
        if (response.IsOk)
        {
            process.Ok(Operation.CasConfig, value, node.Id);
        }
        else
        {
            process.Refused(RequestChannel.RestAdmin, Operation.CasConfig, value, response);
        }
    }

    /// <summary>Returns a value that is unique even across re-created topics, so that it identifies its write.</summary>
    private long NextValue() => MinValue + (values++ * MaxClients) + client;

    private string NameOf(int number) => $"{plan.Topic}-register-{number.ToString(CultureInfo.InvariantCulture)}";

    private Task<NodeRestResponse> SendAsync(Node node, HttpMethod method, string path, object? body) =>
        cluster.Rest.SendAsync(node, method, path, body, WaitTimeout, CancellationToken.None);
}
