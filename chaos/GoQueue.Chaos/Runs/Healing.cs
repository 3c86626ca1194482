using System.Diagnostics;
using GoQueue.Chaos.Nemesis;
using GoQueue.Harness;
using GoQueue.Harness.Clusters;

namespace GoQueue.Chaos.Runs;

/// <summary>Waits a bounded time for recovery: all nodes serve, all replicas are in sync, and the quorum has its voters.</summary>
internal static class Healing
{
    public static readonly TimeSpan Bound = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan Look = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(2);

    /// <summary>Returns the problem that remains at the timeout, or null if the cluster recovered.</summary>
    public static async Task<string?> WaitAsync(TestBed bed, CancellationToken cancellationToken)
    {
        long began = Stopwatch.GetTimestamp();
        while (true)
        {
            foreach (
                TestNodeResources resources in bed.Nodes.Where(testNodeResources =>
                    bed.WasDamaged(testNodeResources.Node.Id) && CorruptionFault.HasMetadataLogFailed(testNodeResources.Node)
                )
            )
            {
                await CorruptionFault.RepairAsync(bed, resources.Node, cancellationToken);
            }

            foreach (TestNodeResources ground in bed.Nodes.Where(ground => !ground.Node.IsRunning))
            {
                ground.Node.Launch();
            }

            string? wrong = await WrongAsync(bed, cancellationToken);
            if (wrong is null || Stopwatch.GetElapsedTime(began) > Bound)
            {
                return wrong;
            }

            await Task.Delay(Look, cancellationToken);
        }
    }

    private static async Task<string?> WrongAsync(TestBed bed, CancellationToken cancellationToken)
    {
        foreach (Node node in bed.Nodes.Select(resources => resources.Node))
        {
            if (!node.Serves)
            {
                return $"{node.Id} {(node.IsRunning ? "is not ready" : "does not run")}";
            }

            TopicView? topic = await bed.Cluster.TryTopicAsync(node, bed.Topic, cancellationToken);
            if (topic?.IsFullyInSync != true)
            {
                return topic is null ? $"{node.Id} does not describe the topic" : topic.ToString();
            }

            NodeRestResponse quorum = await bed.Cluster.Rest.SendAsync(
                node,
                HttpMethod.Get,
                "/v1/admin/quorum",
                null,
                WaitTimeout,
                cancellationToken
            );
            if (!quorum.IsOk || quorum.Text("leader") is not { Length: > 0 })
            {
                return $"{node.Id} knows no leader of the quorum: {quorum}";
            }

            int voters = quorum
                .Body.GetProperty("members")
                .EnumerateArray()
                .Count(member => member.GetProperty("role").GetString() == "voter");
            if (voters < ((Math.Min(bed.Nodes.Count, 5) - 1) | 1)) // the controller keeps an odd number of voters
            {
                return $"{voters} of {bed.Nodes.Count} nodes vote";
            }
        }

        return null;
    }
}
