using GoQueue.Core;
using GoQueue.Metadata.Jobs;

namespace GoQueue.Metadata.Commands;

/// <summary>Creates a job, or updates it if it still has the expected version.</summary>
/// <param name="Id">The job id; 0 for a new job.</param>
/// <param name="ExpectedVersion">The version that the update is based on; 0 for a new job.</param>
public sealed record AlterJobCommand(long Id, long ExpectedVersion, bool IsActive, string Document) : MetadataCommand
{
    /// <summary>
    /// For a new job: the inactive job that is removed if the cluster has no free slot; 0 for the oldest. Needs format level 2.
    /// </summary>
    public long Evicts { get; init; }

    public override Error? Validate() =>
        Evicts < 0 || (Evicts > 0 && Id != 0) ? new Error(ErrorCode.InvalidArgument, "only a new job evicts another job")
        : Id < 0 || ExpectedVersion < Id || (Id == 0 && ExpectedVersion != 0)
            ? new Error(ErrorCode.InvalidArgument, "a job command must create a job or specify its expected version")
        : Document.Length is 0 or > JobImage.MaxDocument
            ? new Error(
                ErrorCode.InvalidArgument,
                $"a job document must have 1 to {JobImage.MaxDocument} characters, not {Document.Length}"
            )
        : null;
}
