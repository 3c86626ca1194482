using System.Diagnostics;
using GoQueue.Chaos.Nemesis;
using GoQueue.Harness;
using GoQueue.Harness.Clusters;

namespace GoQueue.Chaos.Runs;

/// <summary>
/// The scrubber must find corruption in unread data within its interval. Test clusters scrub every few seconds, and a trial that corrupted
/// files waits for complete scrub rounds, so the final checks need no exemptions.
/// </summary>
internal static class Scrubs
{
    /// <summary>What the servers of a run are started with.</summary>
    public static readonly IReadOnlyList<string> Arguments = ["--set", "maintenance.interval=5s", "--set", "maintenance.scrub-interval=1s"];

    private const string Rounds = "goqueue_storage_scrub_rounds_total";

    /// <summary>
    /// The first round may have started earlier, the second finds the corruption, and the third gives the replica time to report it.
    /// </summary>
    private const int RoundsToWait = 3;

    private static readonly TimeSpan Bound = TimeSpan.FromSeconds(120);
    private static readonly TimeSpan Look = TimeSpan.FromMilliseconds(500);

    /// <summary>Waits until every node has scrubbed all its data since this call.</summary>
    /// <exception cref="HarnessException">A node did not finish in time.</exception>
    public static async Task WaitAsync(TestBed bed, CancellationToken cancellationToken) =>
        await Task.WhenAll(bed.Nodes.Select(resources => WaitAsync(bed.Cluster, resources.Node, cancellationToken)));

    private static async Task WaitAsync(Cluster cluster, Node node, CancellationToken cancellationToken)
    {
        long began = Stopwatch.GetTimestamp();
        double? first = null;
        while (true)
        {
            double? now = await cluster.Rest.MetricAsync(node, Rounds, cancellationToken);
            first = now < first ? now : first ?? now; // a lower count means that the node restarted
            if (now >= first + RoundsToWait)
            {
                return;
            }

            if (Stopwatch.GetElapsedTime(began) > Bound)
            {
                throw new HarnessException($"the scrub of {node.Id} did not complete {RoundsToWait} passes in {Bound.TotalSeconds:0} s");
            }

            await Task.Delay(Look, cancellationToken);
        }
    }
}
