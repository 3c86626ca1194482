using System.Globalization;
using System.Text;
using System.Text.Json;
using GoQueue.Chaos.Workloads.Groups;
using GoQueue.Harness;
using GoQueue.Harness.Clusters;
using GoQueue.History.Bodies;
using GoQueue.History.Events;
using GoQueue.History.Format;

namespace GoQueue.Chaos.Workloads.Delays;

/// <summary>
/// Publishes messages due within seconds, so that some are pending during every fault. Cancels or postpones some, even just as they become
/// due. Each call is one attempt at a random node.
/// </summary>
internal sealed class DelayedSender(AnyNode nodes, WorkloadPlan plan, HistoryWriter history, Random random)
{
    public const double PerSecond = 12;

    private const int LongestMillis = 4_000;
    private const int LongestMoveMillis = 1_000;
    private const int OneInChanged = 3;

    // During a clock fault, the checker excuses messages that are up to 6 s early. Only a longer delay can reveal an error.
    private const int DistantMillis = 10_000;
    private const int OneInDistant = 3;

    private readonly List<Waiting> waiting = [];

    public async Task RunAsync(CancellationToken stop)
    {
        ClientProcess process = new(history);
        await new Pace(PerSecond).RunAsync(
            async () =>
            {
                await ScheduleAsync(process);
                waiting.RemoveAll(message => message.Due < history.Now);
                if (waiting.Count > 0 && random.Next(OneInChanged) == 0)
                {
                    await ChangeAsync(process, waiting[random.Next(waiting.Count)]);
                }
            },
            stop
        );

        // The final reads allow only for the ordinary delays.
        await Task.Delay(DistantMillis - LongestMillis, CancellationToken.None);
    }

    private async Task ScheduleAsync(ClientProcess process)
    {
        int delay = random.Next(OneInDistant) == 0 ? DistantMillis : random.Next(LongestMillis);
        // Uses the harness's clock, because node clocks may be skewed.
        long deliverAt = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds() + delay;
        MessageId message = process.NextMessage();
        ScheduleValue value = new()
        {
            Topic = plan.Topic,
            Partition = random.Next(plan.Partitions),
            Record = new HistoryRecord(null, message),
            Due = history.Now + (delay * 1_000_000L),
        };
        object body = new
        {
            value = Encoding.ASCII.GetString(MessageBody.Create(message, plan.Bytes)),
            partition = value.Partition,
            deliverAt,
        };
        process.Invoke(Operation.Schedule, value);
        NodeRestResponse response = await nodes.PostAsync($"/v1/topics/{plan.Topic}/publish", body);
        if (response.IsOk && response.Body.TryGetProperty("offset", out JsonElement offset))
        {
            process.Ok(Operation.Schedule, value);
            waiting.Add(new Waiting(message, value.Partition!.Value, offset.GetInt64(), value.Due, deliverAt));
        }
        else
        {
            process.Refused(RequestChannel.RestPublish, Operation.Schedule, value, response);
        }
    }

    private async Task ChangeAsync(ClientProcess process, Waiting message)
    {
        string path = string.Create(CultureInfo.InvariantCulture, $"/v1/topics/{plan.Topic}/delayed/{message.Partition}/{message.Offset}");
        if (random.Next(3) == 0)
        {
            // Only postpones, so the recorded due time remains a lower bound whatever the outcome.
            await nodes.SendAsync(HttpMethod.Patch, path, new { deliverAt = message.DeliverAt + random.Next(LongestMoveMillis) });
            return;
        }

        CancelValue value = new()
        {
            Topic = plan.Topic,
            Partition = message.Partition,
            Message = message.Message,
        };
        process.Invoke(Operation.Cancel, value);
        NodeRestResponse response = await nodes.SendAsync(HttpMethod.Delete, path, null);
        if (response.IsOk)
        {
            process.Ok(Operation.Cancel, value);
            waiting.Remove(message);
        }
        else
        {
            process.Refused(RequestChannel.RestPublish, Operation.Cancel, value, response);
        }
    }

    /// <param name="Offset">Identifies the message until it is delivered.</param>
    /// <param name="Due">The due time on the history's clock.</param>
    private sealed record Waiting(MessageId Message, int Partition, long Offset, long Due, long DeliverAt);
}
