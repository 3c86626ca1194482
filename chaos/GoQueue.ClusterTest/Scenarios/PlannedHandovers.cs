using GoQueue.ClusterTest.Loads;
using GoQueue.Harness;
using GoQueue.Harness.Clusters;

namespace GoQueue.ClusterTest.Scenarios;

/// <summary>Planned leader changes while REST clients publish through all running nodes without retries. No publish may fail.</summary>
internal static class PlannedHandovers
{
    private const int Restarts = 24;
    private const int Moves = 12;

    /// <summary>Every other restart is followed by the next one before the node is back in sync.</summary>
    public static async Task RestartsAsync(Stage stage)
    {
        await using Trial trial = await StartAsync(stage, nodes: 3);
        for (int restart = 0; restart < Restarts; restart++)
        {
            Node node = trial.Cluster.Nodes[restart % 3];
            int code = await node.StopAsync();
            stage.FailIf(code != 0, $"{node.Id} stopped with exit code {code}");
            await node.StartAsync(stage.Cancelled);
            if (restart % 2 == 0)
            {
                await trial.Cluster.WaitUntilReadyAsync(node, Trial.RecoveryTimeout, stage.Cancelled);
            }
        }

        await trial.FinishAsync();
    }

    /// <summary>Leader transfers, preferred leader elections, reassignments that remove the leader, and a drain.</summary>
    public static async Task MovesAsync(Stage stage)
    {
        await using Trial trial = await StartAsync(stage, nodes: 4);
        Cluster cluster = trial.Cluster;
        for (int move = 0; move < Moves; move++)
        {
            (string topic, int partition) = (trial.Topic, move % 3);
            PartitionView before = (await cluster.TopicAsync(topic, stage.Cancelled)).Partitions[partition];
            await ChangeAsync(
                "transfer-leader",
                new
                {
                    topic,
                    partition,
                    to = before.Replicas.First(node => node != before.Leader),
                }
            );
            await ChangeAsync("balance-leaders", new { });
            string[] to = [.. cluster.Nodes.Select(static node => node.Id).Where(node => node != before.Replicas[0])];
            await ChangeAsync(
                "reassignments",
                new
                {
                    moves = new[]
                    {
                        new
                        {
                            topic,
                            partition,
                            to,
                        },
                    },
                }
            );
            await WaitForAsync($"partition {partition} has moved", view => view.Partitions[partition].Replicas.SequenceEqual(to));
        }

        Node drained = await trial.LeaderAsync();
        await ChangeAsync($"brokers/{drained.Id}/drain", new { });
        await WaitForAsync($"{drained.Id} is drained", view => !view.Partitions.Any(one => one.Replicas.Contains(drained.Id)));
        await trial.FinishAsync();

        async Task ChangeAsync(string request, object body)
        {
            await trial.WaitForFullIsrAsync();
            NodeRestResponse response = await cluster.Rest.PostAsync(cluster.Serving(), $"/v1/admin/{request}", body, stage.Cancelled);
            stage.FailIf(!response.IsOk, $"{request}: {response}");
            await trial.WaitForAcksAsync(100);
        }

        Task WaitForAsync(string what, Func<TopicView, bool> isSo) =>
            Wait.UntilAsync(
                what,
                Trial.RecoveryTimeout,
                async () => isSo(await cluster.TopicAsync(trial.Topic, stage.Cancelled)),
                stage.Cancelled
            );
    }

    private static async Task<Trial> StartAsync(Stage stage, int nodes) =>
        await stage.TrialAsync(cluster: await stage.ClusterAsync(nodes), plan: static usual =>
            usual with
            {
                Api = PublishApi.Rest,
                Producers = 8,
                Rate = 600,
                Retries = false,
            }
        );
}
