using GoQueue.Broker.Replication;

namespace GoQueue.Broker.PartitionLoops;

/// <summary>
/// Signals changes of the log start offset. Read <see cref="Next"/> before checking the offset, so that no change is missed.
/// </summary>
internal sealed class StartWatch : IReplicaWatcher, IDisposable
{
    private readonly PartitionListeners listeners;
    private TaskCompletionSource next = Fresh();

    public StartWatch(PartitionListeners listeners)
    {
        this.listeners = listeners;
        listeners.Watch(this);
    }

    public TaskCompletionSource Next => Volatile.Read(ref next);

    public void Appended()
    {
        // An append does not change the log start offset.
    }

    public void HighWatermarkMoved() => Interlocked.Exchange(ref next, Fresh()).TrySetResult();

    public void LeadershipEnded() => HighWatermarkMoved();

    public void Dispose() => listeners.Unwatch(this);

    private static TaskCompletionSource Fresh() => new(TaskCreationOptions.RunContinuationsAsynchronously);
}
