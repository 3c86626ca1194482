using System.Text;
using System.Text.Json;
using GoQueue.Harness;
using GoQueue.Harness.Clusters;
using GoQueue.History.Bodies;
using GoQueue.History.Events;
using GoQueue.History.Format;

namespace GoQueue.Chaos.Workloads.Groups;

/// <summary>
/// Publishes more critical messages than one worker can process, to a strict-priority topic. Lower priorities then depend on starvation
/// protection, and nacked messages must not wait for later ones.
/// </summary>
/// <param name="plan">The plan of the priority topic.</param>
internal sealed class PriorityClients(AnyNode nodes, WorkloadPlan plan, IHistoryRecorder recorder, Random random)
{
    private const double SentPerSecond = 10;
    private const double DonePerSecond = 5;
    private const int OneInUsual = 5;
    private const int OneInReturned = 8;
    private static readonly string[] Others = ["high", "normal", "low", "background"];
    private static readonly TimeSpan Wait = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan Visibility = TimeSpan.FromSeconds(10);

    public async Task SendAsync(CancellationToken stop)
    {
        ClientProcess process = new(recorder);
        Random own = new(random.Next());
        await new Pace(SentPerSecond).RunAsync(
            () => SendOneAsync(process, own.Next(OneInUsual) > 0 ? "critical" : Others[own.Next(Others.Length)]),
            stop
        );
    }

    public async Task WorkAsync(CancellationToken stop)
    {
        RecordingQueueClient client = new(nodes, plan, recorder, "patient");
        Random own = new(random.Next());
        await new Pace(DonePerSecond).RunAsync(() => WorkAsync(client, own), stop);
    }

    private static async Task WorkAsync(RecordingQueueClient client, Random random)
    {
        if (await client.PollAsync(1, Wait, Visibility) is { Count: > 0 } messages)
        {
            bool isReturned = messages[0].Attempt == 1 && random.Next(OneInReturned) == 0;
            await client.SettleAsync(isReturned ? Operation.Nack : Operation.Ack, messages, isReturned ? 0 : null);
        }
    }

    private async Task SendOneAsync(ClientProcess process, string priority)
    {
        MessageId message = process.NextMessage();
        SendValue value = new()
        {
            Topic = plan.Topic,
            Partition = 0,
            Records = [new HistoryRecord(null, message)],
            Priority = priority,
        };
        process.Invoke(Operation.Send, value);
        NodeRestResponse response = await nodes.PostAsync(
            $"/v1/topics/{plan.Topic}/publish",
            new
            {
                value = Encoding.ASCII.GetString(MessageBody.Create(message, plan.Bytes)),
                partition = 0,
                priority,
            }
        );
        if (response.IsOk && response.Body.TryGetProperty("offset", out JsonElement offset))
        {
            process.Ok(Operation.Send, value with { Records = [new HistoryRecord(offset.GetInt64(), message)] });
        }
        else
        {
            process.Refused(RequestChannel.RestPublish, Operation.Send, value, response);
        }
    }
}
