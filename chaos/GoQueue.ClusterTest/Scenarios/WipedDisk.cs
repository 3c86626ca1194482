using GoQueue.Harness.Clusters;

namespace GoQueue.ClusterTest.Scenarios;

/// <summary>
/// Wipes a node's disk and restarts it with the same ID. It must count as a new incarnation, no acknowledged message may be lost, and it
/// must catch up fully.
/// </summary>
internal static class WipedDisk
{
    public static async Task RunAsync(Stage stage)
    {
        await using Trial trial = await stage.TrialAsync();
        Node victim = await trial.LeaderAsync();
        await victim.KillAsync();
        Directory.Delete(victim.Data, recursive: true);
        TimeSpan started = await victim.StartAsync(stage.Cancelled);
        TimeSpan whole = await trial.WaitForFullIsrAsync();

        TimeSpan votes = await trial.Cluster.VotesAsync(3, stage.Cancelled);

        // The new incarnation must count, so the cluster survives losing another node.
        Node other = trial.Cluster.Nodes.First(node => node != victim);
        await other.KillAsync();
        TimeSpan flowed = await trial.WaitForAcksAsync();
        await other.StartAsync(stage.Cancelled);
        await trial.FinishAsync();
        stage.Note(
            $"{victim.Id} ready after {started.TotalSeconds:0.0} s, in sync after {whole.TotalSeconds:0.0} s, votes {votes.TotalSeconds:0.0} s later; then {other.Id} was killed and it flowed after {flowed.TotalSeconds:0.0} s"
        );
    }
}
