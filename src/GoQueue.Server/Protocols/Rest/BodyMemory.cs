using GoQueue.Core;
using GoQueue.Server.Configuration;

namespace GoQueue.Server.Protocols.Rest;

/// <summary>
/// Limits the total memory of buffered request bodies, so that excess requests are rejected instead of crashing the node. Counts against
/// the node's memory budget.
/// </summary>
internal sealed class BodyMemory(HttpOptions http, MemoryBudget node)
{
    private long held;

    public long HeldBytes => Volatile.Read(ref held);

    public bool TryReserve(long bytes)
    {
        if (Interlocked.Add(ref held, bytes) <= http.BodyMemoryBytes && node.TryTake(bytes))
        {
            return true;
        }

        Interlocked.Add(ref held, -bytes);
        return false;
    }

    public void Release(long bytes)
    {
        Interlocked.Add(ref held, -bytes);
        node.GiveBack(bytes);
    }
}
