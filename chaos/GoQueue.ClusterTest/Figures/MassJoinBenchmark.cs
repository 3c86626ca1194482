using System.Diagnostics;
using System.Text.Json;
using GoQueue.Client;
using GoQueue.ClusterTest.Scenarios;
using GoQueue.Harness;
using GoQueue.Harness.Clusters;

namespace GoQueue.ClusterTest.Figures;

/// <summary>Measures many members joining a group simultaneously, as after a deployment, while a producer publishes.</summary>
internal static class MassJoinBenchmark
{
    private const int Partitions = 100;
    private const int Few = 2_500;
    private const int Many = 10_000;
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromMinutes(2);

    public static async Task MeasureAsync(Stage stage)
    {
        foreach (int nodes in new[] { 1, 3 })
        {
            Cluster cluster = await stage.ClusterAsync(nodes);
            await JoinAsync(stage, cluster, "warm", Few / 10);
            TimeSpan few = await JoinAsync(stage, cluster, "few", Few);
            Task<JsonElement> publishing = Goqueue.RunAsync(
                stage.Options.Bin,
                cluster,
                stage.Cancelled,
                "bench",
                "produce",
                "--rate",
                "100",
                "--duration",
                "15s",
                "--warm-up",
                "3s",
                "--linger",
                "0",
                "--size",
                "100"
            );
            await stage.PauseAsync(5);
            TimeSpan many = await JoinAsync(stage, cluster, "many", Many);
            JsonElement latency = (await publishing).GetProperty("latencyMs");
            ClusterBenchmarks.Row(
                $"{Many:N0} members join at once, {(nodes == 1 ? "one broker" : $"cluster of {nodes}")}",
                $"{many.TotalSeconds:0.0} s",
                "it ends, and others are served",
                $"consumers of one process beside the broker, until all are members and {Partitions} partitions have their readers; {Few:N0} take {few.TotalSeconds:0.0} s; "
                    + $"another process publishes to another topic meanwhile, acknowledged after p50 {latency.GetProperty("p50").GetDouble():0.0}, p99 {latency.GetProperty("p99").GetDouble():0}, at most {latency.GetProperty("max").GetDouble():0} ms"
            );
        }
    }

    private static async Task<TimeSpan> JoinAsync(Stage stage, Cluster cluster, string group, int count)
    {
        await cluster.CreateTopicAsync(group, Partitions, 1, 1, stage.Cancelled);
        using CancellationTokenSource end = CancellationTokenSource.CreateLinkedTokenSource(stage.Cancelled);
        await using GoQueueClient client = GoQueueClient.Connect(string.Join(',', cluster.Endpoints));
        GoQueueGroupConsumer[] members =
        [
            .. Enumerable
                .Range(0, count)
                .Select(_ =>
                    client.CreateGroupConsumer(
                        new GroupConsumerOptions
                        {
                            Group = group,
                            Topics = [group],
                            Type = ConsumerGroupType.Exclusive,
                        }
                    )
                ),
        ];
        long began = Stopwatch.GetTimestamp();
        Task[] reading = [.. members.Select(member => ReadAsync(member, end.Token))];
        int joined = 0;
        while (joined < count || members.Sum(member => member.Assignment.Count) != Partitions)
        {
            if (Stopwatch.GetElapsedTime(began) > WaitTimeout)
            {
                throw new HarnessException(
                    $"{joined} of {count} members joined in {WaitTimeout.TotalSeconds:0} s, and have {members.Sum(member => member.Assignment.Count)} of {Partitions} partitions"
                );
            }

            await Task.Delay(100, stage.Cancelled);
            NodeRestResponse known = await cluster.Rest.GetAsync(cluster.Nodes[0], $"/v1/groups/{group}", stage.Cancelled);
            joined = known.IsOk
                ? known
                    .Body.GetProperty("members")
                    .EnumerateArray()
                    .Select(static member => member.GetProperty("member").GetString())
                    .Distinct()
                    .Count()
                : 0;
        }

        TimeSpan took = Stopwatch.GetElapsedTime(began);
        await Console.Error.WriteLineAsync($"  {count} members joined in {took.TotalSeconds:0.0} s");
        await end.CancelAsync();
        await Task.WhenAll(reading);
        await Task.WhenAll(members.Select(member => member.DisposeAsync().AsTask()));
        return took;
    }

    private static async Task ReadAsync(GoQueueGroupConsumer member, CancellationToken stop)
    {
        try
        {
            await foreach (GroupMessage message in member.ReadAsync(stop))
            {
                message.Ack();
            }
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            // All members have joined.
        }
    }
}
