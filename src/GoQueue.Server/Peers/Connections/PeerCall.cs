using System.Threading.Tasks.Sources;
using GoQueue.Core;

namespace GoQueue.Server.Peers.Connections;

/// <summary>
/// A call that awaits its reply. The code that removes it from <see cref="PendingCalls"/> completes it, so it completes exactly once: by
/// reply, timeout, cancellation or disconnect.
/// </summary>
internal sealed class PeerCall(PendingCalls owner, ulong correlation) : IValueTaskSource<Result<SharedBuffer>>
{
    private readonly Lock gate = new();
    private ManualResetValueTaskSourceCore<Result<SharedBuffer>> outcome = new() { RunContinuationsAsynchronously = true };
    private ITimer? timer;
    private CancellationTokenRegistration cancelling;
    private bool completed;
    private volatile bool wasSent;

    public ulong Correlation { get; } = correlation;

    /// <summary>Whether the request was passed to the network, so the peer may have handled it.</summary>
    public bool WasSent => wasSent;

    public ValueTask<Result<SharedBuffer>> Task => new(this, outcome.Version);

    public void MarkSent() => wasSent = true;

    /// <summary>Starts the timeout. The call must already be registered under its correlation ID.</summary>
    public void Arm(TimeProvider time, TimeSpan timeout, CancellationToken cancellationToken)
    {
        lock (gate)
        {
            if (completed)
            {
                return;
            }

            timer = time.CreateTimer(static call => ((PeerCall)call!).TimedOut(), this, timeout, Timeout.InfiniteTimeSpan);
        }

        // Register outside the lock: an already cancelled token invokes the callback synchronously, which completes this call.
        CancellationTokenRegistration registration = cancellationToken.UnsafeRegister(
            static (call, token) => ((PeerCall)call!).Cancelled(token),
            this
        );
        lock (gate)
        {
            cancelling = registration;
        }

        if (completed)
        {
            registration.Unregister();
        }
    }

    public void Complete(Result<SharedBuffer> result)
    {
        Disarm();
        outcome.SetResult(result);
    }

    /// <summary>
    /// Completes the call and runs its continuation inline. Used by the network reader for callers that only forward the reply.
    /// </summary>
    public void CompleteInline(SharedBuffer reply)
    {
        Disarm();
        outcome.RunContinuationsAsynchronously = false;
        outcome.SetResult(reply);
    }

    Result<SharedBuffer> IValueTaskSource<Result<SharedBuffer>>.GetResult(short token) => outcome.GetResult(token);

    ValueTaskSourceStatus IValueTaskSource<Result<SharedBuffer>>.GetStatus(short token) => outcome.GetStatus(token);

    void IValueTaskSource<Result<SharedBuffer>>.OnCompleted(
        Action<object?> continuation,
        object? state,
        short token,
        ValueTaskSourceOnCompletedFlags flags
    ) => outcome.OnCompleted(continuation, state, token, flags);

    private void TimedOut()
    {
        if (owner.TryTake(Correlation, out _))
        {
            Complete(new Error(ErrorCode.Timeout, $"{owner.Peer} did not respond in time; the request may have taken effect"));
        }
    }

    private void Cancelled(CancellationToken token)
    {
        if (owner.TryTake(Correlation, out _))
        {
            Disarm();
            outcome.SetException(new OperationCanceledException(token));
        }
    }

    private void Disarm()
    {
        lock (gate)
        {
            completed = true;
            timer?.Dispose();
            cancelling.Unregister();
        }
    }
}
