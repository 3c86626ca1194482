using System.Diagnostics;
using GoQueue.ClusterTest.Loads;
using GoQueue.ClusterTest.Verification;
using GoQueue.Harness.Clusters;
using GoQueue.Harness.Verification;

namespace GoQueue.ClusterTest.Scenarios;

/// <summary>A cluster with a topic under load. Faults happen to it; in the end every message is accounted for.</summary>
internal sealed class Trial : IAsyncDisposable
{
    /// <summary>After a fault all replicas are in sync again within this.</summary>
    public static readonly TimeSpan RecoveryTimeout = TimeSpan.FromSeconds(60);

    private readonly Stage stage;
    private readonly Load load;
    private long faultsFrom;

    private Trial(Stage stage, Cluster cluster, Load load)
    {
        this.stage = stage;
        this.load = load;
        Cluster = cluster;
    }

    public Cluster Cluster { get; }

    public string Topic => load.Plan.Topic;

    public Journal Journal => load.Journal;

    public static async Task<Trial> StartAsync(Stage stage, Cluster cluster, LoadPlan plan)
    {
        await cluster.CreateTopicAsync(plan.Topic, plan.Partitions, 3, plan.MinInSync, stage.Cancelled);
        Trial trial = new(stage, cluster, Load.Start(cluster, plan, stage.Cancelled));
        try
        {
            await trial.WaitForAcksAsync(plan.Rate);
        }
        catch
        {
            await trial.DisposeAsync();
            throw;
        }

        trial.faultsFrom = Stopwatch.GetTimestamp();
        return trial;
    }

    /// <summary>Waits until the given number of additional messages has been acknowledged.</summary>
    public Task<TimeSpan> WaitForAcksAsync(int more = 500) => load.WaitForAcksAsync(more, RecoveryTimeout, stage.Cancelled);

    /// <summary>Waits until every replica is in sync again.</summary>
    public Task<TimeSpan> WaitForFullIsrAsync() => Cluster.WaitForFullIsrAsync(Topic, RecoveryTimeout, stage.Cancelled);

    public Task<Node> LeaderAsync(int partition = 0) => Cluster.LeaderAsync(Topic, partition, stage.Cancelled);

    public Task<Node> ControllerAsync() => Cluster.ControllerAsync(stage.Cancelled);

    /// <summary>
    /// Stops the load and verifies that acknowledged messages are readable by the client and from every node, that the nodes stop cleanly,
    /// and that the replicas on disk are identical.
    /// </summary>
    public async Task FinishAsync()
    {
        await WaitForFullIsrAsync();
        await WaitForAcksAsync();
        Stall stall = Journal.LongestStall(faultsFrom, Stopwatch.GetTimestamp());
        await load.StopAsync();
        stage.Note($"{Journal.Acknowledged:N0} acknowledged, {Load.Sum(Journal)}, longest stall {stall}");
        foreach (string weak in Journal.WeakAcks)
        {
            stage.Fail(weak);
        }

        // The client retries for longer than any fault lasts.
        stage.FailIf(Journal.Failures.Count > 0, $"operations failed: {string.Join("; ", Journal.FailureExamples)}");

        bool areRepeatsAllowed = load.Plan.Api == PublishApi.Rest;
        List<Stored> stored =
            load.Plan.Api == PublishApi.Rest
                ? await Readers.ByRestAsync(Cluster, Cluster.Serving(), Topic, load.Plan.Partitions, stage.Cancelled)
                : await Readers.ByClientAsync(Cluster, Topic, stage.Cancelled);
        Verify(load.Plan.Api == PublishApi.Rest ? "anybody" : "the client", stored, areRepeatsAllowed);
        if (Verdict.CountDuplicates(stored) is > 0 and int repeats)
        {
            stage.Note($"{repeats} stored twice");
        }

        foreach (Node node in Cluster.Nodes.Where(node => node.Serves))
        {
            Verify(node.Id, await Readers.ByRestAsync(Cluster, node, Topic, load.Plan.Partitions, stage.Cancelled), areRepeatsAllowed);
        }

        long[] highWatermarks =
        [
            .. Enumerable
                .Range(0, load.Plan.Partitions)
                .Select(partition => stored.Where(one => one.Partition == partition).Select(one => one.Offset + 1).DefaultIfEmpty(0).Max()),
        ];
        TopicView topic = await Cluster.TopicAsync(Topic, stage.Cancelled);
        await Cluster.StopAsync();
        foreach (string difference in ReplicaComparison.Differences(Cluster, topic, highWatermarks))
        {
            stage.Fail($"on disk: {difference}");
        }
    }

    public ValueTask DisposeAsync() => load.DisposeAsync();

    private void Verify(string reader, List<Stored> stored, bool areRepeatsAllowed)
    {
        foreach (string difference in Verdict.Differences(Journal, stored, areRepeatsAllowed))
        {
            stage.Fail($"read by {reader}: {difference}");
        }
    }
}
