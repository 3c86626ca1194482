using System.Text;
using System.Text.Json;
using GoQueue.Client;
using GoQueue.Harness;
using GoQueue.Harness.Clusters;
using GoQueue.History.Bodies;
using GoQueue.History.Events;
using GoQueue.History.Format;

namespace GoQueue.Chaos.Workloads.Groups;

/// <summary>Publishes a few keyed jobs per second to a declared group, whose workers wait in long polls and take one job each.</summary>
/// <param name="plan">The plan of a topic with a policy.</param>
internal sealed class JobClients(AnyNode nodes, WorkloadPlan plan, IHistoryRecorder recorder, int workers)
{
    public static readonly QueuePolicy Unlimited = new() { MaxAttempts = 2 };

    /// <summary>The filter rejects one of the keys.</summary>
    public static readonly QueuePolicy Limited = Unlimited with
    {
        MatchingKeys = ["k1", "k2", "k3", "k4"],
        RatePerSecond = 10,
        Concurrency = 3,
        KeyRatePerSecond = 3,
        KeyConcurrency = 1,
    };

    private const int Keys = 5;
    private const double SentPerSecond = 5;
    private const double PollsPerSecond = 2;
    private const int OneInReturned = 8;
    private static readonly TimeSpan Wait = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan Work = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan Visibility = TimeSpan.FromSeconds(5);

    private int sent;

    /// <summary>
    /// Declares the shared group of a plan that has a policy. A concurrency limit needs durable leases to survive a failover.
    /// </summary>
    public static async Task DeclareAsync(Cluster cluster, WorkloadPlan plan, CancellationToken cancellationToken)
    {
        if (plan.Policy is not { } policy)
        {
            return;
        }

        await using GoQueueClient client = ClusterClients.Connect(
            new GoQueueClientOptions { Address = string.Join(',', cluster.Endpoints), ClientId = "chaos-declaration" }
        );
        ConsumerGroupSettings settings = new()
        {
            Topics = [plan.Topic],
            MaxAttempts = policy.MaxAttempts,
            DurableLeases = policy.Concurrency is not null,
            Filter = policy.MatchingKeys is { } keys ? $"key in ['{string.Join("','", keys)}']" : null,
            Rate = PerSecond(policy.RatePerSecond),
            Concurrency = policy.Concurrency,
            KeyRate = PerSecond(policy.KeyRatePerSecond),
            KeyConcurrency = policy.KeyConcurrency,
        };
        await client.Groups.DeclareAsync(new ConsumerGroupDefinition(plan.SharedGroup) { Settings = settings }, cancellationToken);
    }

    /// <param name="number">Selects the key and the partition.</param>
    public static async Task SendAsync(AnyNode nodes, WorkloadPlan plan, ClientProcess process, int number)
    {
        HistoryRecord record = new(null, process.NextMessage()) { Key = $"k{number}" };
        SendValue value = new()
        {
            Topic = plan.Topic,
            Partition = number % plan.Partitions,
            Records = [record],
        };
        process.Invoke(Operation.Send, value);
        NodeRestResponse response = await nodes.PostAsync(
            $"/v1/topics/{plan.Topic}/publish",
            new
            {
                key = record.Key,
                value = Encoding.ASCII.GetString(MessageBody.Create(record.Message!.Value, plan.Bytes)),
                partition = value.Partition,
            }
        );
        if (response.IsOk && response.Body.TryGetProperty("offset", out JsonElement offset))
        {
            process.Ok(Operation.Send, value with { Records = [record with { Offset = offset.GetInt64() }] });
        }
        else
        {
            process.Refused(RequestChannel.RestPublish, Operation.Send, value, response);
        }
    }

    public Task RunAsync(CancellationToken stop)
    {
        ClientProcess sender = new(recorder);
        return Task.WhenAll(
            Enumerable
                .Range(0, workers)
                .Select(number => new RecordingQueueClient(nodes, plan, recorder, $"job-worker-{number}"))
                .Select(client => new Pace(PollsPerSecond).RunAsync(() => WorkAsync(client), stop))
                .Append(new Pace(SentPerSecond).RunAsync(() => SendAsync(nodes, plan, sender, sent++ % Keys), stop))
        );
    }

    private static string? PerSecond(int? messages) => messages is null ? null : $"{messages}/s";

    private static async Task WorkAsync(RecordingQueueClient client)
    {
        if (await client.PollAsync(1, Wait, Visibility) is [var job])
        {
            await Task.Delay(Work, CancellationToken.None);
            bool isReturned = job.Attempt == 1 && job.Offset % OneInReturned == 0;
            await client.SettleAsync(isReturned ? Operation.Nack : Operation.Ack, [job], isReturned ? 100 : null);
        }
    }
}
