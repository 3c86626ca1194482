using GoQueue.Core;
using GoQueue.Metadata;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Policy;

namespace GoQueue.Broker.Controller;

/// <summary>Proposes partition changes for admin requests.</summary>
internal static class PartitionProposals
{
    /// <summary>Maximum attempts for a change that conflicts with concurrent partition changes.</summary>
    private const int MaxAttempts = 5;

    /// <summary>Computes changes from the latest image and proposes them. Retries on a version conflict.</summary>
    public static async ValueTask<Error?> ChangePartitionsAsync(
        this IMetadataLog metadata,
        Func<ClusterView, Result<List<PartitionChange>>> decide,
        CancellationToken cancellationToken
    )
    {
        Error? last = null;
        for (int attempt = 0; attempt < MaxAttempts; attempt++)
        {
            if (!decide(new ClusterView(metadata.Image)).TryGet(out List<PartitionChange>? changes, out Error error))
            {
                return error;
            }

            changes.Sort(static (left, right) => left.Partition.CompareTo(right.Partition));
            last = await ProposeAsync(metadata, changes, cancellationToken);
            if (last is null || last.Value.Code != ErrorCode.PreconditionFailed)
            {
                return last;
            }
        }

        return last;
    }

    private static async ValueTask<Error?> ProposeAsync(
        IMetadataLog metadata,
        List<PartitionChange> changes,
        CancellationToken cancellationToken
    )
    {
        Error? first = null;
        foreach (AlterPartitionsCommand command in ControllerPolicy.Batches(changes))
        {
            if (!(await metadata.DecideAsync(command, cancellationToken)).TryGet(out MetadataOutcome? outcome, out Error error))
            {
                return error;
            }

            if (outcome is MetadataOutcome.PartitionsAltered { Rejections: [PartitionRejection rejection, ..] })
            {
                first ??= rejection.Reason;
            }
        }

        return first;
    }
}
