using System.Net;
using GoQueue.Cli.Failures;
using GoQueue.Cli.Hosting;

namespace GoQueue.Cli.Dev;

/// <summary>
/// A cluster of child server processes. They start together, because formation needs all nodes. They stop one at a time, so that each can
/// transfer its leaderships.
/// </summary>
internal sealed class DevCluster : IDisposable
{
    private readonly IReadOnlyList<DevNode> nodes;

    // Completed by a signal handler.
    private readonly TaskCompletionSource hurried = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int extraSignals;

    private DevCluster(IReadOnlyList<DevNode> nodes)
    {
        this.nodes = nodes;
        Ready = Task.WhenAll(nodes.Select(node => node.Server.Ready));
        EndOfStart = Task.WhenAny(nodes.Select(node => node.Server.Ended));
    }

    public IReadOnlyList<DevNode> Nodes => nodes;

    /// <summary>Completes when every server is ready. Never completes if a server exits first.</summary>
    public Task<ReadyLine[]> Ready { get; }

    /// <summary>Completes when any of the initial servers exits. If that happens before <see cref="Ready"/>, startup has failed.</summary>
    public Task EndOfStart { get; }

    /// <param name="start">Starts the server of a node.</param>
    public static async Task<DevCluster> StartAsync(IEnumerable<DevNodePlan> plans, Func<DevNodePlan, Task<DevServer>> start)
    {
        List<DevNode> nodes = [];
        try
        {
            foreach (DevNodePlan plan in plans)
            {
                nodes.Add(new DevNode(plan, await start(plan)));
            }
        }
        catch
        {
            foreach (DevNode node in nodes)
            {
                node.Server.Kill();
            }

            throw;
        }

        return new DevCluster(nodes);
    }

    /// <summary>
    /// Stops the servers in reverse order. A second signal stops the remaining servers concurrently, and a third kills them.
    /// </summary>
    public async Task<ExitCode> StopAsync(Interruption interruption)
    {
        interruption.OnSecond = StopFaster;
        DevNode[] running = [.. nodes.Where(node => !node.Server.Ended.IsCompleted)];
        foreach (DevNode node in running.Reverse())
        {
            node.Server.Terminate();
            await Task.WhenAny(node.Server.Ended, hurried.Task);
        }

        int[] codes = await Task.WhenAll(running.Select(node => node.Server.Ended));
        return (ExitCode)codes.DefaultIfEmpty().Max();
    }

    public void Dispose()
    {
        foreach (DevNode node in nodes)
        {
            node.Server.Dispose();
        }
    }

    private void StopFaster()
    {
        hurried.TrySetResult();
        bool isFirst = Interlocked.Increment(ref extraSignals) == 1;
        foreach (DevNode node in nodes)
        {
            if (isFirst)
            {
                node.Server.Terminate();
            }
            else
            {
                node.Server.Kill();
            }
        }
    }
}

/// <summary>A cluster node and its current process.</summary>
internal sealed class DevNode(DevNodePlan plan, DevServer server)
{
    public DevNodePlan Plan { get; } = plan;

    public DevServer Server { get; private set; } = server;

    /// <summary>Replaces a process that has exited.</summary>
    public void Replace(DevServer next)
    {
        Server.Dispose();
        Server = next;
    }
}

/// <summary>How one node is started.</summary>
internal sealed record DevNodePlan(string Id, string Folder, int HttpPort, int GrpcPort, int MetricsPort, int PeerPort)
{
    public int KafkaPort { get; init; }

    public int SqsPort { get; init; }

    /// <summary>Returns this plan with the ports that the server actually bound.</summary>
    public DevNodePlan On(ReadyLine ready) =>
        this with
        {
            HttpPort = PortOf(ready.Http),
            GrpcPort = PortOf(ready.Grpc),
            MetricsPort = ready.Metrics is null ? MetricsPort : PortOf(ready.Metrics),
            KafkaPort = ready.Kafka is null ? KafkaPort : PortOf(ready.Kafka),
            SqsPort = ready.Sqs is null ? SqsPort : PortOf(ready.Sqs),
        };

    private static int PortOf(string endpoint) => IPEndPoint.Parse(endpoint).Port;
}
