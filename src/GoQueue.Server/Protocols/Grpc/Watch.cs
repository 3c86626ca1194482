namespace GoQueue.Server.Protocols.Grpc;

/// <summary>
/// A reusable timeout for the waits of one call. The waiting loop arms and disarms it repeatedly. Once it fires, it stays fired and the
/// call ends.
/// </summary>
internal sealed class Watch(CallWatchdog watchdog, Action expired)
{
    private volatile bool hasFired;
    private bool isRunning; // the owner's view: armed since the last disarm, fired or not

    public bool HasFired
    {
        get => hasFired;
        internal set => hasFired = value;
    }

    internal bool IsArmed { get; set; }

    internal long Due { get; set; }

    internal Watch? Next { get; set; }

    internal Watch? Previous { get; set; }

    /// <summary>Starts the timeout unless it is already running.</summary>
    public void Arm(TimeSpan timeout)
    {
        if (!isRunning)
        {
            isRunning = true;
            watchdog.Arm(this, timeout);
        }
    }

    /// <summary>Cancels the timeout. When this returns, the callback is not running and will not run.</summary>
    public void Disarm()
    {
        if (isRunning)
        {
            isRunning = false;
            watchdog.Disarm(this);
        }
    }

    internal void Expired() => expired();
}
