using GoQueue.Harness;
using GoQueue.History.Events;
using GoQueue.History.Format;

namespace GoQueue.Chaos.Workloads.Groups;

/// <summary>Passes many times the size limit through a queue, while some of its jobs keep being retried.</summary>
internal sealed class SpaceClients(AnyNode nodes, WorkloadPlan plan, IHistoryRecorder recorder)
{
    public const int LimitBytes = 1 << 20;
    public const int MessageBytes = 16 << 10;

    public static readonly QueuePolicy Policy = new() { MaxAttempts = 1000 };

    public static readonly Dictionary<string, object> Settings = new() { ["keepUnsettled"] = true, ["retentionBytes"] = LimitBytes };

    private const double SentPerSecond = 30;
    private const double PollsPerSecond = 10;
    private const int MaxHeld = 8;
    private const int OffsetsBetweenHeld = 300;
    private const int RetryMillis = 5_000;

    private readonly SortedSet<long> held = [];

    public Task RunAsync(CancellationToken stop)
    {
        ClientProcess sender = new(recorder);
        RecordingQueueClient client = new(nodes, plan, recorder, "space-worker");
        return Task.WhenAll(
            new Pace(SentPerSecond).RunAsync(() => JobClients.SendAsync(nodes, plan, sender, number: 0), stop),
            new Pace(PollsPerSecond).RunAsync(() => WorkAsync(client), stop)
        );
    }

    private async Task WorkAsync(RecordingQueueClient client)
    {
        IReadOnlyList<Delivery> jobs = await client.PollAsync(100, TimeSpan.FromMilliseconds(500), TimeSpan.FromSeconds(5));
        if (jobs is [var first, ..] && held.Count < MaxHeld && (held.Count == 0 || first.Offset > held.Max + OffsetsBetweenHeld))
        {
            held.Add(first.Offset);
        }

        foreach (IGrouping<bool, Delivery> some in jobs.GroupBy(job => held.Contains(job.Offset)))
        {
            await client.SettleAsync(some.Key ? Operation.Nack : Operation.Ack, [.. some], some.Key ? RetryMillis : null);
        }
    }
}
