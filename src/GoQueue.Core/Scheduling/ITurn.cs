namespace GoQueue.Core.Scheduling;

/// <summary>An object that owns state and processes its work in sequential turns.</summary>
public interface ITurn
{
    /// <summary>
    /// Processes the pending work, and may block on disk I/O. It is never called concurrently for one object, and must not throw.
    /// </summary>
    void RunTurn();
}
