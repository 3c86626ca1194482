using System.Runtime.InteropServices;
using GoQueue.Core;
using GoQueue.Metadata.Tenants;
using GoQueue.Server.Configuration;
using GoQueue.Server.Runtime;

namespace GoQueue.Server.Protocols.Rest;

/// <summary>
/// Limits the total memory of buffered request bodies, so that excess requests are rejected instead of crashing the node. Counts against
/// the node's memory budget. A tenant other than the default one can use half of what the other tenants leave, or one body of any size.
/// </summary>
internal sealed class BodyMemory(HttpOptions http, MemoryBudget node, ShareRejections rejections)
{
    private readonly Lock gate = new();
    private readonly Dictionary<string, long> byTenant = new(StringComparer.Ordinal);
    private long held;

    public long HeldBytes => Volatile.Read(ref held);

    /// <param name="reserved">The bytes that the same body has already reserved.</param>
    public bool TryReserve(string tenant, long bytes, long reserved)
    {
        if (!TryTakeShare(tenant, bytes, reserved))
        {
            rejections.Record(Shortage.TenantBodyMemory, tenant);
            return false;
        }

        if (Interlocked.Add(ref held, bytes) <= http.BodyMemoryBytes && node.TryTake(bytes))
        {
            return true;
        }

        Interlocked.Add(ref held, -bytes);
        ReleaseShare(tenant, bytes);
        return false;
    }

    /// <summary>Like <see cref="TryReserve"/>. Disposing the result releases the bytes.</summary>
    public IDisposable? TryHold(string tenant, long bytes, long reserved) =>
        TryReserve(tenant, bytes, reserved) ? new Reservation(this, tenant, bytes) : null;

    public void Release(string tenant, long bytes)
    {
        Interlocked.Add(ref held, -bytes);
        node.GiveBack(bytes);
        ReleaseShare(tenant, bytes);
    }

    private bool TryTakeShare(string tenant, long bytes, long reserved)
    {
        if (tenant == TenantName.Default)
        {
            return true;
        }

        lock (gate)
        {
            long own = byTenant.GetValueOrDefault(tenant);
            long others = Math.Max(0, HeldBytes - own);
            if (own > reserved && 2 * (own + bytes) > http.BodyMemoryBytes - others)
            {
                return false;
            }

            byTenant[tenant] = own + bytes;
            return true;
        }
    }

    private void ReleaseShare(string tenant, long bytes)
    {
        if (tenant == TenantName.Default)
        {
            return;
        }

        lock (gate)
        {
            if ((CollectionsMarshal.GetValueRefOrNullRef(byTenant, tenant) -= bytes) == 0)
            {
                byTenant.Remove(tenant);
            }
        }
    }

    private sealed class Reservation(BodyMemory memory, string tenant, long bytes) : IDisposable
    {
        public void Dispose() => memory.Release(tenant, bytes);
    }
}
