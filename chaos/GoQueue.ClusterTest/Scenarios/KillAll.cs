using GoQueue.Harness.Clusters;

namespace GoQueue.ClusterTest.Scenarios;

/// <summary>Kills all nodes simultaneously under load and restarts them.</summary>
internal static class KillAll
{
    public static async Task RunAsync(Stage stage)
    {
        await using Trial trial = await stage.TrialAsync();
        foreach (Node node in trial.Cluster.Nodes)
        {
            node.KillNow();
        }

        await Task.WhenAll(trial.Cluster.Nodes.Select(node => node.WaitForExitAsync()));
        foreach (Node node in trial.Cluster.Nodes)
        {
            node.Launch();
        }

        foreach (Node node in trial.Cluster.Nodes)
        {
            await node.ReadyAsync(stage.Cancelled);
        }

        await trial.WaitForAcksAsync();
        await trial.FinishAsync();
    }
}
