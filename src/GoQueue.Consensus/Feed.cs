using GoQueue.Core;
using GoQueue.Core.Scheduling;

namespace GoQueue.Consensus;

/// <summary>
/// Holds the latest value from a single writer thread for any number of readers, and wakes readers that wait for a newer version.
/// </summary>
/// <param name="first">The initial value.</param>
/// <param name="versionOf">Returns a value's version, which must never decrease. An unchanged version wakes no readers.</param>
/// <param name="owner">The type named in the exception that waiters get when the feed closes.</param>
internal sealed class Feed<T>(T first, Func<T, long> versionOf, Type owner)
    where T : class
{
    private readonly Lock gate = new();
    private TaskCompletionSource changed = NewSignal();
    private T newest = first;
    private bool isClosed;

    public T Newest => Volatile.Read(ref newest);

    public void Publish(T next)
    {
        TaskCompletionSource? signal = null;
        lock (gate)
        {
            long before = versionOf(newest);
            long after = versionOf(next);
            Invariant.Check(after >= before, "what is published gets newer", before, after);
            if (after > before)
            {
                signal = changed;
                changed = NewSignal();
            }

            Volatile.Write(ref newest, next);
        }

        signal?.SetResult();
    }

    public async ValueTask<T> WaitForNewerAsync(long seenVersion, CancellationToken cancellationToken)
    {
        while (true)
        {
            Task signal;
            lock (gate)
            {
                if (versionOf(newest) > seenVersion)
                {
                    return newest;
                }

                ObjectDisposedException.ThrowIf(isClosed, owner);
                signal = changed.Task;
            }

            await signal.UnlessCancelledAsync(cancellationToken);
        }
    }

    /// <summary>Fails all pending waits with an exception.</summary>
    public void Close()
    {
        TaskCompletionSource signal;
        lock (gate)
        {
            isClosed = true;
            signal = changed;
        }

        signal.TrySetResult();
    }

    private static TaskCompletionSource NewSignal() => new(TaskCreationOptions.RunContinuationsAsynchronously);
}
