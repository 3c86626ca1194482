using GoQueue.Kafka.Serving;

namespace GoQueue.Server.Security.Tenants;

/// <summary>What the publish streams and Kafka producers of one tenant have under way on this node. Any thread.</summary>
internal sealed class TenantShare(TenantShares all) : IPublishShare
{
    private long bytes;
    private TaskCompletionSource? room;

    /// <summary>Whether the tenant has to wait for answers before it sends more.</summary>
    public bool IsUsedUp => Volatile.Read(ref bytes) >= TenantShares.Bytes && all.IsCrowded;

    /// <summary>Somebody has begun to wait since there was room the last time.</summary>
    public bool IsWaitedFor => Volatile.Read(ref room) is not null;

    /// <summary>A batch begins. It leaves when it has its answer.</summary>
    public void Enter(int size) => Interlocked.Add(ref bytes, size);

    public void Leave(int size)
    {
        if (Interlocked.Add(ref bytes, -size) < TenantShares.Bytes && IsWaitedFor)
        {
            Interlocked.Exchange(ref room, null)?.TrySetResult();
        }
    }

    public async ValueTask WaitAsync(CancellationToken cancellationToken)
    {
        while (IsUsedUp)
        {
            TaskCompletionSource made = new(TaskCreationOptions.RunContinuationsAsynchronously);
            TaskCompletionSource waiting = Interlocked.CompareExchange(ref room, made, null) ?? made;
            if (IsUsedUp) // what left before anybody was seen to wait wakes nobody
            {
                await waiting.Task.WaitAsync(cancellationToken);
            }
        }
    }
}
