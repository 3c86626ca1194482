using System.Collections.Concurrent;
using GoQueue.Core;
using GoQueue.Harness.Clusters;
using GoQueue.Server.Runtime;
using GoQueue.Server.Tests.Processes;
using GoQueue.Testing;
using Microsoft.Extensions.DependencyInjection;

namespace GoQueue.Server.Tests.Access.Matrix;

/// <summary>Sends every call of the access matrix to a cluster of three nodes, of which one is stopped, killed or frozen.</summary>
public sealed class AbsentNodeTests
{
    private static readonly HashSet<string> Retriable =
    [
        .. Enum.GetValues<ErrorCode>().Where(ErrorCodes.IsRetriable).Select(ErrorCodes.Name),
        "NotLeaderOrFollower",
        "NotCoordinator",
    ];

    /// <summary>The calls that succeed on a single node but not here. Those that need the absent node get a retriable error.</summary>
    private static readonly Dictionary<string, string> Errors = new()
    {
        ["POST /v1/admin/reassignments/plan"] = "METADATA_UNAVAILABLE",
        ["POST /v1/admin/reassignments"] = "METADATA_UNAVAILABLE",
        ["/goqueue.v1.Cluster/PlanReassignment"] = "METADATA_UNAVAILABLE",
        ["/goqueue.v1.Cluster/StartReassignment"] = "METADATA_UNAVAILABLE",
        ["ElectLeaders"] = "PreferredLeaderNotAvailable",
        ["AlterPartitionReassignments"] = "InvalidReplicationFactor", // It requests one replica, which is below minInSyncReplicas.
    };

    [UnixTheory("signals")]
    [Trait("Speed", "Slow")]
    [InlineData("TERM")]
    [InlineData("KILL")]
    [InlineData("STOP")]
    public async Task Every_call_works_while_one_node_is_absent(string signal)
    {
        using TempFolder folder = new();
        string secret = Path.Combine(folder.Path, "peer.secret");
        await File.WriteAllTextAsync(secret, new string('p', 32));
        int[] ports = LoopbackPorts.Take(3);
        string[] Settings(int number) =>
            [
                $"node-id=n{number}",
                $"peer-port={ports[number - 1]}",
                $"peers={string.Join(',', ports.Select(static (port, i) => $"n{i + 1}=127.0.0.1:{port}"))}",
                $"peer-auth.secret-file={secret}",
                "auth.enabled=true",
                "kafka-port=0",
                "groups.initial-rebalance-delay=0s",
            ];

        string[] own = [$"data={Path.Combine(folder.Path, "n3")}", "http-port=0", "grpc-port=0", "metrics-port=0", .. Settings(3)];
        using ServerProcessHandle absent = ServerProcessHandle.Start([.. own.SelectMany(static setting => new[] { "--set", setting })]);
        SecureNode[] nodes = await Task.WhenAll(Enumerable.Range(1, 2).Select(i => SecureNode.StartAsync(["sqs-port=0", .. Settings(i)])));
        await using SecureNode first = nodes[0];
        await using SecureNode second = nodes[1];
        await AwaitLeadersAsync(nodes, 3);
        string key = await first.CreateKeyAsync("admin", "admin");

        // The calls that visit every partition also meet those that the absent node led.
        await new RestRequest("POST", "/v1/topics", """{"name":"earlier","partitions":3}""").RunAsync(first, key);
        await new RestRequest("POST", "/v1/groups/earlier/poll", """{"topic":"earlier"}""").RunAsync(first, key);
        absent.Signal(signal);
        await AwaitLeadersAsync(nodes, 2);

        ConcurrentQueue<string> faults = [];
        Call[] calls = [.. KafkaCalls.All, .. RestCalls.All, .. GrpcCalls.All, .. SqsCalls.All];
        foreach (
            IGrouping<bool, Call> kind in calls
                .GroupBy(static call => call.IsOnCluster || call.Named().Count == 0)
                .OrderBy(static kind => kind.Key)
        )
        {
            await Parallel.ForEachAsync(kind, new ParallelOptions { MaxDegreeOfParallelism = kind.Key ? 1 : 8 }, async (call, _) =>
            {
                if (await Record.ExceptionAsync(() => CheckAsync(call, nodes, key)) is { } failure)
                {
                    faults.Enqueue($"{call.Name}: {string.Concat(failure.Message.Take(500).Where(static c => !char.IsControl(c)))}");
                }
            });
        }

        Assert.True(faults.IsEmpty, string.Join('\n', faults));
    }

    private static Task AwaitLeadersAsync(SecureNode[] nodes, int count) =>
        Eventually.TrueAsync(
            () =>
                nodes.All(node =>
                    node.Node.Host.Services.GetRequiredService<BrokerPorts>().Image.Brokers.Count(static broker => broker.MayLead) == count
                ),
            $"{count} nodes can lead partitions"
        );

    /// <summary>Follows a retriable error to the other node, as a client does.</summary>
    private static async Task CheckAsync(Call call, SecureNode[] nodes, string key)
    {
        await using Scene scene = await new Scene(nodes[0], key).WithAsync([.. call.Named(), .. call.Given]);
        Request request = call.Build(name => scene[name]);
        string? expected = call.FailsWith ?? Errors.GetValueOrDefault(call.Name);
        Reply reply = await request.SendAsync(nodes[0], key);
        for (int attempt = 1; attempt <= 20 && reply.Error != expected && Retriable.Contains(reply.Error ?? string.Empty); attempt++)
        {
            await Task.Delay(attempt * 20);
            reply = await request.SendAsync(nodes[attempt % 2], key);
        }

        Assert.True(reply.Error == expected, $"{reply.Error ?? "success"}: {reply.Text}");
    }
}
