using GoQueue.Core;
using GoQueue.Metadata.Tenants;

namespace GoQueue.Broker.Quotas;

/// <summary>Sums the usage that each node reports per subject. A node's usage expires when it stops reporting. Thread-safe.</summary>
internal sealed class ReportedUsage(TimeProvider time)
{
    private static readonly TimeSpan ReportTtl = TimeSpan.FromSeconds(10);

    private readonly Lock gate = new();
    private readonly Dictionary<(QuotaSubject Subject, QuotaResource Resource), Dictionary<NodeId, (long Amount, long At)>> usage = [];

    /// <summary>Replaces the node's previous report.</summary>
    /// <returns>The total across all nodes.</returns>
    public long Report(NodeId node, QuotaSubject subject, QuotaResource resource, long amount)
    {
        lock (gate)
        {
            if (!usage.TryGetValue((subject, resource), out Dictionary<NodeId, (long Amount, long At)>? byNode))
            {
                usage.Add((subject, resource), byNode = []);
            }

            byNode[node] = (amount, time.GetTimestamp());
            foreach (
                NodeId silent in byNode.Where(one => time.GetElapsedTime(one.Value.At) > ReportTtl).Select(static one => one.Key).ToArray()
            )
            {
                byNode.Remove(silent);
            }

            return byNode.Values.Sum(static one => one.Amount);
        }
    }

    /// <summary>Removes the entries whose quota no longer exists.</summary>
    public void Keep(QuotaRegistry quotas)
    {
        lock (gate)
        {
            foreach (
                (QuotaSubject Subject, QuotaResource Resource) free in usage
                    .Keys.Where(stock => quotas.Of(stock.Subject).LimitOf(stock.Resource) == 0)
                    .ToArray()
            )
            {
                usage.Remove(free);
            }
        }
    }
}
