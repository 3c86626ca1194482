using System.Threading.Tasks.Sources;

namespace GoQueue.Threading;

// An auto-reset event for one waiting loop. Any thread may set it. Signals are not counted, so the loop must check all of its inputs
// after each wait. This folder's README explains why this type does not come from a library.
// runsInline resumes the waiter inside Set. Use it only if callers of that method hold no lock.
internal sealed class AsyncSignal(bool runsInline = false) : IValueTaskSource
{
    private const int Idle = 0;
    private const int Signaled = 1;
    private const int Waiting = 2;

    private ManualResetValueTaskSourceCore<bool> source = new() { RunContinuationsAsynchronously = !runsInline };

    // Every access is a full fence, so a waiter that clears a signal sees everything that was written before that signal.
    private int state;

    public void Set()
    {
        if (Interlocked.Exchange(ref state, Signaled) == Waiting)
        {
            source.SetResult(true);
        }
    }

    // Discards a pending signal. Only the waiter may call it, before it checks its inputs.
    public void Reset() => Interlocked.Exchange(ref state, Idle);

    // Completes at the next signal, or immediately if one is pending. Does not allocate.
    public ValueTask WaitAsync()
    {
        source.Reset();
        if (Interlocked.CompareExchange(ref state, Waiting, Idle) == Idle)
        {
            return new ValueTask(this, source.Version);
        }

        Reset();
        return ValueTask.CompletedTask;
    }

    void IValueTaskSource.GetResult(short token)
    {
        source.GetResult(token);
        Reset();
    }

    ValueTaskSourceStatus IValueTaskSource.GetStatus(short token) => source.GetStatus(token);

    void IValueTaskSource.OnCompleted(Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
        source.OnCompleted(continuation, state, token, flags);
}
