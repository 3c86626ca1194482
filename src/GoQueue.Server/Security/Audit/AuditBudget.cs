using GoQueue.Metadata.Access;
using GoQueue.Metadata.Tenants;

namespace GoQueue.Server.Security.Audit;

/// <summary>
/// Limits the rate at which the operations of a user, and of a tenant other than the default one, fill the audit log. Their entries are
/// never dropped or shortened, so further operations must wait instead. Thread-safe.
/// </summary>
internal sealed class AuditBudget(TimeProvider time)
{
    public const int BurstBytes = 8 << 20;

    /// <summary>A tenant has the budget of this many users, so that one user cannot block the others.</summary>
    public const int UsersPerTenant = 8;

    private const int BytesPerSecond = 8 << 10;
    private const int PruneAbove = 10_000;

    private readonly Lock gate = new();
    private readonly Dictionary<Holder, (long At, double Used)> holders = [];

    public void Charge(Caller caller, long bytes)
    {
        lock (gate)
        {
            if (holders.Count > PruneAbove)
            {
                foreach (Holder repaid in holders.Keys.Where(holder => UsedBy(holder) == 0))
                {
                    holders.Remove(repaid);
                }
            }

            Add(new Holder(caller.Tenant, caller.User, IsOfAdmins: false), bytes);
            if (caller.Tenant != TenantName.Default)
            {
                Add(PoolOf(caller), (double)bytes / UsersPerTenant);
            }
        }
    }

    /// <summary>Returns how long the caller's next audited operation must wait.</summary>
    public TimeSpan DebtOf(Caller caller)
    {
        lock (gate)
        {
            double used = Math.Max(UsedBy(new Holder(caller.Tenant, caller.User, IsOfAdmins: false)), UsedBy(PoolOf(caller)));
            return TimeSpan.FromSeconds(Math.Max(0, used - BurstBytes) / BytesPerSecond);
        }
    }

    /// <summary>The admins of a tenant have a budget of their own, so that its other users cannot block them.</summary>
    private static Holder PoolOf(Caller caller) => new(caller.Tenant, null, caller.Roles.Contains(AccessRoles.Admin));

    private void Add(Holder holder, double bytes) => holders[holder] = (time.GetTimestamp(), UsedBy(holder) + bytes);

    private double UsedBy(Holder holder) =>
        holders.TryGetValue(holder, out (long At, double Used) last)
            ? Math.Max(0, last.Used - (time.GetElapsedTime(last.At).TotalSeconds * BytesPerSecond))
            : 0;

    private readonly record struct Holder(string Tenant, string? User, bool IsOfAdmins);
}
