using GoQueue.Core;
using GoQueue.Metadata;
using GoQueue.Metadata.Jobs;
using GoQueue.Metadata.Tenants;

namespace GoQueue.Broker.Redriving;

/// <summary>Shares the cluster's <see cref="JobImage.MaxCount"/> job slots between tenants.</summary>
internal static class RedriveSlots
{
    /// <summary>The job to evict: the oldest inactive one of the tenant that has the most. 0 for no preference.</summary>
    public static long ChooseEviction(MetadataImage image) =>
        image.Tenants.Count == 0 || image.Jobs.Count < JobImage.MaxCount
            ? 0
            : image
                .Jobs.Values.Where(static job => !job.IsActive)
                .GroupBy(job => TenantOf(image, job))
                .MaxBy(static jobs => jobs.Count())
                ?.First()
                .Id
                ?? 0;

    /// <summary>
    /// Active jobs are never evicted, so a tenant other than the default one may not have more of them than there are slots left.
    /// Null when the redrive may start. Code: PreconditionFailed.
    /// </summary>
    public static Error? CheckCapacity(MetadataImage image, Redrive redrive)
    {
        string tenant = image.Tenants.OwnerOf(redrive.Topic);
        JobImage[] active = [.. image.Jobs.Values.Where(job => job.IsActive && job.Id != redrive.Id)];
        return tenant != TenantName.Default && active.Count(job => TenantOf(image, job) == tenant) >= JobImage.MaxCount - active.Length
            ? new Error(ErrorCode.PreconditionFailed, $"tenant {tenant} has too many running or paused redrives; cancel one first")
            : null;
    }

    private static string TenantOf(MetadataImage image, JobImage job) => image.Tenants.OwnerOf(Redrive.Of(job)?.Topic ?? string.Empty);
}
