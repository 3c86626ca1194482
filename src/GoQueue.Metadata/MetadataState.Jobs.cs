using GoQueue.Core;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Jobs;

namespace GoQueue.Metadata;

/// <summary>Applies job commands.</summary>
public sealed partial class MetadataState
{
    private MetadataOutcome AlterJob(AlterJobCommand command, long version)
    {
        (JobImage? oldest, long next) = (null, Image.JobVersionAt(version));
        if (command.Id == 0 && Image.Jobs.Count >= JobImage.MaxCount)
        {
            oldest = Image.Jobs.GetValueOrDefault(command.Evicts) is { IsActive: false } chosen
                ? chosen
                : Image.Jobs.Values.FirstOrDefault(static job => !job.IsActive);
            if (oldest is null)
            {
                return Refused(
                    ErrorCode.PreconditionFailed,
                    $"the cluster has reached the limit of {JobImage.MaxCount} active jobs: wait for one to finish, or cancel one"
                );
            }
        }

        if (command.Id != 0 && Image.Jobs.GetValueOrDefault(command.Id)?.Version is var seen && seen != command.ExpectedVersion)
        {
            return seen is null
                ? Refused(ErrorCode.UnknownJob, $"job {command.Id} does not exist, or it has finished and its record was removed")
                : Refused(ErrorCode.PreconditionFailed, $"job {command.Id} was modified concurrently");
        }

        JobImage job = new(command.Id == 0 ? next : command.Id, next, command.IsActive, command.Document);
        Image = Image with { Version = version, Jobs = (oldest is null ? Image.Jobs : Image.Jobs.Remove(oldest.Id)).SetItem(job.Id, job) };
        return new MetadataOutcome.JobAltered(job);
    }
}
