using GoQueue.Harness;
using GoQueue.Harness.Clusters;

namespace GoQueue.ClusterTest.Scenarios;

/// <summary>
/// Fills one node's disk under load. A follower must leave the ISR while the others continue. A leader must reject writes or be replaced,
/// without losing acknowledged messages. The cluster must recover once space is freed.
/// </summary>
internal static class FullDisk
{
    private const int Mebibytes = 192;
    private const double FullSeconds = 5;

    public static Task FollowerAsync(Stage stage) => FillAsync(stage, isLeader: false);

    public static Task LeaderAsync(Stage stage) => FillAsync(stage, isLeader: true);

    private static async Task FillAsync(Stage stage, bool isLeader)
    {
        Dictionary<string, SmallDisk> disks = [];
        try
        {
            foreach (string id in new[] { "n1", "n2", "n3" })
            {
                if (await SmallDisk.TryMountAsync(Path.Combine(stage.Folder, $"disk-{id}"), Mebibytes) is not { } disk)
                {
                    stage.Skip("nothing can be mounted here; needs root");
                    return;
                }

                disks.Add(id, disk);
            }

            Cluster cluster = await stage.ClusterAsync(dataOf: id => Path.Combine(disks[id].Folder, "data"));
            await FillAsync(stage, cluster, disks, isLeader);
        }
        finally
        {
            await stage.DisposeAsync(); // stop the nodes before unmounting their disks
            foreach (SmallDisk disk in disks.Values)
            {
                await disk.DisposeAsync();
            }
        }
    }

    private static async Task FillAsync(Stage stage, Cluster cluster, Dictionary<string, SmallDisk> disks, bool isLeader)
    {
        // Large messages make the full disk take effect quickly.
        await using Trial trial = await stage.TrialAsync(partitions: 1, cluster: cluster, plan: plan =>
            plan with
            {
                Rate = 300,
                Bytes = 8 << 10,
            }
        );
        Node leader = await trial.LeaderAsync();
        Node controller = await trial.ControllerAsync();
        Node victim = isLeader ? leader : cluster.Nodes.First(node => node != leader && node != controller);
        disks[victim.Id].Fill();
        if (!isLeader)
        {
            TimeSpan left = await Wait.UntilAsync(
                $"{victim.Id} falls out of the ISR",
                Trial.RecoveryTimeout,
                async () =>
                {
                    TopicView topic = await cluster.TopicAsync(trial.Topic, stage.Cancelled);
                    return !topic.Partitions[0].InSync.Contains(victim.Id);
                },
                stage.Cancelled
            );
            stage.Note($"{victim.Id} out of the ISR after {left.TotalSeconds:0.0} s");
            await trial.WaitForAcksAsync(100);
        }

        await stage.PauseAsync(FullSeconds);
        long whileFull = trial.Journal.Acknowledged;
        disks[victim.Id].Free();
        if (!victim.IsRunning)
        {
            stage.Note($"{victim.Id} had ended");
            await victim.StartAsync(stage.Cancelled);
        }

        TimeSpan whole = await trial.WaitForFullIsrAsync();
        await trial.WaitForAcksAsync(100);
        stage.Note($"{whileFull:N0} acknowledged before there was room again; in sync {whole.TotalSeconds:0.0} s after");
        await trial.FinishAsync();
    }
}
