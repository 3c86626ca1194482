using GoQueue.ClusterTest.Loads;
using GoQueue.Harness.Clusters;

namespace GoQueue.ClusterTest.Scenarios;

/// <summary>A scenario's environment: its directory, clusters, measurements and failures.</summary>
internal sealed class Stage(TestOptions options, string folder, CancellationToken cancellationToken) : IAsyncDisposable
{
    private readonly List<Cluster> clusters = [];
    private readonly List<string> measurements = [];
    private readonly List<string> failures = [];
    private bool isDisposed;

    public TestOptions Options => options;

    public string Folder => folder;

    public CancellationToken Cancelled => cancellationToken;

    /// <summary>Why the scenario was skipped, or null.</summary>
    public string? SkipReason { get; private set; }

    public IReadOnlyList<string> Measurements => measurements;

    public IReadOnlyList<string> Failures => failures;

    public async Task<Cluster> ClusterAsync(int nodes = 3, IReadOnlyList<string>? arguments = null, Func<string, string>? dataOf = null)
    {
        Cluster cluster = await Cluster.StartAsync(
            options.Bin,
            Path.Combine(folder, $"cluster-{clusters.Count + 1}"),
            nodes,
            arguments ?? [],
            dataOf,
            cancellationToken
        );
        clusters.Add(cluster);
        return cluster;
    }

    public Cluster EmptyCluster()
    {
        Cluster cluster = Cluster.Empty(options.Bin, Path.Combine(folder, $"cluster-{clusters.Count + 1}"));
        clusters.Add(cluster);
        return cluster;
    }

    /// <summary>Starts a load on a three-node cluster, using a topic with three replicas and a minimum ISR of two.</summary>
    public async Task<Trial> TrialAsync(int partitions = 3, Cluster? cluster = null, Func<LoadPlan, LoadPlan>? plan = null)
    {
        cluster ??= await ClusterAsync();
        LoadPlan usual = new()
        {
            Topic = "load",
            Partitions = partitions,
            Api = options.Api,
        };
        return await Trial.StartAsync(this, cluster, plan?.Invoke(usual) ?? usual);
    }

    /// <summary>Adds a measurement to the scenario's result line.</summary>
    public void Note(string figure) => measurements.Add(figure);

    public void Fail(string what) => failures.Add(what);

    public void FailIf(bool isWrong, string what)
    {
        if (isWrong)
        {
            Fail(what);
        }
    }

    public void Skip(string reason) => SkipReason = reason;

    public Task PauseAsync(double seconds) => Task.Delay(TimeSpan.FromSeconds(seconds), cancellationToken);

    /// <summary>The last lines of all nodes, when something went wrong.</summary>
    public void Show()
    {
        foreach (Cluster cluster in clusters)
        {
            cluster.Show();
        }
    }

    /// <summary>Stops all nodes. A scenario may call this early to remove their disks.</summary>
    public async ValueTask DisposeAsync()
    {
        if (!isDisposed)
        {
            isDisposed = true;
            foreach (Cluster cluster in clusters)
            {
                await cluster.DisposeAsync();
            }
        }
    }
}
