using GoQueue.Core;
using GoQueue.Core.Peers;

namespace GoQueue.Broker.Backups.Cuts;

/// <summary>Checks in a dry run that the replicas of a restore fit on their nodes' disks. Throws <see cref="BackupException"/>.</summary>
internal static class RestoreSpace
{
    private const double Mebibyte = 1 << 20;

    /// <summary>Returns the size of a copy without its tiered ranges.</summary>
    public static long BytesOf(PartitionCopy copy) => copy.Parts.Sum(static part => (long)part.Size);

    /// <summary>Checks nothing below format level 3, where a node may not know the request.</summary>
    public static async Task CheckAsync(
        BackupServices services,
        IEnumerable<(NodeList Nodes, long Bytes)> partitions,
        CancellationToken cancellationToken
    )
    {
        if (services.Level < FeatureLevel.BackupStatus)
        {
            return;
        }

        List<string> shortages = [];
        foreach (IGrouping<NodeId, long> node in from one in partitions from replica in one.Nodes group one.Bytes by replica)
        {
            StagingCall call = new(StagingStep.Measure, default);
            long available = (await services.Restores.Nodes.CallAsync(NodeList.Of(node.Key), call, cancellationToken)).OrThrow();
            if (node.Sum() > available)
            {
                shortages.Add(
                    FormattableString.Invariant(
                        $"node {node.Key} needs {node.Sum() / Mebibyte:F1} MiB and has {available / Mebibyte:F1} MiB"
                    )
                );
            }
        }

        if (shortages.Count > 0)
        {
            throw new BackupException(
                ErrorCode.PreconditionFailed,
                $"the restore does not fit in the free disk space, not counting the reserve for publishes: {string.Join("; ", shortages)}"
            );
        }
    }
}
