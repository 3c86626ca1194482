using GoQueue.Harness;
using GoQueue.Harness.Clusters;
using GoQueue.History.Events;
using GoQueue.History.Format;

namespace GoQueue.Chaos.Workloads.Sqs;

/// <summary>The senders and workers of a standard queue, a FIFO queue and two SNS topics, which use the SQS listeners of the nodes.</summary>
internal sealed class SqsClients(SqsNodes nodes, WorkloadPlan plan, IHistoryRecorder recorder, Random seeds)
{
    private const int StandardSenders = 3;
    private const int MessageGroups = 12;
    private const int Publishers = 3;
    private const int Workers = 5;
    private const int SlowWorkers = 2;

    /// <summary>The FIFO queue's share of the rate if both queues are in use.</summary>
    private const double FifoShare = 0.25;

    /// <summary>The rate of the SNS topic, as a share of the other workloads' rate.</summary>
    private const double FanOutShare = 0.1;

    /// <summary>The rate of each publisher of the FIFO topic. One worker must keep up with the single message group.</summary>
    private const double FifoPublishesPerSecond = 5;

    private static readonly TimeSpan CreateTimeout = TimeSpan.FromSeconds(60);

    /// <summary>The workloads supported over the SQS protocol.</summary>
    public static readonly IReadOnlyList<string> Workloads = ["queue", "fifo", "fanout", "fifo-fanout"];

    /// <summary>Makes the plan's existing topic a queue, if the plan consumes it over SQS. Subscribes a queue of the fan-out.</summary>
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

        SqsNodes nodes = SqsNodes.Of(cluster);
        await RequireAsync($"creating queue {plan.Topic}", () => nodes.CallAsync("CreateQueue", null, parameters));
        if (plan.Part is not null)
        {
            Dictionary<string, string> subscription = new()
            {
                ["TopicArn"] = FanOutPublisher.ArnOf(plan.IsFifo),
                ["Protocol"] = "sqs",
                ["Endpoint"] = $"arn:aws:sqs:us-east-1:000000000000:{plan.Topic}",
                ["Attributes.entry.1.key"] = "RawMessageDelivery",
                ["Attributes.entry.1.value"] = "true",
            };
            Dictionary<string, string> topic = new()
            {
                ["Name"] = FanOutPublisher.TopicOf(plan.IsFifo),
                ["Attributes.entry.1.key"] = "FifoTopic",
                ["Attributes.entry.1.value"] = plan.IsFifo ? "true" : "false",
            };
            await RequireAsync("creating the SNS topic", () => nodes.CallSnsAsync("CreateTopic", topic, "create"));
            await RequireAsync($"subscribing queue {plan.Topic}", () => nodes.CallSnsAsync("Subscribe", subscription, "subscribe"));
        }

        Task RequireAsync(string what, Func<Task<SqsResult>> call) =>
            Wait.UntilAsync(
                $"{what} succeeds",
                CreateTimeout,
                async () =>
                {
                    SqsResult result = await call();
                    return result.Outcome == EventType.Fail
                        ? throw new HarnessException($"{what}: {result.Error} {result.Body}")
                        : result.IsOk;
                },
                cancellationToken
            );
    }

    /// <summary>Returns the sends per second that the history records, of which a publish to the SNS topic has several.</summary>
    public static double SendsPerSecond(WorkloadPlan plan) =>
        (plan.Chosen.Contains("queue") || plan.Chosen.Contains("fifo") ? plan.Rate : 0)
        + plan.FanOut.Sum(queue => Publishers * RateOf(plan, queue.IsFifo));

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

        foreach (bool isFifo in plan.FanOut.Select(static queue => queue.IsFifo).Distinct())
        {
            for (int i = 0; i < Publishers; i++)
            {
                run(new FanOutPublisher(nodes, plan, recorder, RateOf(plan, isFifo), isFifo).RunAsync);
            }
        }

        foreach (WorkloadPlan queue in plan.FanOut)
        {
            run(new SqsWorker(new RecordingSqsClient(nodes, queue, recorder), new Random(seeds.Next()), takesOne: queue.IsFifo).RunAsync);
        }
    }

    /// <summary>Returns the rate of one publisher of an SNS topic.</summary>
    private static double RateOf(WorkloadPlan plan, bool isFifo) => isFifo ? FifoPublishesPerSecond : plan.Rate * FanOutShare / Publishers;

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
