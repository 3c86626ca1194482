namespace GoQueue.Client.Producing;

/// <summary>
/// Holds new sends to the partitions of a split key range (Z2, Z4) until the messages pending at the split are settled. The broker may
/// reject those older messages, which must then reach their new partitions first. Guarded by the route's lock unless noted otherwise.
/// </summary>
/// <param name="older">The partitions that had pending messages at the split.</param>
internal sealed class SplitHold(PartitionQueue[] older)
{
    private readonly Queue<WaitingSend> sends = new();
    private volatile int count;
    private volatile bool isOver;

    /// <summary>Oldest first.</summary>
    public IEnumerable<WaitingSend> Sends => sends;

    /// <summary>
    /// Whether all older messages are settled. Stays true, although the partitions then accept new messages. Thread-safe.
    /// </summary>
    public bool IsOver
    {
        get
        {
            if (!isOver && !Array.Exists(older, static queue => queue.HasMessages))
            {
                isOver = true;
            }

            return isOver;
        }
    }

    /// <summary>Whether a new send must wait for older messages or earlier held sends. Thread-safe.</summary>
    public bool IsClosed => count > 0 || !IsOver;

    public void Add(WaitingSend send)
    {
        sends.Enqueue(send);
        count++;
    }

    public WaitingSend? First() => sends.TryPeek(out WaitingSend? send) ? send : null;

    public void RemoveFirst()
    {
        sends.Dequeue();
        count--;
    }
}
