using GoQueue.Kafka.Serving;

namespace GoQueue.Server.Security.Tenants;

/// <summary>Tracks the in-flight bytes of one tenant's publish streams and Kafka producers on this node. Thread-safe.</summary>
internal sealed class TenantShare(TenantShares all) : IPublishShare
{
    private long bytes;
    private TaskCompletionSource? capacityFreed;

    /// <summary>Whether the tenant must wait for acknowledgements before sending more.</summary>
    public bool IsUsedUp => Volatile.Read(ref bytes) >= TenantShares.Bytes && all.IsContended;

    /// <summary>Whether a caller has started waiting since capacity was last available.</summary>
    public bool IsWaitedFor => Volatile.Read(ref capacityFreed) is not null;

    /// <summary>Adds a batch to the in-flight total. Call <c>Leave</c> when it completes.</summary>
    public void Enter(int size) => Interlocked.Add(ref bytes, size);

    public void Leave(int size)
    {
        if (Interlocked.Add(ref bytes, -size) < TenantShares.Bytes && IsWaitedFor)
        {
            Interlocked.Exchange(ref capacityFreed, null)?.TrySetResult();
        }
    }

    public async ValueTask WaitAsync(CancellationToken cancellationToken)
    {
        while (IsUsedUp)
        {
            TaskCompletionSource made = new(TaskCreationOptions.RunContinuationsAsynchronously);
            TaskCompletionSource waiting = Interlocked.CompareExchange(ref capacityFreed, made, null) ?? made;
            if (IsUsedUp) // recheck: a release before the waiter was registered sends no signal
            {
                await waiting.Task.WaitAsync(cancellationToken);
            }
        }
    }
}
