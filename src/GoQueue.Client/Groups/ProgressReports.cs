using System.Collections.Concurrent;

namespace GoQueue.Client.Groups;

/// <summary>
/// Sends the progress of running jobs with a renewal of their leases. Each report takes a request, so their number per second is limited,
/// and the jobs take turns. Any thread can add a report; one task sends them.
/// </summary>
internal sealed class ProgressReports
{
    public const int MaxLength = 256;

    private const int MaxPerSecond = 50;

    private readonly ConcurrentQueue<GroupMessage> changed = new();
    private long nextAt;

    public void Add(GroupMessage message) => changed.Enqueue(message);

    /// <param name="now">Ticks of the client's clock.</param>
    public void Send(long now, TimeSpan visibility, TimeSpan renewFor)
    {
        if (changed.IsEmpty || now < nextAt)
        {
            return;
        }

        nextAt = now + TimeSpan.TicksPerSecond;
        for (int left = changed.Count, sent = 0; left > 0 && sent < MaxPerSecond && changed.TryDequeue(out GroupMessage? message); left--)
        {
            string? progress = message.TakeProgress();
            LeaseRun run = message.Lease;
            if (!message.IsSettled && run.ExpiresAt != LeaseRun.Never && now - run.ReceivedAt < renewFor.Ticks)
            {
                run.Batcher.Add(SettlementOperation.Renew(visibility) with { Progress = progress }, run, message.Offset, 1);
                sent++;
            }
        }
    }
}
