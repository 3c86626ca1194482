using GoQueue.Harness;
using GoQueue.Harness.Clusters;

namespace GoQueue.ClusterTest.Scenarios;

/// <summary>Under load, adds a fourth node, then drains, stops and permanently removes an original node.</summary>
internal static class ReplaceNode
{
    public static async Task RunAsync(Stage stage)
    {
        await using Trial trial = await stage.TrialAsync();
        Cluster cluster = trial.Cluster;
        Node leaving = await trial.LeaderAsync();
        Node joining = await cluster.AddAsync("n4", stage.Cancelled);
        await trial.WaitForAcksAsync();
        await AdministerAsync(stage, cluster, joining, HttpMethod.Post, $"/v1/admin/brokers/{leaving.Id}/drain");
        TimeSpan drained = await Wait.UntilAsync(
            $"{leaving.Id} has no replicas",
            Trial.RecoveryTimeout,
            async () =>
            {
                TopicView topic = await cluster.TopicAsync(trial.Topic, stage.Cancelled);
                return topic.IsFullyInSync
                    && topic.Partitions.All(partition => partition.Replicas.Count == 3 && !partition.Replicas.Contains(leaving.Id));
            },
            stage.Cancelled
        );
        int code = await leaving.StopAsync();
        stage.FailIf(code != 0, $"{leaving.Id} stopped with exit code {code}");
        await AdministerAsync(stage, cluster, joining, HttpMethod.Delete, $"/v1/admin/brokers/{leaving.Id}");
        await trial.WaitForAcksAsync();
        await cluster.VotesAsync(3, stage.Cancelled);

        // The new node must count as a voter and replica, so the cluster survives losing another original node.
        Node other = cluster.Nodes.First(node => node != leaving && node != joining);
        await other.KillAsync();
        TimeSpan flowed = await trial.WaitForAcksAsync();
        await other.StartAsync(stage.Cancelled);
        await trial.FinishAsync();
        stage.Note($"{leaving.Id} drained in {drained.TotalSeconds:0.0} s; without {other.Id} it flowed after {flowed.TotalSeconds:0.0} s");
    }

    /// <summary>Retries an admin request until it succeeds, because the controller may not have noticed a stop yet.</summary>
    private static async Task AdministerAsync(Stage stage, Cluster cluster, Node node, HttpMethod method, string path)
    {
        NodeRestResponse response = new(0, default);
        try
        {
            await Wait.UntilAsync(
                path,
                Trial.RecoveryTimeout,
                async () =>
                {
                    response = await cluster.Rest.SendAsync(
                        node,
                        method,
                        path,
                        method == HttpMethod.Post ? new { } : null,
                        TimeSpan.FromSeconds(20),
                        stage.Cancelled
                    );
                    return response.IsOk;
                },
                stage.Cancelled
            );
        }
        catch (HarnessException)
        {
            throw new HarnessException($"{method} {path}: {response}");
        }
    }
}
