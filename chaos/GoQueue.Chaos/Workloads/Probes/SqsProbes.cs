using GoQueue.Chaos.Workloads.Sqs;
using GoQueue.Harness.Clusters;
using GoQueue.History.Events;

namespace GoQueue.Chaos.Workloads.Probes;

/// <summary>Probes both queues through the SQS listener of each node. An SQS request names no partition.</summary>
internal static class SqsProbes
{
    private static readonly string[] AllAttributes = ["All"];

    public static void Start(Prober prober)
    {
        foreach (Node node in prober.Nodes)
        {
            SqsNodes sqs = new(prober.Rest, () => [node.Ports.SqsAddress]) { RequestTimeout = Prober.Timeout };
            foreach (string queue in prober.Topics.Select(static topic => topic.Name))
            {
                prober.Repeat(Prober.Of(AttemptKind.Partial, $"SendMessage to {queue}"), node, () =>
                    CallAsync(sqs, "SendMessage", queue, "MessageBody", "probe")
                );
                prober.Repeat(Prober.Of(AttemptKind.Partial, $"ReceiveMessage and DeleteMessage of {queue}"), node, () =>
                    WorkAsync(sqs, queue)
                );
                prober.Repeat(Prober.Of(AttemptKind.Partial, $"GetQueueAttributes of {queue}"), node, () =>
                    CallAsync(sqs, "GetQueueAttributes", queue, "AttributeNames", AllAttributes)
                );
            }
        }
    }

    private static async Task<ProbeResult> WorkAsync(SqsNodes sqs, string queue)
    {
        SqsResult received = await sqs.CallAsync("ReceiveMessage", queue, new Dictionary<string, object> { ["WaitTimeSeconds"] = 3 });
        if (!received.IsOk)
        {
            return ResultOf(received);
        }

        string? receipt = received
            .List("Messages")
            .Select(static message => message.GetProperty("ReceiptHandle").GetString())
            .FirstOrDefault();
        return receipt is null ? new ProbeResult("no message") : await CallAsync(sqs, "DeleteMessage", queue, "ReceiptHandle", receipt);
    }

    private static async Task<ProbeResult> CallAsync(SqsNodes sqs, string action, string queue, string parameter, object value) =>
        ResultOf(await sqs.CallAsync(action, queue, new Dictionary<string, object> { [parameter] = value }));

    private static ProbeResult ResultOf(SqsResult result) => new(result.IsOk ? null : $"{result.Error} {result.Body}".TrimEnd());
}
