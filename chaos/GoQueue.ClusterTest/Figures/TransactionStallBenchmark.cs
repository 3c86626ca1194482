using System.Diagnostics;
using System.Text.Json;
using GoQueue.ClusterTest.Scenarios;
using GoQueue.Harness;
using GoQueue.Harness.Clusters;

namespace GoQueue.ClusterTest.Figures;

/// <summary>
/// Measures how long read-committed consumers stall when a client or node dies during a transaction, for the "transactions" benchmark
/// section.
/// </summary>
internal static class TransactionStallBenchmark
{
    private const string Topic = "transfers";
    private const int TimeoutMillis = 3_000;
    private const int Rounds = 3;

    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(30);

    /// <summary>
    /// Either the client dies and its transaction ends with its time-out, or a node does and the client goes on and commits.
    /// </summary>
    public static async Task HeldAsync(Stage stage)
    {
        Cluster cluster = await stage.ClusterAsync();
        await cluster.CreateTopicAsync(Topic, 1, 3, 2, stage.Cancelled);
        (string Who, Func<Task<Node?>> FindAsync)[] faults =
        [
            ("the client", static () => Task.FromResult<Node?>(null)),
            ("the leader of the partition", async () => await cluster.LeaderAsync(Topic, 0, stage.Cancelled)),
            ("the controller", async () => await cluster.ControllerAsync(stage.Cancelled)),
        ];
        await HoldAsync(stage, cluster, null); // warm-up
        double longest = 0;
        List<string> each = [];
        foreach ((string who, Func<Task<Node?>> findAsync) in faults)
        {
            double held = 0;
            for (int round = 0; round < Rounds; round++)
            {
                held = Math.Max(held, (await HoldAsync(stage, cluster, await findAsync())).TotalMilliseconds);
            }

            each.Add($"{who} {held:0} ms");
            longest = Math.Max(longest, held);
        }

        ClusterBenchmarks.Row(
            "somebody dies while a transaction is open: the last stable offset stands still for",
            $"at most {longest:0} ms",
            $"the time-out and 2 s: {TimeoutMillis + 2_000:#,0} ms",
            $"from the begin until a message behind the transaction is read; cluster of 3, {Rounds} times SIGKILL of each, time-out {TimeoutMillis} ms; {string.Join(", ", each)}"
        );
    }

    /// <param name="stage">The benchmark's environment.</param>
    /// <param name="cluster">All nodes serve, before and after.</param>
    /// <param name="victim">Null: the client dies.</param>
    private static async Task<TimeSpan> HoldAsync(Stage stage, Cluster cluster, Node? victim)
    {
        Node asked = cluster.Nodes.First(node => node != victim);
        long began = Stopwatch.GetTimestamp();
        JsonElement begun = await OkAsync(
            "/v1/transactions/begin",
            new { transactionalId = $"transfer-{began}", timeoutMs = TimeoutMillis }
        );
        (string? transactionalId, long producerId, int epoch) = (
            begun.GetProperty("transactionalId").GetString(),
            begun.GetProperty("producerId").GetInt64(),
            begun.GetProperty("epoch").GetInt32()
        );
        await OkAsync(
            "/v1/transactions/publish",
            new
            {
                transactionalId,
                producerId,
                epoch,
                topic = Topic,
                value = "in it",
            }
        );
        long behind = (await OkAsync($"/v1/topics/{Topic}/publish", new { value = "behind it" })).GetProperty("offset").GetInt64();
        if (victim is not null)
        {
            await victim.KillAsync();
            await OkAsync(
                "/v1/transactions/commit",
                new
                {
                    transactionalId,
                    producerId,
                    epoch,
                }
            );
        }

        while (true)
        {
            NodeRestResponse read = await cluster.Rest.GetAsync(
                asked,
                $"/v1/topics/{Topic}/partitions/0/messages?offset={behind}&waitMs=500",
                stage.Cancelled
            );
            if (read.IsOk && read.Body.GetProperty("messages").GetArrayLength() > 0)
            {
                break;
            }

            Check(read);
        }

        TimeSpan held = Stopwatch.GetElapsedTime(began);
        if (victim is not null)
        {
            await victim.StartAsync(stage.Cancelled);
            await cluster.WaitForFullIsrAsync(Topic, Trial.RecoveryTimeout, stage.Cancelled);
        }

        return held;

        async Task<JsonElement> OkAsync(string path, object body)
        {
            while (true)
            {
                NodeRestResponse response = await cluster.Rest.PostAsync(asked, path, body, stage.Cancelled);
                if (response.IsOk)
                {
                    return response.Body;
                }

                Check(response);
                await stage.PauseAsync(0.01);
            }
        }

        void Check(NodeRestResponse last)
        {
            if (Stopwatch.GetElapsedTime(began) > WaitTimeout)
            {
                throw new HarnessException($"a transaction holds its readers up for more than {WaitTimeout.TotalSeconds:0} s: {last}");
            }
        }
    }
}
