namespace GoQueue.Client.Groups;

/// <summary>Messages that the consumer keeps leased for a time before it releases them. Thread-safe.</summary>
internal sealed class DelayedReleases(TimeProvider time)
{
    /// <summary>The lease outlasts the delay by this time, so that the release arrives before the lease expires.</summary>
    private static readonly TimeSpan LeaseMargin = TimeSpan.FromSeconds(30);

    private readonly Lock gate = new();
    private readonly Dictionary<GroupMessage, ITimer> waiting = [];

    public ReleaseWindow Window { get; } = new(time);

    /// <param name="message">A message that is already closed in its run.</param>
    public void Add(GroupMessage message, TimeSpan delay)
    {
        if (delay == TimeSpan.Zero)
        {
            message.Lease.Batcher.Add(SettlementOperation.GiveBackUnstarted, message.Lease, message.Offset, 1);
            return;
        }

        // Rounded, because only equal extensions share a request.
        message.Lease.Extend(message.Offset, TimeSpan.FromSeconds(Math.Ceiling(delay.TotalSeconds)) + LeaseMargin);
        lock (gate)
        {
            waiting[message] = time.CreateTimer(_ => Release(message), null, delay, Timeout.InfiniteTimeSpan);
        }
    }

    public void ReleaseAll()
    {
        GroupMessage[] all;
        lock (gate)
        {
            all = [.. waiting.Keys];
        }

        Array.ForEach(all, Release);
    }

    private void Release(GroupMessage message)
    {
        lock (gate)
        {
            if (waiting.Remove(message, out ITimer? timer))
            {
                timer.Dispose();
                message.Lease.Batcher.Add(SettlementOperation.GiveBackUnstarted, message.Lease, message.Offset, 1);
            }
        }
    }
}
