using System.Globalization;
using System.Text.Json;
using GoQueue.Harness.Clusters;
using GoQueue.History.Events;
using GoQueue.History.Format;

namespace GoQueue.Chaos.Workloads;

/// <summary>Continuously records each node's view of the partition leaders, its applied metadata version and the health that it reports.</summary>
internal sealed class Observers(Cluster cluster, WorkloadPlan plan, IHistoryRecorder recorder)
{
    private static readonly TimeSpan Between = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(2);

    public async Task RunAsync(CancellationToken stop)
    {
        // An unresponsive node must not delay the others, because the checker assumes that it learns of a leader change promptly.
        Dictionary<Node, Task> running = [];
        while (!stop.IsCancellationRequested)
        {
            foreach (Node node in cluster.Nodes.Where(node => node.Serves).ToArray())
            {
                if (running.GetValueOrDefault(node, Task.CompletedTask) is { IsCompleted: true } last)
                {
                    await last;
                    running[node] = LookAsync(node);
                }
            }

            await Task.Delay(Between, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        await Task.WhenAll(running.Values);
    }

    /// <summary>Records one node's view, if it responds.</summary>
    public async Task LookAsync(Node node)
    {
        string boot = node.ProcessId.ToString(CultureInfo.InvariantCulture);
        foreach (string name in plan.Topics.Select(static one => one.Topic))
        {
            NodeRestResponse topic = await cluster.Rest.SendAsync(
                node,
                HttpMethod.Get,
                $"/v1/topics/{name}",
                null,
                WaitTimeout,
                CancellationToken.None
            );
            if (topic.IsOk)
            {
                foreach (JsonElement partition in topic.Body.GetProperty("partitions").EnumerateArray())
                {
                    recorder.Observe(Operation.Leader, LeaderOf(name, partition, boot), node.Id);
                }
            }
        }

        NodeRestResponse state = await cluster.Rest.SendAsync(
            node,
            HttpMethod.Get,
            "/v1/admin/cluster",
            null,
            WaitTimeout,
            CancellationToken.None
        );
        NodeRestResponse health = await cluster.Rest.SendAsync(
            node,
            HttpMethod.Get,
            "/v1/admin/health",
            null,
            WaitTimeout,
            CancellationToken.None
        );
        if (state.IsOk)
        {
            recorder.Observe(
                Operation.Metadata,
                new MetadataValue
                {
                    Version = state.Body.GetProperty("metadataVersion").GetInt64(),
                    Boot = boot,
                    IsHealthy = health.IsOk && health.Body.GetProperty("healthy").GetBoolean(),
                },
                node.Id
            );
            JsonElement quorum = state.Body.GetProperty("quorum");
            if (
                quorum.TryGetProperty("leader", out JsonElement leader)
                && leader.ValueKind == JsonValueKind.String
                && leader.GetString() == node.Id
            )
            {
                recorder.Observe(
                    Operation.Raft,
                    new RaftValue { Fact = RaftFact.Leads, Term = quorum.GetProperty("term").GetInt64() },
                    node.Id
                );
            }
        }
    }

    private static LeaderValue LeaderOf(string topic, JsonElement partition, string boot) =>
        new()
        {
            Topic = topic,
            Partition = partition.GetProperty("partition").GetInt32(),
            Leader = partition.GetProperty("leader").GetString() is { Length: > 0 } leader ? leader : null,
            LeaderEpoch = partition.GetProperty("leaderEpoch").GetInt64(),
            PartitionEpoch = partition.GetProperty("partitionEpoch").GetInt64(),
            InSync = Names(partition, "inSync"),
            Eligible = Names(partition, "eligibleLeaders"),
            Boot = boot,
        };

    private static string[] Names(JsonElement partition, string name) =>
        [.. partition.GetProperty(name).EnumerateArray().Select(node => node.GetString()!)];
}
