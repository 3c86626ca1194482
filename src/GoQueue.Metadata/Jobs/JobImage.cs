namespace GoQueue.Metadata.Jobs;

/// <summary>
/// A background job that belongs to the cluster, so any node can run it. Its document is opaque to everything but the job's executor.
/// </summary>
/// <param name="Id">The metadata version at which the job was created.</param>
/// <param name="Version">The metadata version of the job's last change.</param>
/// <param name="IsActive">
/// False if the job has finished or is waiting for a decision. An inactive job may be evicted when a new job needs its slot.
/// </param>
/// <param name="Document">1 to <see cref="MaxDocument"/> characters.</param>
public sealed record JobImage(long Id, long Version, bool IsActive, string Document)
{
    public const int MaxDocument = 256 << 10;

    /// <summary>The maximum number of jobs in a cluster.</summary>
    public const int MaxCount = 200;
}
