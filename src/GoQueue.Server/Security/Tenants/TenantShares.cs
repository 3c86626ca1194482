using GoQueue.Broker.Maintenance;
using GoQueue.Broker.Quotas;

namespace GoQueue.Server.Security.Tenants;

/// <summary>
/// Keeps a tenant that publishes as fast as it can from making others wait, also without a quota. While one tenant writes alone, only its streams have bounds. While several do, each has little under way
/// on this node, so that little is in front of what another one sends. Counts batches, not messages. Any thread.
/// </summary>
internal sealed class TenantShares(WritingTenants writing, Func<string, bool> tenantExists)
{
    private readonly PrunedMap<string, TenantShare> shares = new((tenant, _) => !tenantExists(tenant));

    /// <summary>What one tenant may have under way beside others: a batch of the usual size for each processor.</summary>
    public static long Bytes { get; } = 65_536L * Environment.ProcessorCount;

    public bool IsCrowded => writing.AreSeveral;

    public TenantShare Of(string tenant) => shares.GetOrAdd(tenant, static (_, all) => new TenantShare(all), this);
}
