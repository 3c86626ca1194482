using System.Diagnostics;
using GoQueue.Harness;
using GoQueue.Harness.Clusters;

namespace GoQueue.ClusterTest.Scenarios;

/// <summary>Tests the metadata quorum by altering topics through all nodes while nodes are killed.</summary>
internal static class Decisions
{
    private const int Callers = 12;
    private const int MinInRun = 60;
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(90);

    /// <summary>
    /// Repeatedly kills all nodes simultaneously. Each caller writes increasing values, so a topic's value must lie between the last
    /// acknowledged and the last requested one.
    /// </summary>
    public static async Task SurviveAsync(Stage stage)
    {
        Cluster cluster = await stage.ClusterAsync();
        Caller[] callers = [.. Enumerable.Range(1, Callers).Select(static number => new Caller($"decided-{number}"))];
        await Task.WhenAll(
            callers.Append(new Caller("fence")).Select(caller => cluster.CreateTopicAsync(caller.Topic, 1, 1, 1, stage.Cancelled))
        );
        Caller fence = new("fence");
        Random random = new(stage.Options.Runs);
        for (int run = 0; run < stage.Options.Runs; run++)
        {
            int target = callers.Sum(static caller => caller.Responses) + MinInRun;
            using CancellationTokenSource isOver = CancellationTokenSource.CreateLinkedTokenSource(stage.Cancelled);
            Task[] working =
            [
                .. callers.Select((caller, i) => caller.WorkAsync(cluster, cluster.Nodes[(i + run) % cluster.Nodes.Count], isOver.Token)),
            ];
            await Wait.UntilAsync(
                "topics are altered",
                WaitTimeout,
                () => Task.FromResult(callers.Sum(static caller => caller.Responses) >= target),
                stage.Cancelled
            );
            await Task.Delay(random.Next(100), stage.Cancelled); // at any point of a round
            foreach (Node node in cluster.Nodes)
            {
                node.KillNow();
            }

            await Task.WhenAll(cluster.Nodes.Select(static node => node.WaitForExitAsync()));
            await isOver.CancelAsync();
            await Task.WhenAll(working);
            foreach (Node node in cluster.Nodes)
            {
                node.Launch();
            }

            foreach (Node node in cluster.Nodes)
            {
                await node.ReadyAsync(stage.Cancelled);
            }

            // After acknowledging a change, a node reflects all earlier changes.
            Node asked = cluster.Nodes[run % cluster.Nodes.Count];
            await Wait.UntilAsync(
                "the metadata can be changed again",
                WaitTimeout,
                () => fence.AlterAsync(cluster, asked, stage.Cancelled),
                stage.Cancelled
            );
            foreach (Caller caller in callers)
            {
                NodeRestResponse topic = await cluster.Rest.GetAsync(asked, $"/v1/topics/{caller.Topic}", stage.Cancelled);
                long seen = topic.IsOk ? topic.Body.GetProperty("settings").GetProperty("segmentMs").GetInt64() : -1;
                stage.FailIf(
                    seen < caller.Responded || (seen > caller.Asked && caller.Responded > 0),
                    $"after run {run + 1} {caller.Topic} says {seen}; {caller.Responded} was answered and {caller.Asked} asked for ({topic.Status})"
                );
            }
        }

        stage.Note(
            $"{stage.Options.Runs} kills of all nodes, {callers.Sum(static caller => caller.Responses):N0} answered decisions, {stage.Failures.Count} lost"
        );
    }

    /// <summary>Measures the time from killing the controller until another node acknowledges a new metadata change.</summary>
    public static async Task GoOnAsync(Stage stage)
    {
        Cluster cluster = await stage.ClusterAsync();
        Caller caller = new("decided");
        await cluster.CreateTopicAsync(caller.Topic, 1, 3, 2, stage.Cancelled);
        List<double> millis = [];
        for (int run = 0; run < stage.Options.Runs; run++)
        {
            Node controller = await cluster.ControllerAsync(stage.Cancelled);
            Node other = cluster.Nodes.First(node => node != controller);
            await Wait.UntilAsync(
                "the metadata can be changed",
                WaitTimeout,
                () => caller.AlterAsync(cluster, other, stage.Cancelled),
                stage.Cancelled
            );
            long began = Stopwatch.GetTimestamp();
            controller.KillNow();
            while (!await caller.AlterAsync(cluster, other, stage.Cancelled))
            {
                await Task.Delay(5, stage.Cancelled);
            }

            millis.Add(Stopwatch.GetElapsedTime(began).TotalMilliseconds);
            await controller.WaitForExitAsync();
            await controller.StartAsync(stage.Cancelled);
            await cluster.WaitForFullIsrAsync(caller.Topic, WaitTimeout, stage.Cancelled);
        }

        double[] sorted = [.. millis.Order()];
        stage.Note(
            $"next decision after a median of {sorted[sorted.Length / 2]:0} ms, {sorted[0]:0} to {sorted[^1]:0}, of {sorted.Length} kills"
        );
    }

    /// <summary>Writes increasing values to one topic setting.</summary>
    private sealed class Caller(string topic)
    {
        private static readonly TimeSpan ResponseTimeout = TimeSpan.FromSeconds(20);

        public string Topic => topic;

        public long Asked { get; private set; } = 3_600_000;

        public long Responded { get; private set; }

        public int Responses { get; private set; }

        public async Task WorkAsync(Cluster cluster, Node node, CancellationToken isOver)
        {
            try
            {
                while (await AlterAsync(cluster, node, isOver))
                {
                    // The next one.
                }
            }
            catch (OperationCanceledException) when (isOver.IsCancellationRequested)
            {
                // The last request has an unknown outcome.
            }
        }

        /// <summary>Writes the next value. Returns false on an error or timeout, in which case the outcome is unknown.</summary>
        public async Task<bool> AlterAsync(Cluster cluster, Node node, CancellationToken cancellationToken)
        {
            Asked++;
            NodeRestResponse response = await cluster.Rest.SendAsync(
                node,
                HttpMethod.Patch,
                $"/v1/topics/{topic}",
                new { segmentMs = Asked },
                ResponseTimeout,
                cancellationToken
            );
            if (response.IsOk)
            {
                Responded = Asked;
                Responses++;
            }

            return response.IsOk;
        }
    }
}
