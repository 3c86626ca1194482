using System.Globalization;
using GoQueue.Harness.Clusters;

namespace GoQueue.ClusterTest.Scenarios;

/// <summary>
/// Pauses one node with SIGSTOP under load, for both less and much more than the timeouts. Its connections stay open. After resuming, it
/// must acknowledge nothing if the cluster has replaced it.
/// </summary>
internal static class PauseOne
{
    // A silent link is noticed after 1 s, a broker is fenced after 3 s.
    private static readonly double[] Seconds = [0.5, 1.5, 3, 4.5, 15];

    public static async Task LeaderAsync(Stage stage)
    {
        await using Trial trial = await stage.TrialAsync();
        await PauseAsync(stage, trial, () => trial.LeaderAsync());
    }

    public static async Task ControllerAsync(Stage stage)
    {
        await using Trial trial = await stage.TrialAsync();
        await PauseAsync(stage, trial, trial.ControllerAsync);
    }

    private static async Task PauseAsync(Stage stage, Trial trial, Func<Task<Node>> choose)
    {
        foreach (double seconds in Seconds)
        {
            Node victim = await choose();
            victim.Pause();
            await stage.PauseAsync(seconds);
            victim.Resume();
            TimeSpan whole = await trial.WaitForFullIsrAsync();
            await trial.WaitForAcksAsync();
            stage.Note(string.Create(CultureInfo.InvariantCulture, $"{seconds} s: in sync after {whole.TotalSeconds:0.0} s"));
        }

        await trial.FinishAsync();
    }
}
