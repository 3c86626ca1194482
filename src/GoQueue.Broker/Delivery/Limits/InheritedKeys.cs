using GoQueue.Broker.Delivery.Leasing;
using GoQueue.Core;
using GoQueue.Core.Scheduling;

namespace GoQueue.Broker.Delivery.Limits;

/// <summary>
/// The keys of an added partition that still have unsettled messages in its ancestors. They wait, because two leaders would each allow
/// them their full limits. Thread-safe.
/// </summary>
/// <param name="mayWait">False if the group finishes the ancestors before it starts the partition.</param>
internal sealed class InheritedKeys(GroupId group, TopicPartition partition, DeliveryServices services, bool mayWait)
{
    /// <summary>A refresh reads the ancestors' backlog, so the next one waits this many times as long as it took.</summary>
    private const int IdleFactor = 10;

    private static readonly TimeSpan MinInterval = TimeSpan.FromMilliseconds(100);

    private readonly TaskCompletionSource firstRefresh = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile HashSet<uint>? current = mayWait && services.Parents.HasParent(partition) ? null : [];
    private long dueTicks = long.MinValue;

    /// <summary>The key hashes. Null while they are unknown, which makes every key wait.</summary>
    public IReadOnlySet<uint>? Current => current;

    /// <summary>Waits briefly for the first result, so that the first poll of a new leader is not empty.</summary>
    public Task LoadAsync()
    {
        Refresh();
        return current is null ? firstRefresh.CompletedAsync(MinInterval, services.Time, CancellationToken.None) : Task.CompletedTask;
    }

    /// <summary>Starts a refresh in the background if one is due.</summary>
    public void Refresh()
    {
        long due = Volatile.Read(ref dueTicks);
        if (
            current is not { Count: 0 }
            && due <= services.Time.GetElapsedTime(0).Ticks
            && Interlocked.CompareExchange(ref dueTicks, long.MaxValue, due) == due
        )
        {
            services.Tasks.Observe(RefreshAsync(), "refreshing inherited keys");
        }
    }

    private async Task RefreshAsync()
    {
        TimeSpan started = services.Time.GetElapsedTime(0);
        try
        {
            current = await services.Parents.FindUnsettledKeysAsync(partition, group, KeyThrottle.MaxEntries) ?? current;
        }
        finally
        {
            TimeSpan now = services.Time.GetElapsedTime(0);
            Volatile.Write(
                ref dueTicks,
                now.Ticks + Math.Clamp(IdleFactor * (now - started).Ticks, MinInterval.Ticks, TimeSpan.TicksPerMinute)
            );
            firstRefresh.TrySetResult();
        }
    }
}
