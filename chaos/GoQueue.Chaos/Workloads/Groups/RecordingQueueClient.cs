using System.Text.Json;
using GoQueue.Harness.Clusters;
using GoQueue.History.Events;
using GoQueue.History.Format;

namespace GoQueue.Chaos.Workloads.Groups;

/// <summary>
/// Makes and records the polls and settlements of a shared group consumer. Each message in a settle request has its own outcome, so each is
/// recorded under a separate process. One call at a time.
/// </summary>
/// <param name="name">The consumer name sent to the broker.</param>
internal sealed class RecordingQueueClient(AnyNode nodes, WorkloadPlan plan, IHistoryRecorder recorder, string name)
{
    private readonly ClientProcess process = new(recorder);
    private readonly List<ClientProcess> beside = [];

    /// <summary>Polls for messages. Returns none if the request fails.</summary>
    public async Task<IReadOnlyList<Delivery>> PollAsync(int most, TimeSpan wait, TimeSpan visibility)
    {
        ReceiveValue asked = new()
        {
            Topic = plan.Topic,
            Group = plan.SharedGroup,
            LeaseMillis = (long)visibility.TotalMilliseconds,
        };
        process.Invoke(Operation.Receive, asked);
        NodeRestResponse response = await nodes.PostAsync(
            $"/v1/groups/{plan.SharedGroup}/poll",
            new
            {
                topic = plan.Topic,
                max = most,
                waitMs = (int)wait.TotalMilliseconds,
                visibilityMs = asked.LeaseMillis,
                consumer = name,
            }
        );
        if (!response.IsOk)
        {
            process.Refused(RequestChannel.Read, Operation.Receive, asked, response); // any leased messages are redelivered
            return [];
        }

        Delivery[] deliveries = [.. response.Body.GetProperty("messages").EnumerateArray().Select(Read)];
        process.Ok(Operation.Receive, asked with { Deliveries = deliveries });
        return deliveries;
    }

    /// <summary>Settles messages in one request.</summary>
    /// <param name="millis">For nack, the redelivery delay. For extend, the new lease duration; 0 releases the messages.</param>
    public async Task SettleAsync(Operation settlement, IReadOnlyList<Delivery> messages, int? millis = null)
    {
        while (beside.Count < messages.Count)
        {
            beside.Add(new ClientProcess(recorder));
        }

        SettleValue[] asked =
        [
            .. messages.Select(message => new SettleValue
            {
                Topic = plan.Topic,
                Group = plan.SharedGroup,
                Messages = [new SettledMessage(message.Message, message.Receipt)],
                LeaseMillis = settlement == Operation.Extend ? millis : null,
                DelayMillis = settlement == Operation.Nack ? millis : null,
            }),
        ];
        for (int i = 0; i < asked.Length; i++)
        {
            beside[i].Invoke(settlement, asked[i]);
        }

        string[] receipts = [.. messages.Select(static message => message.Receipt)];
        NodeRestResponse response = await nodes.PostAsync(
            $"/v1/groups/{plan.SharedGroup}/{(settlement == Operation.Extend ? "visibility" : settlement.Name())}",
            settlement switch
            {
                Operation.Extend => new { receipts, visibilityMs = millis },
                Operation.Nack => new { receipts, delayMs = millis },
                _ => new { receipts },
            }
        );
        for (int i = 0; i < asked.Length; i++)
        {
            End(beside[i], settlement, asked[i], response, i, isAlone: asked.Length == 1);
        }
    }

    private static void End(ClientProcess one, Operation settlement, SettleValue asked, NodeRestResponse response, int place, bool isAlone)
    {
        if (!response.IsOk)
        {
            if (isAlone || response.IsUnsent)
            {
                one.Refused(RequestChannel.Group, settlement, asked, response);
            }
            else
            {
                one.Unknown(settlement, asked, response.Code); // The code is the first message's; others may have failed differently.
            }
        }
        else if (response.Body.GetProperty("results")[place].TryGetProperty("error", out JsonElement error))
        {
            one.Refused(RequestChannel.Group, settlement, asked, error.GetProperty("code").GetString()!);
        }
        else
        {
            one.Ok(settlement, asked);
        }
    }

    private static Delivery Read(JsonElement message)
    {
        HistoryRecord record = RestPage.ReadMessage(message);
        int attempt = message.GetProperty("attempt").GetInt32();
        return new Delivery
        {
            Message = record.Message ?? new MessageId(int.MaxValue, record.Offset!.Value), // A corrupt body gets an ID that was never sent.
            Partition = message.GetProperty("partition").GetInt32(),
            Offset = record.Offset!.Value,
            Receipt = message.GetProperty("receipt").GetString()!,
            Attempt = attempt,
            IsRedelivered = attempt > 1,
            Priority = message.GetProperty("priority").GetString(),
        };
    }
}
