using System.Text;
using GoQueue.Harness;
using GoQueue.History.Bodies;
using GoQueue.History.Events;
using GoQueue.History.Format;

namespace GoQueue.Chaos.Workloads.Sqs;

/// <summary>Sends each message once to a standard queue, alone or in a batch. The responses name no partition and no offset.</summary>
internal sealed class StandardSender(SqsNodes nodes, WorkloadPlan plan, IHistoryRecorder recorder, double perSecond)
{
    private const int MaxBatchBytes = 1 << 20;
    private static readonly int[] BatchSizes = [1, 1, 1, 3, SqsNodes.MaxBatch];

    private readonly ClientProcess[] processes = [.. Enumerable.Range(0, SqsNodes.MaxBatch).Select(_ => new ClientProcess(recorder))];
    private int requests;

    public Task RunAsync(CancellationToken stop) => new Pace(perSecond / BatchSizes.Average(Fit)).RunAsync(SendAsync, stop);

    private int Fit(int count) => Math.Min(count, MaxBatchBytes / plan.Bytes);

    private async Task SendAsync()
    {
        List<SendValue> values = [];
        List<Dictionary<string, object>> entries = [];
        foreach (ClientProcess process in processes.Take(Fit(BatchSizes[requests++ % BatchSizes.Length])))
        {
            MessageId message = process.NextMessage();
            SendValue value = new() { Topic = plan.Topic, Records = [new HistoryRecord(null, message)] };
            values.Add(value);
            entries.Add(
                new Dictionary<string, object> { ["MessageBody"] = Encoding.ASCII.GetString(MessageBody.Create(message, plan.Bytes)) }
            );
            process.Invoke(Operation.Send, value);
        }

        SqsResult[] results = await nodes.CallForEachAsync("SendMessage", plan.Topic, entries);
        for (int i = 0; i < results.Length; i++)
        {
            results[i].Record(processes[i], Operation.Send, values[i]);
        }
    }
}
