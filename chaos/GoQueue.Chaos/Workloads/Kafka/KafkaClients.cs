using System.Globalization;
using GoQueue.Harness;
using GoQueue.Harness.Clusters;
using GoQueue.History.Format;
using GoQueue.Platform;

namespace GoQueue.Chaos.Workloads.Kafka;

/// <summary>
/// The same work as that of the native clients, done by a stock Kafka client (Confluent.Kafka, on librdkafka) through the Kafka listeners
/// of the nodes.
/// </summary>
internal sealed class KafkaClients(Cluster cluster, WorkloadPlan plan, HistoryWriter recorder, Random seeds)
{
    private const int PipelinedLanes = 8;
    private const int Transferrers = 3;
    private const double TransfersPerSecond = 15;
    private const double EndsPerSecond = 15;

    /// <summary>The workloads supported over the Kafka protocol.</summary>
    public static readonly IReadOnlyList<string> Workloads = ["log", "idempotent", "offsets", "group", "transaction"];

    private string Servers => string.Join(',', cluster.Nodes.Select(static node => node.Ports.KafkaEndpoint));

    /// <summary>The target send rate.</summary>
    public double SendsPerSecond => plan.Chosen.Contains("log") || plan.Chosen.Contains("idempotent") ? plan.Rate : 0;

    /// <param name="run">Starts a client that stops after the faults.</param>
    /// <param name="runToTheEnd">Starts a client that keeps running to read the remaining messages.</param>
    public void Start(Action<Func<CancellationToken, Task>> run, Action<Func<CancellationToken, Task>> runToTheEnd)
    {
        if (!Librdkafka.Bind(typeof(Confluent.Kafka.Library).Assembly))
        {
            throw new HarnessException("cannot load the librdkafka that is bundled with goqueue-chaos");
        }

        double rate = plan.Chosen.Contains("log") && plan.Chosen.Contains("idempotent") ? plan.Rate / 2.0 : plan.Rate;
        for (int i = 1; i <= 3 && plan.Chosen.Contains("log"); i++)
        {
            run(new KafkaSender(() => Servers, plan, recorder, NameOf("log", i), lanes: 1, rate / 3).RunAsync);
        }

        if (plan.Chosen.Contains("idempotent"))
        {
            run(new KafkaSender(() => Servers, plan, recorder, "pipelined", PipelinedLanes, rate).RunAsync);
        }

        if (plan.Chosen.Contains("offsets"))
        {
            run(new KafkaEnds(() => Servers, plan, recorder, EndsPerSecond, new Random(seeds.Next())).RunAsync);
        }

        for (int i = 1; i <= Transferrers && plan.Chosen.Contains("transaction"); i++)
        {
            run(
                new KafkaTransfers(
                    () => Servers,
                    plan,
                    recorder,
                    NameOf("transfers", i),
                    TransfersPerSecond / Transferrers,
                    new Random(seeds.Next())
                ).RunAsync
            );
        }

        runToTheEnd(new KafkaPoller(() => Servers, plan, recorder, Enumerable.Range(0, plan.Partitions)).RunAsync);
        runToTheEnd(new KafkaPoller(() => Servers, plan, recorder, [0]).RunAsync);
        for (int i = 1; i <= 2 && plan.Chosen.Contains("group"); i++)
        {
            runToTheEnd(
                new KafkaMember(() => Servers, plan, recorder, NameOf("member", i), isNewer: i == 2, new Random(seeds.Next())).RunAsync
            );
        }
    }

    private static string NameOf(string what, int number) => $"{what}-{number.ToString(CultureInfo.InvariantCulture)}";
}
