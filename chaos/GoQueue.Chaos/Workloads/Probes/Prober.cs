using System.Diagnostics;
using GoQueue.Harness.Clusters;
using GoQueue.History.Events;
using GoQueue.History.Format;

namespace GoQueue.Chaos.Workloads.Probes;

/// <summary>The outcome of one attempt.</summary>
/// <param name="Error">Null after a success.</param>
/// <param name="Names">See <see cref="AttemptValue.Names"/>.</param>
internal readonly record struct ProbeResult(string? Error, IReadOnlyList<string>? Names = null);

/// <summary>
/// Repeats requests during a lasting fault and records every attempt. Each request has its own loop, so one that waits does not delay the
/// others. The probes use every node and partition of every core, and the checker decides which core the cluster served.
/// </summary>
internal sealed class Prober(
    Cluster cluster,
    ClientInterface protocol,
    IReadOnlyList<ProbedTopic> topics,
    LastingValue fault,
    IHistoryRecorder recorder
) : IAsyncDisposable
{
    /// <summary>Below the 5 s for which a broker waits for a leader, so a request that waits for an offline partition fails.</summary>
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(4);

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private readonly CancellationTokenSource stop = new();
    private readonly List<Task> loops = [];
    private IAsyncDisposable? clients;

    public Rest Rest { get; } = new(reusesConnections: true);

    public Cluster Cluster => cluster;

    public IReadOnlyList<ProbedTopic> Topics => topics;

    /// <summary>The nodes that belong to a core.</summary>
    public IEnumerable<Node> Nodes => cluster.Nodes.Where(node => fault.Cores.Any(core => core.Contains(node.Id)));

    /// <summary>The partitions that some core can serve.</summary>
    public IEnumerable<ProbedPartition> Servable =>
        topics
            .SelectMany(static topic => topic.Partitions)
            .Where(partition => fault.Cores.Any(core => partition.Replicas.Count(core.Contains) >= partition.MinInSync));

    /// <summary>Records that the fault is in place, and starts the probes.</summary>
    public void Start()
    {
        recorder.Observe(Operation.Lasting, fault);
        NodeProbes.Start(this);
        if (protocol == ClientInterface.Sqs)
        {
            SqsProbes.Start(this);
            return;
        }

        clients = protocol == ClientInterface.Kafka ? KafkaProbes.Start(this) : NativeProbes.Start(this);
    }

    /// <summary>Describes a request that needs one partition.</summary>
    public static AttemptValue On(ProbedPartition partition, string request) =>
        new()
        {
            Kind = AttemptKind.Operation,
            Request = $"{request} {partition}",
            Replicas = partition.Replicas,
            MinInSync = partition.MinInSync,
        };

    public static AttemptValue Of(AttemptKind kind, string request) => new() { Kind = kind, Request = request };

    /// <param name="node">The node that receives the request; null if the client chooses one.</param>
    public void Repeat(AttemptValue request, Node? node, Func<Task<ProbeResult>> attempt) =>
        Repeat(async () =>
        {
            long began = Stopwatch.GetTimestamp();
            Record(request, node, began, await attempt());
        });

    /// <summary>Repeats a function that records its own attempts.</summary>
    public void Repeat(Func<Task> round) =>
        loops.Add(
            Task.Run(async () =>
            {
                while (!stop.IsCancellationRequested)
                {
                    Task next = Task.Delay(Interval, stop.Token);
                    await round();
                    await next.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                }
            })
        );

    /// <param name="began">The <see cref="Stopwatch"/> timestamp of the attempt's start.</param>
    public void Record(AttemptValue request, Node? node, long began, ProbeResult result) =>
        recorder.Record(
            HistoryProcess.Harness,
            result.Error is null ? EventType.Ok : EventType.Fail,
            Operation.Attempt,
            request with
            {
                Millis = (long)Stopwatch.GetElapsedTime(began).TotalMilliseconds,
                Names = result.Names,
            },
            result.Error,
            node?.Id
        );

    /// <summary>Sends a REST request. A response with status 200 is a success, unless <paramref name="read"/> finds an error in it.</summary>
    public async Task<ProbeResult> CallAsync(
        Node node,
        HttpMethod method,
        string path,
        object? body = null,
        Func<NodeRestResponse, ProbeResult>? read = null
    )
    {
        NodeRestResponse response = await Rest.SendAsync(node, method, path, body, Timeout, CancellationToken.None);
        return response.Status == 200 ? read?.Invoke(response) ?? default : new ProbeResult(response.ToString());
    }

    /// <summary>Waits for the attempts in flight.</summary>
    public async ValueTask DisposeAsync()
    {
        await stop.CancelAsync();
        await Task.WhenAll(loops);
        if (clients is not null)
        {
            await clients.DisposeAsync();
        }

        Rest.Dispose();
        stop.Dispose();
    }
}
