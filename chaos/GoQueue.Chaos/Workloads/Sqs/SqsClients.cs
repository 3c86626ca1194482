using GoQueue.Harness;
using GoQueue.Harness.Clusters;
using GoQueue.History.Events;
using GoQueue.History.Format;

namespace GoQueue.Chaos.Workloads.Sqs;

/// <summary>The senders and workers of a standard queue and a FIFO queue, which use the SQS listeners of the nodes.</summary>
internal sealed class SqsClients(SqsNodes nodes, WorkloadPlan plan, IHistoryRecorder recorder, Random seeds)
{
    private const int StandardSenders = 3;
    private const int MessageGroups = 12;
    private const int Workers = 5;
    private const int SlowWorkers = 2;

    /// <summary>The FIFO queue's share of the rate if both queues are in use.</summary>
    private const double FifoShare = 0.25;

    private static readonly TimeSpan CreateTimeout = TimeSpan.FromSeconds(60);

    /// <summary>The workloads supported over the SQS protocol.</summary>
    public static readonly IReadOnlyList<string> Workloads = ["queue", "fifo"];

    /// <summary>Makes the plan's existing topic a queue, if the plan consumes it over SQS.</summary>
    public static async Task CreateQueueAsync(Cluster cluster, WorkloadPlan plan, CancellationToken cancellationToken)
    {
        if (plan.Interface != ClientInterface.Sqs || !plan.Chosen.Contains("queue"))
        {
            return;
        }

        Dictionary<string, object> parameters = new() { ["QueueName"] = plan.Topic };
        if (plan.IsFifo)
        {
            parameters["Attributes"] = new Dictionary<string, string> { ["FifoQueue"] = "true" };
        }

        await Wait.UntilAsync(
            $"queue {plan.Topic} is created",
            CreateTimeout,
            async () =>
            {
                SqsResult result = await SqsNodes.Of(cluster).CallAsync("CreateQueue", null, parameters);
                return result.Outcome == EventType.Fail
                    ? throw new HarnessException($"creating queue {plan.Topic}: {result.Error} {result.Body}")
                    : result.IsOk;
            },
            cancellationToken
        );
    }

    /// <param name="run">Starts a client that stops after the faults.</param>
    public void Start(Action<Func<CancellationToken, Task>> run)
    {
        bool hasBoth = plan.Chosen.Contains("queue") && plan.Chosen.Contains("fifo");
        if (plan.Chosen.Contains("queue"))
        {
            double rate = hasBoth ? plan.Rate * (1 - FifoShare) : plan.Rate;
            for (int i = 0; i < StandardSenders; i++)
            {
                run(new StandardSender(nodes, plan, recorder, rate / StandardSenders).RunAsync);
            }

            StartWorkers(plan, run);
        }

        if (plan.Chosen.Contains("fifo"))
        {
            double rate = hasBoth ? plan.Rate * FifoShare : plan.Rate;
            for (int i = 0; i < MessageGroups; i++)
            {
                run(new FifoSender(nodes, plan.Fifo, recorder, $"group-{i}", rate / MessageGroups).RunAsync);
            }

            StartWorkers(plan.Fifo, run);
        }
    }

    private void StartWorkers(WorkloadPlan queue, Action<Func<CancellationToken, Task>> run)
    {
        for (int i = 0; i < Workers; i++)
        {
            run(new SqsWorker(new RecordingSqsClient(nodes, queue, recorder), new Random(seeds.Next())).RunAsync);
        }

        for (int i = 0; i < SlowWorkers; i++)
        {
            run(new SlowSqsWorker(new RecordingSqsClient(nodes, queue, recorder), new Random(seeds.Next())).RunAsync);
        }
    }
}
