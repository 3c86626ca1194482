using System.Text;
using System.Text.Json;
using GoQueue.Chaos.Workloads.Groups;
using GoQueue.Harness;
using GoQueue.Harness.Clusters;
using GoQueue.History.Bodies;
using GoQueue.History.Events;
using GoQueue.History.Format;

namespace GoQueue.Chaos.Workloads;

/// <summary>
/// Publishes messages with an ID and a priority over REST, retrying each until it has been acknowledged twice. Despite faults, each must be
/// stored exactly once, at the offset in the first response.
/// </summary>
internal sealed class RepeatingSender(AnyNode nodes, WorkloadPlan plan, IHistoryRecorder recorder, double perSecond, Random random)
{
    private const int MaxAttempts = 12;
    private const int LongestPauseMillis = 3_000;

    private static readonly string[] Priorities = ["critical", "high", "normal", "low", "background"];

    private readonly ClientProcess process = new(recorder);

    public Task RunAsync(CancellationToken stop) => new Pace(perSecond).RunAsync(SendOneAsync, stop);

    private async Task SendOneAsync()
    {
        MessageId message = process.NextMessage();
        SendValue value = new()
        {
            Topic = plan.Topic,
            Partition = random.Next(plan.Partitions),
            Records = [new HistoryRecord(null, message)],
            IsIdempotent = true,
            Priority = Priorities[random.Next(Priorities.Length)],
        };
        object body = new
        {
            value = Encoding.ASCII.GetString(MessageBody.Create(message, plan.Bytes)),
            partition = value.Partition,
            messageId = $"{message}",
            priority = value.Priority,
        };
        process.Invoke(Operation.Send, value);
        long? stored = null;
        NodeRestResponse response = default!;
        EventType worst = EventType.Fail; // the combined outcome of the failed attempts
        for (int attempt = 0, responses = 0; attempt < MaxAttempts && responses < 2; attempt++)
        {
            response = await nodes.PostAsync($"/v1/topics/{plan.Topic}/publish", body);
            if (response.IsOk && response.Body.TryGetProperty("offset", out JsonElement offset))
            {
                stored ??= offset.GetInt64();
                responses++;
            }
            else if (Outcomes.Of(RequestChannel.RestPublish, response) == EventType.Info)
            {
                worst = EventType.Info;
            }

            await Task.Delay(random.Next(LongestPauseMillis), CancellationToken.None);
        }

        if (stored is { } place)
        {
            process.Ok(Operation.Send, value with { Records = [new HistoryRecord(place, message)] });
        }
        else if (worst == EventType.Fail)
        {
            process.Refused(RequestChannel.RestPublish, Operation.Send, value, response);
        }
        else
        {
            process.Unknown(Operation.Send, value, response.Code);
        }
    }
}
