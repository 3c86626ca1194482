using System.Runtime.InteropServices;
using GoQueue.Metadata.Tenants;
using GoQueue.Server.Configuration;

namespace GoQueue.Server.Protocols.Rest;

/// <summary>
/// Limits concurrent long polls. Requests beyond the limit respond without waiting, which is always valid. A tenant other than the default
/// one can use half of what the other tenants leave.
/// </summary>
internal sealed class LongPolls(ServerOptions options)
{
    private readonly Lock gate = new();
    private readonly Dictionary<string, int> byTenant = new(StringComparer.Ordinal);
    private int waiting;

    public int Waiting => Volatile.Read(ref waiting);

    public bool TryEnter(string tenant)
    {
        lock (gate)
        {
            int own = byTenant.GetValueOrDefault(tenant);
            int left = options.Http.MaxLongPolls - (waiting - own);
            if (own >= (tenant == TenantName.Default ? left : (left + 1) / 2))
            {
                return false;
            }

            byTenant[tenant] = own + 1;
            waiting++;
            return true;
        }
    }

    public void Leave(string tenant)
    {
        lock (gate)
        {
            waiting--;
            if (--CollectionsMarshal.GetValueRefOrNullRef(byTenant, tenant) == 0)
            {
                byTenant.Remove(tenant);
            }
        }
    }
}
