using GoQueue.Broker.PartitionLoops;
using GoQueue.Core;
using GoQueue.Core.Scheduling;
using GoQueue.Metadata;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Topics;

namespace GoQueue.Broker.Replication;

/// <summary>
/// Rebuilds corrupt local replicas (docs/rules.md, storage rule 4). A replica loses leadership and leaves the ISR as a failed one does,
/// quarantines its files and copies the log from the leader. If no other replica has every committed record, it stays in place and rejects
/// reads of the corrupt range.
/// </summary>
/// <param name="positioned">Sends a replica's position to its leader again.</param>
/// <remarks>
/// Invariant: a log is discarded only when no leader can still rely on its contents.
/// 1. The leader has responded to a fetch that reported the corruption, so it no longer proposes this replica for the ISR.
/// 2. A partition change proposed by this node has since committed. Leader proposals from before step 1 have an older partition epoch and
///    are now rejected.
/// 3. The image with that change names another leader, and this replica is in neither the ISR nor the ELR.
/// </remarks>
internal sealed class DamagedReplicas(
    NodeId self,
    ReplicationOptions options,
    BrokerEnvironment environment,
    IMetadataLog metadata,
    Action<PartitionLoop> positioned
) : IDisposable
{
    private readonly CancellationTokenSource stopping = new();
    private Task working = Task.CompletedTask;

    /// <summary>Reports corrupt replicas and rebuilds them one at a time. Called on every tick.</summary>
    public void Tick(PartitionTable table, IReadOnlyList<PartitionLoop> watched)
    {
        MetadataImage image = metadata.Image;
        foreach (PartitionLoop loop in watched)
        {
            if (loop.MustReportDamage)
            {
                positioned(loop);
            }
            else if (
                working.IsCompleted
                && !stopping.IsCancellationRequested
                && loop is { IsDamaged: true, Synchronized.HasReportedDamage: true }
                && CanRebuild(image, loop.Partition, self, out _)
            )
            {
                working = RebuildAsync(table, loop);
            }
        }
    }

    /// <summary>Returns whether another node leads and this node's replica is in neither the ISR nor the ELR.</summary>
    public static bool CanRebuild(
        MetadataImage image,
        TopicPartition id,
        NodeId self,
        [System.Diagnostics.CodeAnalysis.NotNullWhen(true)] out PartitionImage? partition
    ) =>
        image.TryGetPartition(id, out partition)
        && partition.Replicas.Contains(self)
        && partition.Leader is { } leader
        && leader != self
        && !partition.InSync.Contains(self)
        && !partition.EligibleLeaders.Contains(self);

    public async Task StopAsync()
    {
        stopping.Cancel();
        await working;
    }

    public void Dispose() => stopping.Dispose();

    private async Task RebuildAsync(PartitionTable table, PartitionLoop loop)
    {
        try
        {
            if (
                CanRebuild(metadata.Image, loop.Partition, self, out PartitionImage? partition)
                && await IsDecidedAsync(loop.Partition, partition)
            )
            {
                table.RequestRebuild(loop.Partition);
            }

            await Task.Delay(options.ProposalTimeout, environment.Time, stopping.Token); // back off in case the rebuild did not start
        }
        catch (Exception end) when (end is OperationCanceledException or ObjectDisposedException)
        {
            // Shutting down.
        }
    }

    private async Task<bool> IsDecidedAsync(TopicPartition id, PartitionImage partition)
    {
        PartitionChange change = new()
        {
            Partition = id,
            Expected = partition.PartitionEpoch,
            Leader = partition.Leader,
            InSync = partition.InSync,
            Distrusted = NodeList.Of(self),
        };
        try
        {
            Task<Result<MetadataOutcome>> proposed = metadata.ProposeAsync(new AlterPartitionsCommand([change]), stopping.Token).AsTask();
            return (await proposed.WithinAsync(options.ProposalTimeout, environment.Time, stopping.Token)).TryGet(
                    out MetadataOutcome? outcome,
                    out _
                ) && outcome is MetadataOutcome.PartitionsAltered { Rejections.Count: 0 };
        }
        catch (TimeoutException)
        {
            return false;
        }
    }
}
