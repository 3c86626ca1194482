using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Metadata.Tenants;

namespace GoQueue.Sqs.Sns.Relaying;

/// <summary>Decides when the copies for one blocked queue must leave the log. They keep all later records, and the log has a size limit.</summary>
internal sealed class LogPressure(RelayedLog log, Guid subscription)
{
    /// <summary>The log is crowded at this fraction of its limit. Copies are sparse at this fraction of the records around them.</summary>
    private const int Divisor = 4;

    private const long MaxScanBytes = 16 << 20;

    /// <summary>How long a queue can be blocked without losing its order. Also the interval of the scans.</summary>
    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(10);

    private long? blockedSince;
    private long? scannedAt;
    private Offset sparseUntil;

    public void Unblock() => blockedSince = null;

    /// <summary>Call while the queue is blocked. If the tenant is at its quota, no other queue or topic has space either.</summary>
    public async Task<bool> IsCrowdedAsync()
    {
        blockedSince ??= log.Host.Time.GetTimestamp();
        QuotaSubject tenant = new(QuotaKind.Tenant, log.Tenant);
        long limit = log.Broker.Metadata.Image.Quotas.Of(tenant).LimitOf(QuotaResource.StoredBytes);
        return log.Broker.Quotas.UsedBy(tenant, QuotaResource.StoredBytes) < limit
            && log.Host.Time.GetElapsedTime(blockedSince.Value) >= Grace
            && await log.Broker.Partitions.SizeAsync(log.Partition, CancellationToken.None) is { IsOk: true } size
            && size.Value > limit / Divisor;
    }

    /// <summary>Returns whether the next copies are so few that their dead letters take much less space than they free.</summary>
    public async Task<bool> IsSparseAsync(RelayWork work, CancellationToken ending)
    {
        if (work.Next >= sparseUntil && (scannedAt is null || log.Host.Time.GetElapsedTime(scannedAt.Value) >= Grace))
        {
            scannedAt = log.Host.Time.GetTimestamp();
            await ScanAsync(work, ending);
        }

        return work.Next < sparseUntil;
    }

    private async Task ScanAsync(RelayWork work, CancellationToken ending)
    {
        long own = 0;
        long all = 0;
        Offset next = work.Next;
        while (next < work.End && all < MaxScanBytes && await log.ReadAsync(next, TimeSpan.Zero, ending) is { } chunk && chunk.End > next)
        {
            own += chunk.Entries.Where(one => one.Subscriptions.Contains(subscription)).Sum(static one => one.Bytes);
            all += chunk.Entries.Sum(static one => one.Bytes);
            next = chunk.End;
        }

        if (own * Divisor <= all)
        {
            sparseUntil = next;
            scannedAt = null;
        }
    }
}
