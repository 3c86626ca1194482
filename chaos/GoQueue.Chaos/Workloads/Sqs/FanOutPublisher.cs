using System.Text;
using GoQueue.Harness;
using GoQueue.History.Bodies;
using GoQueue.History.Events;
using GoQueue.History.Format;

namespace GoQueue.Chaos.Workloads.Sqs;

/// <summary>
/// Publishes to an SNS topic, and retries as an AWS SDK does. The history has one send for each subscribed queue. The message has one line
/// for each of those sends (<see cref="WorkloadPlan.PartOf"/>), so each queue must store an acknowledged message exactly once.
/// </summary>
/// <remarks>All publishers of the FIFO topic use one message group, so the history gives their messages no key.</remarks>
internal sealed class FanOutPublisher(SqsNodes nodes, WorkloadPlan plan, IHistoryRecorder recorder, double perSecond, bool isFifo)
{
    /// <summary>The lines of a message together stay within the default limit of SNS.</summary>
    private const int MaxLineBytes = 64 << 10;

    private readonly (WorkloadPlan Queue, ClientProcess Process)[] queues =
    [
        .. plan.FanOut.Where(queue => queue.IsFifo == isFifo).Select(queue => (queue, new ClientProcess(recorder))),
    ];

    public static string TopicOf(bool isFifo) => isFifo ? "events.fifo" : "events";

    public static string ArnOf(bool isFifo) => $"arn:aws:sns:us-east-1:000000000000:{TopicOf(isFifo)}";

    public Task RunAsync(CancellationToken stop) => new Pace(perSecond).RunAsync(PublishAsync, stop);

    private async Task PublishAsync()
    {
        List<SendValue> values = [];
        List<string> lines = [];
        foreach ((WorkloadPlan queue, ClientProcess process) in queues)
        {
            MessageId message = process.NextMessage();
            values.Add(new SendValue { Topic = queue.Topic, Records = [new HistoryRecord(null, message)] });
            lines.Add(Encoding.ASCII.GetString(MessageBody.Create(message, Math.Min(plan.Bytes, MaxLineBytes))));
            process.Invoke(Operation.Send, values[^1]);
        }

        Dictionary<string, string> parameters = new() { ["TopicArn"] = ArnOf(isFifo), ["Message"] = string.Join('\n', lines) };
        string invocation = Guid.NewGuid().ToString();
        if (isFifo)
        {
            parameters["MessageGroupId"] = "all";
            parameters["MessageDeduplicationId"] = invocation;
        }

        SqsResult result = await SqsResult.RetryAsync(() => nodes.CallSnsAsync("Publish", parameters, invocation));
        foreach (((_, ClientProcess process), SendValue value) in queues.Zip(values))
        {
            result.Record(process, Operation.Send, value);
        }
    }
}
