namespace GoQueue.Core;

/// <summary>A holder's part of a <see cref="StatePool"/>, for state that can outlive its owner on another thread. Thread-safe.</summary>
public sealed class StateShare(StatePool pool)
{
    private readonly Lock gate = new();
    private long reported;
    private bool isReleased;

    /// <summary>Records the holder's size, and returns whether it may grow.</summary>
    public bool Report(long bytes)
    {
        lock (gate)
        {
            pool.Report(ref reported, isReleased ? 0 : bytes);
            return pool.MayGrow(bytes);
        }
    }

    /// <summary>Removes the holder from the pool. Later reports do not count.</summary>
    public void Release()
    {
        lock (gate)
        {
            isReleased = true;
            pool.Report(ref reported, 0);
        }
    }
}
