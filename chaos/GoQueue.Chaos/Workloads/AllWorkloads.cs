using System.Globalization;
using GoQueue.Chaos.Clients;
using GoQueue.Chaos.Machine;
using GoQueue.Chaos.Workloads.Delays;
using GoQueue.Chaos.Workloads.Groups;
using GoQueue.Chaos.Workloads.Kafka;
using GoQueue.Chaos.Workloads.Sqs;
using GoQueue.Chaos.Workloads.Transactions;
using GoQueue.Harness.Clusters;
using GoQueue.History.Format;

namespace GoQueue.Chaos.Workloads;

/// <summary>Runs all clients of a trial.</summary>
internal sealed class AllWorkloads : IAsyncDisposable
{
    private const int PipelinedLanes = 8;
    private const double RestPerSecond = 10;
    private const double ProcessPerSecond = 20;
    private const double EndsPerSecond = 15;
    private const double ChangesPerSecond = 6;
    private const int RegisterTopics = 4;
    private const int RegisterProcesses = 3;
    private const int Workers = 3;
    private const int LimitedWorkers = 6;
    private const int IdleWorkers = 100;
    private const int Members = 2;
    private const int Transferrers = 3;
    private const double TransfersPerSecond = 15;
    private const double LateWritesPerSecond = 2;
    private const int Pipelines = 2;
    private const double InputsPerSecond = 20;
    private const int Repeaters = 12;
    private const double RepeatersPerSecond = 0.5; // each is busy with one message for some seconds

    private readonly CancellationTokenSource stop = new();
    private readonly CancellationTokenSource stopLast = new();
    private readonly List<Task> running = [];
    private readonly List<Task> last = [];
    private readonly List<ClientHost> hosts = [];

    /// <summary>The clients that have a process of their own.</summary>
    public IReadOnlyList<ClientHost> Hosts => hosts;

    /// <summary>The total target send rate.</summary>
    public double SendsPerSecond { get; private set; }

    public static AllWorkloads Start(Cluster cluster, WorkloadPlan plan, HistoryWriter recorder)
    {
        AllWorkloads all = new();
        Random seeds = new(plan.Seed);
        if (plan.Interface == ClientInterface.Kafka)
        {
            KafkaClients clients = new(cluster, plan, recorder, seeds);
            clients.Start(all.Run, all.RunToTheEnd);
            all.SendsPerSecond = clients.SendsPerSecond;
            all.RunToTheEnd(new Observers(cluster, plan, recorder).RunAsync);
            return all;
        }

        if (plan.Interface == ClientInterface.Sqs)
        {
            SqsClients clients = new(SqsNodes.Of(cluster), plan, recorder, seeds);
            clients.Start(all.Run);
            all.SendsPerSecond = SqsClients.SendsPerSecond(plan);
            if (plan.Chosen.Contains("queue"))
            {
                all.StartProcesses(cluster, plan, recorder);
            }

            all.RunToTheEnd(new Observers(cluster, plan, recorder).RunAsync);
            return all;
        }

        bool hasBoth = plan.Chosen.Contains("log") && plan.Chosen.Contains("idempotent");
        double rate = hasBoth ? plan.Rate / 2.0 : plan.Rate;
        if (plan.Chosen.Contains("log"))
        {
            for (int sender = 1; sender <= 3; sender++)
            {
                ProducerSender one = new(() => cluster.Endpoints, plan, recorder, $"log-{sender}", lanes: 1, rate / 3);
                all.Run(one.RunAsync);
            }

            all.Run(new RestSender(cluster, plan, recorder, RestPerSecond, new Random(seeds.Next())).RunAsync);
            all.SendsPerSecond += rate + RestPerSecond;
        }

        if (plan.Chosen.Contains("idempotent"))
        {
            all.Run(new ProducerSender(() => cluster.Endpoints, plan, recorder, "pipelined", PipelinedLanes, rate).RunAsync);
            all.SendsPerSecond += rate;
        }

        if (plan.Chosen.Contains("log") || plan.Chosen.Contains("idempotent"))
        {
            Dictionary<int, long> every = Enumerable.Range(0, plan.Partitions).ToDictionary(static partition => partition, static _ => 0L);
            all.RunToTheEnd(new ConsumerPoller(() => cluster.Endpoints, plan, recorder, every, rack: null).RunAsync);
            all.RunToTheEnd(
                new ConsumerPoller(() => cluster.Endpoints, plan, recorder, new Dictionary<int, long> { [0] = 0 }, rack: null).RunAsync
            );
            all.RunToTheEnd(new ConsumerPoller(() => cluster.Endpoints, plan, recorder, every, cluster.Nodes[^1].Id).RunAsync);
            all.StartProcesses(cluster, plan, recorder);
            all.RunToTheEnd(new RestPoller(cluster, plan, recorder, new Random(seeds.Next())).RunAsync);
        }

        if (plan.Chosen.Contains("offsets"))
        {
            all.Run(new EndOffsets(cluster, plan, recorder, EndsPerSecond, new Random(seeds.Next())).RunAsync);
        }

        if (plan.Chosen.Contains("register"))
        {
            for (int i = 0; i < RegisterProcesses; i++)
            {
                all.Run(
                    new Registers(
                        cluster,
                        plan,
                        recorder,
                        i,
                        RegisterTopics,
                        ChangesPerSecond / RegisterProcesses,
                        new Random(seeds.Next())
                    ).RunAsync
                );
            }
        }

        AnyNode nodes = new(cluster.Rest, () => [.. cluster.Nodes.Select(static node => node.Ports.HttpAddress)]);
        GroupClients groups = new(nodes, plan, recorder);
        for (int i = 1; i <= Workers && plan.Chosen.Contains("queue"); i++)
        {
            all.Run(groups.Worker($"worker-{i.ToString(CultureInfo.InvariantCulture)}", new Random(seeds.Next())).RunAsync);
        }

        if (plan.Chosen.Contains("queue"))
        {
            all.Run(groups.Latecomer("latecomer", new Random(seeds.Next())).RunAsync);
        }

        if (plan.Chosen.Contains("delay"))
        {
            all.Run(new DelayedSender(nodes, plan, recorder, new Random(seeds.Next())).RunAsync);
        }

        if (plan.Chosen.Contains("priority"))
        {
            PriorityClients priorities = new(nodes, plan.Priorities, recorder, new Random(seeds.Next()));
            all.Run(priorities.SendAsync);
            all.Run(priorities.WorkAsync);
        }

        foreach ((WorkloadPlan jobs, int workers) in new[] { (plan.Limits, LimitedWorkers), (plan.Idle, IdleWorkers) })
        {
            if (jobs.Chosen.Count > 0)
            {
                all.Run(new JobClients(nodes, jobs, recorder, workers).RunAsync);
            }
        }

        if (plan.Space.Chosen.Count > 0)
        {
            all.Run(new SpaceClients(nodes, plan.Space, recorder).RunAsync);
        }

        for (int i = 0; i < Repeaters && plan.Chosen.Contains("repeat"); i++)
        {
            all.Run(new RepeatingSender(nodes, plan, recorder, RepeatersPerSecond, new Random(seeds.Next())).RunAsync);
        }

        for (int i = 1; i <= Transferrers && plan.Chosen.Contains("transaction"); i++)
        {
            string name = $"transfers-{i.ToString(CultureInfo.InvariantCulture)}";
            all.Run(
                new Transfers(
                    () => cluster.Endpoints,
                    plan,
                    recorder,
                    name,
                    TransfersPerSecond / Transferrers,
                    new Random(seeds.Next())
                ).RunAsync
            );
        }

        if (plan.Chosen.Contains("transaction"))
        {
            all.Run(new LateWrites(cluster, plan, recorder, "late-writes", LateWritesPerSecond, new Random(seeds.Next())).RunAsync);
        }

        if (plan.Chosen.Contains("pipeline"))
        {
            all.Run(new ProducerSender(() => cluster.Endpoints, plan.Inputs, recorder, "inputs", lanes: 1, InputsPerSecond).RunAsync);
            all.SendsPerSecond += InputsPerSecond;
        }

        for (int i = 1; i <= Pipelines && plan.Chosen.Contains("pipeline"); i++)
        {
            all.RunToTheEnd(
                new Pipeline(
                    () => cluster.Endpoints,
                    plan,
                    recorder,
                    $"pipeline-{i.ToString(CultureInfo.InvariantCulture)}",
                    new Random(seeds.Next()),
                    all.stop.Token
                ).RunAsync
            );
        }

        for (int i = 0; i < Members && plan.Chosen.Contains("group"); i++)
        {
            Member member = groups.Member(new Random(seeds.Next()));
            all.RunToTheEnd(member.RunAsync);
        }

        all.RunToTheEnd(new Observers(cluster, plan, recorder).RunAsync);
        return all;
    }

    /// <summary>
    /// Stops all clients except the consumers and the exclusive group's members, which must read the remaining messages even on a slow
    /// machine. The observers continue, because a leader can change meanwhile. Returns once the stopped clients' operations have completed.
    /// </summary>
    public async Task QuietAsync()
    {
        await stop.CancelAsync();
        await Task.WhenAll([.. running, .. hosts.Select(host => host.StopAsync())]);
    }

    /// <summary>The readers end, and the members leave.</summary>
    public async Task StopAsync()
    {
        await stopLast.CancelAsync();
        await Task.WhenAll(last);
    }

    public async ValueTask DisposeAsync()
    {
        await stop.CancelAsync();
        await stopLast.CancelAsync();
        await Task.WhenAll([.. running, .. last]).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        foreach (ClientHost host in hosts)
        {
            await host.DisposeAsync();
        }

        stop.Dispose();
        stopLast.Dispose();
    }

    private void StartProcesses(Cluster cluster, WorkloadPlan plan, IHistoryRecorder recorder)
    {
        for (int number = 1; number <= plan.ClientProcesses; number++)
        {
            Start($"c{number.ToString(CultureInfo.InvariantCulture)}", cluster, plan, recorder);
        }
    }

    private void Start(string name, Cluster cluster, WorkloadPlan plan, IHistoryRecorder recorder)
    {
        ClientHost host = new(name, ClientHost.OwnProgram(), RunName.Own.ToString(), recorder, (process, positions) =>
            new ClientProcessConfig
            {
                Name = process,
                Endpoints = cluster.Endpoints,
                Interface = plan.Interface,
                Addresses =
                [
                    .. cluster.Nodes.Select(node => plan.Interface == ClientInterface.Sqs ? node.Ports.SqsAddress : node.Ports.HttpAddress),
                ],
                Groups = [.. plan.Chosen.Where(static chosen => chosen is "queue" or "group" or "pipeline")],
                Topic = plan.Topic,
                Partitions = plan.Partitions,
                Bytes = plan.Bytes,
                PerSecond = ProcessPerSecond,
                Positions = positions,
            }
        );
        hosts.Add(host);
        host.Start();
        SendsPerSecond += ProcessPerSecond;
    }

    private void RunToTheEnd(Func<CancellationToken, Task> client) =>
        last.Add(Task.Run(() => client(stopLast.Token), CancellationToken.None));

    private void Run(Func<CancellationToken, Task> client) => running.Add(Task.Run(() => client(stop.Token), CancellationToken.None));
}
