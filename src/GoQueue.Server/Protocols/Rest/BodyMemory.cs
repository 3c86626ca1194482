using GoQueue.Core;
using GoQueue.Server.Configuration;

namespace GoQueue.Server.Protocols.Rest;

/// <summary>Bounds the memory of all request bodies held at one time, so that many large requests are refused and not fatal. It is part of the node's.</summary>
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
