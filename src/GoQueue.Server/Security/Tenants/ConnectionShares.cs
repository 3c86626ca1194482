using GoQueue.Core;
using GoQueue.Metadata.Tenants;

namespace GoQueue.Server.Security.Tenants;

/// <summary>Gives each tenant a share of this node's connections. A connection counts for the first tenant that uses it.</summary>
/// <param name="onRejection">Called on each rejection. Must not block.</param>
internal sealed class ConnectionShares(Action onRejection)
{
    private readonly TenantSlots slots = new();
    private readonly Lock gate = new();
    private readonly Dictionary<ClientConnection, string?> tenants = [];
    private long rejected;

    /// <summary>The node's connection limit.</summary>
    public int Limit { get; set; } = int.MaxValue;

    public long Rejected => Volatile.Read(ref rejected);

    public void Opened(ClientConnection connection)
    {
        lock (gate)
        {
            tenants.Add(connection, null);
        }
    }

    public void Closed(ClientConnection connection)
    {
        lock (gate)
        {
            if (tenants.Remove(connection, out string? tenant) && tenant is not null)
            {
                slots.Release(tenant);
            }
        }
    }

    /// <summary>Returns null if the connection is within the share. Only its first request takes a lock. Codes: Overloaded.</summary>
    public Error? Admit(ClientConnection connection, string tenant)
    {
        if (connection.IsInTenantShare)
        {
            return null;
        }

        lock (gate)
        {
            if (!tenants.TryGetValue(connection, out string? counted) || counted is not null)
            {
                return null;
            }

            // The listeners already hold the default tenant to the node's limit.
            if (slots.TryTake(tenant, tenant == TenantName.Default ? int.MaxValue : Limit))
            {
                tenants[connection] = tenant;
                connection.IsInTenantShare = true;
                return null;
            }

            rejected++;
        }

        onRejection();
        return new Error(
            ErrorCode.Overloaded,
            $"tenant {tenant} has reached its share of this node's connections (http.max-connections); share or close connections"
        );
    }
}
