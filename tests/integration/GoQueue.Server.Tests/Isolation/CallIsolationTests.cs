using System.Collections.Concurrent;
using GoQueue.Server.Tests.Access.Matrix;
using GoQueue.Testing;

namespace GoQueue.Server.Tests.Isolation;

/// <summary>
/// Sends every call of the access matrix to a cluster of five with one node down. The matrix has an entry for each call of the call table,
/// so a new call is tested here too.
/// </summary>
[Trait("Speed", "Slow")]
public sealed class CallIsolationTests
{
    /// <summary>The calls whose result on this cluster differs from that on a single node.</summary>
    private static readonly Dictionary<string, string?> Results = new()
    {
        ["AlterPartitionReassignments"] = "InvalidReplicationFactor", // It requests one replica, which is below minInSyncReplicas.
        ["POST /v1/admin/brokers/{node}/drain"] = null,
        ["/goqueue.v1.Cluster/DrainBroker"] = null,
    };

    /// <summary>The Kafka requests that, when they name no topic, report this error for the offline partition.</summary>
    private static readonly Dictionary<string, string> OfflineErrors = new()
    {
        ["Metadata"] = "LeaderNotAvailable",
        ["ElectLeaders"] = "PreferredLeaderNotAvailable",
    };

    /// <summary>
    /// These calls cover all topics, or search all topics for a group's offsets. They may wait for a partition only at the start of its
    /// outage, while it can still be a failover.
    /// </summary>
    private static readonly HashSet<string> AskEveryTopic =
    [
        "OffsetFetch",
        "DescribeShareGroupOffsets",
        "GET /v1/groups/{group}",
        "GET /v1/groups/{group}/jobs",
        "GET /v1/groups/{group}/jobs/counts",
        "GET /v1/groups/{group}/leases",
        "DELETE /v1/groups/{group}",
        "GET /v1/delay/stats",
        "GET /v1/schedules",
        "GET /v1/priority/stats",
        "/goqueue.v1.Jobs/Count",
        "/goqueue.v1.Jobs/List",
        "/goqueue.v1.Groups/Describe",
        "/goqueue.v1.Groups/Delete",
        "/goqueue.v1.Groups/PriorityStats",
    ];

    private readonly ConcurrentQueue<string> faults = [];

    /// <summary>
    /// For all other calls the leader wait is an hour, so a call that waits for the offline partition does not return. The resources are
    /// created through another node than the one that serves the call, which must not ask its client to retry.
    /// </summary>
    [Fact]
    public async Task Every_call_on_healthy_resources_succeeds_without_waiting_for_an_offline_topic()
    {
        await using DegradedCluster cluster = await DegradedCluster.StartAsync();
        await cluster.CreateTopicAsync("offline", 5);
        await cluster.RunAsync("POST", "/v1/topics/offline/publish", """{"value":"a"}""");
        await cluster.RunAsync("POST", "/v1/groups/unrelated/poll", """{"topic":"offline"}""");
        await cluster.StopLastNodeAsync();
        await cluster.AwaitOutageAsync("offline", 0);
        Call[] calls = [.. KafkaCalls.All, .. RestCalls.All, .. GrpcCalls.All, .. SqsCalls.All, .. SnsCalls.All];

        await CheckAllAsync(calls.Where(static call => AskEveryTopic.Contains(call.Name)), cluster);
        cluster.SetLeaderWait(TimeSpan.FromHours(1));
        await CheckAllAsync(calls.Where(static call => !AskEveryTopic.Contains(call.Name)), cluster);

        Assert.True(faults.IsEmpty, string.Join('\n', faults));
    }

    private async Task CheckAllAsync(IEnumerable<Call> calls, DegradedCluster cluster)
    {
        // The calls about the cluster go last and one at a time, because they move leaders and drain a node.
        foreach (
            IGrouping<bool, Call> kind in calls
                .GroupBy(static call => call.IsOnCluster || call.Named().Count == 0)
                .OrderBy(static kind => kind.Key)
        )
        {
            await Parallel.ForEachAsync(kind, new ParallelOptions { MaxDegreeOfParallelism = kind.Key ? 1 : 8 }, async (call, _) =>
            {
                Task<Exception?> check = Record.ExceptionAsync(() => CheckAsync(call, cluster));
                if (await Record.ExceptionAsync(() => Eventually.TrueAsync(() => check.IsCompleted, "the call returns")) is { } hung)
                {
                    faults.Enqueue($"{call.Name}: {hung.Message}");
                }
                else if (await check is { } failure)
                {
                    faults.Enqueue($"{call.Name}: {string.Concat(failure.Message.Take(300).Where(static c => !char.IsControl(c)))}");
                }
            });
        }
    }

    private static async Task CheckAsync(Call call, DegradedCluster cluster)
    {
        await using Scene scene = await new Scene(cluster.Nodes[0], cluster.Key).WithAsync([.. call.Named(), .. call.Given]);
        Request request = call.Build(name => scene[name]);
        Reply reply = await request.SendAsync(cluster.Nodes[1], cluster.Key);

        // These requests are not forwarded, so their clients look for the leader.
        bool isStream = call.Name is "/goqueue.v1.GoQueue/PublishStream" or "/goqueue.v1.GoQueue/Subscribe";
        for (int node = 2; node < 5 && (reply.Error is "NotLeaderOrFollower" || (isStream && reply.Error is "NOT_LEADER")); node++)
        {
            reply = await request.SendAsync(cluster.Nodes[node % 4], cluster.Key);
        }

        string? expected = Results.GetValueOrDefault(call.Name, call.FailsWith);
        if (reply.Text.Contains("offline", StringComparison.Ordinal) && OfflineErrors.TryGetValue(call.Name, out string? ofPartition))
        {
            expected = ofPartition;
        }

        Assert.True(reply.Error == expected, $"{reply.Error ?? "success"}: {reply.Text}");
    }
}
