using GoQueue.Harness;
using GoQueue.History.Events;

namespace GoQueue.Chaos.Workloads.Sqs;

/// <summary>An SQS consumer that deletes most messages immediately. It releases or abandons the rest, and reuses old receipt handles.</summary>
/// <param name="takesOne">Receive single messages. Without their keys, the checker cannot know which leases a release ends.</param>
internal sealed class SqsWorker(RecordingSqsClient client, Random random, bool takesOne = false)
{
    private const double ReceivesPerSecond = 10;
    private const int MaxOld = 50;

    private readonly List<Delivery> old = [];

    public Task RunAsync(CancellationToken stop) =>
        new Pace(ReceivesPerSecond * (takesOne ? SqsNodes.MaxBatch : 1)).RunAsync(WorkAsync, stop);

    private async Task WorkAsync()
    {
        bool abandons = random.Next(takesOne ? 400 : 40) == 0;
        IReadOnlyList<Delivery> messages = await client.ReceiveAsync(takesOne ? 1 : SqsNodes.MaxBatch, abandons ? 2 : 5);
        if (messages.Count == 0)
        {
            return;
        }

        if (!abandons)
        {
            await (random.Next(15) == 0 ? client.ChangeVisibilityAsync(messages, 0) : client.DeleteAsync(messages));
        }

        if (old.Count == MaxOld)
        {
            old.RemoveAt(0);
        }

        old.Add(messages[random.Next(messages.Count)]);
        if (random.Next(10) == 0)
        {
            Delivery[] stale = [old[random.Next(old.Count)]];
            await (random.Next(2) == 0 ? client.ChangeVisibilityAsync(stale, 0) : client.DeleteAsync(stale));
        }
    }
}
