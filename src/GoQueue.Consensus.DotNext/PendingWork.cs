using System.Diagnostics.CodeAnalysis;

namespace GoQueue.Consensus.DotNext;

/// <summary>The work that DotNext's threads have queued for the loop. Its age shows whether the disk blocks the loop.</summary>
/// <param name="gate">The lock that the loop holds during a step.</param>
internal sealed class PendingWork(Lock gate, TimeProvider time)
{
    /// <summary>How long the disk may block the loop before this member stops leading and rejects requests.</summary>
    public static readonly TimeSpan MaxStall = TimeSpan.FromSeconds(5);

    private readonly Queue<Action> queue = new();
    private long since;

    public void Enqueue(Action work)
    {
        lock (gate)
        {
            since = queue.Count == 0 ? time.GetTimestamp() : since;
            queue.Enqueue(work);
        }
    }

    /// <summary>The caller must hold the lock.</summary>
    public bool TryDequeue([NotNullWhen(true)] out Action? work) => queue.TryDequeue(out work);

    public bool IsOlderThan(TimeSpan limit)
    {
        lock (gate)
        {
            return queue.Count > 0 && time.GetElapsedTime(since) > limit;
        }
    }
}
