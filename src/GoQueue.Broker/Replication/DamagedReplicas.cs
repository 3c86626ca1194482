using GoQueue.Broker.PartitionLoops;
using GoQueue.Core;
using GoQueue.Core.Scheduling;
using GoQueue.Metadata;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Policy;
using GoQueue.Metadata.Topics;

namespace GoQueue.Broker.Replication;

/// <summary>
/// Rebuilds corrupt local replicas (docs/internals/rules.md, storage rule 4). A replica loses leadership and leaves the ISR as a failed one
/// does, quarantines its files and copies the log from the leader. If no other replica has every committed record, it stays in place and
/// rejects reads of the corrupt range.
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

    /// <summary>Reports corrupt replicas, and rebuilds all that are ready together. Called on every tick.</summary>
    public void Tick(PartitionTable table, IReadOnlyList<PartitionLoop> watched)
    {
        MetadataImage image = metadata.Image;
        bool isIdle = working.IsCompleted && !stopping.IsCancellationRequested;
        List<PartitionChange> changes = [];
        foreach (PartitionLoop loop in watched)
        {
            if (loop.MustReportDamage)
            {
                positioned(loop);
            }
            else if (
                isIdle
                && loop is { IsDamaged: true, Synchronized.HasReportedDamage: true }
                && CanRebuild(image, loop.Partition, self, out PartitionImage? partition)
            )
            {
                changes.Add(
                    new PartitionChange
                    {
                        Partition = loop.Partition,
                        Expected = partition.PartitionEpoch,
                        Leader = partition.Leader,
                        InSync = partition.InSync,
                        Distrusted = NodeList.Of(self),
                    }
                );
            }
        }

        if (changes.Count > 0)
        {
            working = RebuildAsync(table, changes);
            environment.Tasks.Observe(working, "rebuilding corrupt replicas");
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

    private async Task RebuildAsync(PartitionTable table, List<PartitionChange> changes)
    {
        try
        {
            foreach (AlterPartitionsCommand command in ControllerPolicy.Batches(changes))
            {
                Task<Result<MetadataOutcome>> proposed = metadata.ProposeAsync(command, stopping.Token).AsTask();
                Result<MetadataOutcome> decided = await proposed.WithinAsync(options.ProposalTimeout, environment.Time, stopping.Token);
                if (decided is { IsOk: true, Value: MetadataOutcome.PartitionsAltered altered })
                {
                    IEnumerable<TopicPartition> rejected = altered.Rejections.Select(static rejection => rejection.Partition);
                    TopicPartition[] ready = [.. command.Changes.Select(static change => change.Partition).Except(rejected)];
                    await table.RebuildAsync(ready).UnlessCancelledAsync(stopping.Token);
                }
            }
        }
        catch (Exception end) when (end is OperationCanceledException or ObjectDisposedException or TimeoutException)
        {
            // The node is shutting down, or a later tick retries.
        }
    }
}
