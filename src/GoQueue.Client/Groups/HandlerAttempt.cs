namespace GoQueue.Client.Groups;

/// <summary>Why a handler's token was cancelled.</summary>
internal enum Interruption
{
    None,
    LeaseLost,
    TimedOut,
    Stopped,
}

/// <summary>One call of a handler. Its worker and the runner's watchdog race to end it, and the winner settles the message.</summary>
internal sealed class HandlerAttempt(GroupMessage message, long startedAt)
{
    // Never disposed: it has no timer, and an abandoned handler may still use the token.
    private readonly CancellationTokenSource cancelling = new();
    private volatile Interruption interruption;
    private int hasEnded;

    public GroupMessage Message => message;

    /// <summary>Ticks of the client's clock.</summary>
    public long StartedAt => startedAt;

    /// <summary>Ticks of the client's clock.</summary>
    public long InterruptedAt { get; private set; }

    public Interruption Interruption => interruption;

    public CancellationToken Token => cancelling.Token;

    public bool HasEnded => Volatile.Read(ref hasEnded) != 0;

    public void Interrupt(Interruption cause, long now)
    {
        message.IsLeaseLost = cause == Interruption.LeaseLost;
        (InterruptedAt, interruption) = (now, cause);
        _ = cancelling.CancelAsync(); // Not awaited: it runs the handler's callbacks, which may block.
    }

    /// <summary>
    /// Cancels the token of a cancelled job, and returns false if it already was. This is no interruption: the job keeps its lease, and so
    /// its key and its permit, until the handler ends or is interrupted.
    /// </summary>
    public bool TryCancelJob()
    {
        if (cancelling.IsCancellationRequested)
        {
            return false;
        }

        _ = cancelling.CancelAsync();
        return true;
    }

    /// <summary>Returns true for the first caller only.</summary>
    public bool TryEnd() => Interlocked.Exchange(ref hasEnded, 1) == 0;
}
