using System.Collections.Concurrent;
using System.Text.Json;
using System.Text.Json.Nodes;
using GoQueue.Core;
using GoQueue.Metadata;
using GoQueue.Metadata.Jobs;
using GoQueue.Metadata.Tenants;

namespace GoQueue.Broker.Quotas;

/// <summary>
/// Measures each tenant's usage of the cluster-wide limits. A measurement takes linear time, so it is reused until it is a few seconds
/// old or the cluster's usage has changed noticeably. Thread-safe.
/// </summary>
/// <param name="memory">The node's memory budget, which determines the limit on replicas. Null omits that limit.</param>
public sealed class SharedUsage(TimeProvider time, MemoryBudget? memory = null)
{
    private const int WarningPercent = 80;

    /// <summary>A measurement is repeated after a change of this fraction of the capacity.</summary>
    private const int DriftDivisor = 256;

    private static readonly TimeSpan MaxAge = TimeSpan.FromSeconds(5);

    private readonly ConcurrentDictionary<string, Measured> measured = new(StringComparer.Ordinal);

    /// <summary>The limits of the metadata, and the redrive slots, whose tenant only the broker can read from a job.</summary>
    public static IReadOnlyList<SharedResource> Resources { get; } =
    [
        .. SharedResource.All,
        new(
            "active-redrives",
            JobImage.MaxCount,
            "cancel paused redrives",
            static image => image.Jobs.Values.Count(static job => job.IsActive),
            static image => image.Jobs.Values.Where(static job => job.IsActive).Select(static job => (TopicOf(job), 1L))
        ),
    ];

    /// <summary>The fixed <see cref="Resources"/>, and the limit that depends on the node's memory.</summary>
    public IReadOnlyList<SharedResource> Limits { get; } =
        memory is null ? Resources : [.. Resources, ReplicaLoad.ResourceOf(memory, time)];

    public IReadOnlyDictionary<string, long> ByTenant(MetadataImage image, SharedResource resource) => Measure(image, resource).ByTenant;

    /// <summary>Returns null if the tenant that owns the name can grow by the amount. Code: QuotaExceeded.</summary>
    public Error? Check(MetadataImage image, SharedResource resource, string name, long more)
    {
        long total = resource.Total(image);
        if (more <= 0 || 2 * (total + more) <= resource.Capacity)
        {
            return null;
        }

        // Growth since the measurement could be this tenant's. A rejection needs an exact measurement, unless the last one suffices.
        string tenant = image.Tenants.OwnerOf(name);
        Measured last = Measure(image, resource);
        long own = last.ByTenant.GetValueOrDefault(tenant);
        long growth = total - last.Total;
        bool fits =
            Fits(own + Math.Max(0, growth))
            || (
                growth != 0
                && Fits(own + Math.Min(0, growth))
                && Fits(Measure(image, resource, isExact: true).ByTenant.GetValueOrDefault(tenant))
            );
        return fits
            ? null
            : new Error(
                ErrorCode.QuotaExceeded,
                $"tenant {tenant} has used its share of the cluster's limit of {resource.Capacity} {resource.Name}; {resource.Remedy}"
            );

        bool Fits(long used) => used + more <= resource.ShareOf(tenant, total - used);
    }

    /// <summary>Describes the limits that are nearly reached. Names no tenant, because the health endpoint is public.</summary>
    public IEnumerable<string> Warnings(MetadataImage image)
    {
        foreach (SharedResource resource in Limits)
        {
            long total = resource.Total(image);
            if (100 * total >= WarningPercent * resource.Capacity)
            {
                string effect = resource.Evicts ? "the oldest entries are evicted" : "requests fail";
                yield return $"the cluster uses {total} of its {resource.Capacity} {resource.Name}, and {effect} at the limit; "
                    + resource.Remedy;
            }
            else if (
                !resource.Evicts
                && 3 * total > resource.Capacity
                && ByTenant(image, resource).Any(one => IsNearShare(one.Key, one.Value))
            )
            {
                yield return $"a tenant uses more than {WarningPercent}% of its share of {resource.Name} "
                    + $"(the metric goqueue_shared_limit_used names it); {resource.Remedy}";
            }

            bool IsNearShare(string tenant, long own) => 100 * own >= WarningPercent * resource.ShareOf(tenant, total - own);
        }
    }

    /// <summary>Returns the dead-letter topic of a redrive, or an empty name for an unreadable document.</summary>
    private static string TopicOf(JobImage redrive)
    {
        try
        {
            return (JsonNode.Parse(redrive.Document) as JsonObject)?["Topic"]?.ToString() ?? string.Empty;
        }
        catch (JsonException)
        {
            return string.Empty;
        }
    }

    private Measured Measure(MetadataImage image, SharedResource resource, bool isExact = false)
    {
        long total = resource.Total(image);
        if (
            isExact
            || !measured.TryGetValue(resource.Name, out Measured? last)
            || Math.Abs(total - last.Total) > resource.Capacity / DriftDivisor
            || time.GetElapsedTime(last.At) > MaxAge
        )
        {
            measured[resource.Name] = last = new Measured(time.GetTimestamp(), total, resource.UsageByTenant(image));
        }

        return last;
    }

    private sealed record Measured(long At, long Total, IReadOnlyDictionary<string, long> ByTenant);
}
