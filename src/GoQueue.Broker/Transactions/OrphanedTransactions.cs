using GoQueue.Broker.Controller;
using GoQueue.Broker.Operations;
using GoQueue.Broker.PartitionLoops;
using GoQueue.Broker.Transactions.Operations;
using GoQueue.Core;
using GoQueue.Metadata;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Recovery;

namespace GoQueue.Broker.Transactions;

/// <summary>
/// Aborts the transactions that are open in a locally led partition although the metadata has lost them (docs/adr/0070). No coordinator
/// would write their markers, so they would block consumers permanently.
/// </summary>
/// <remarks>
/// Each leader epoch is checked once, and only after ids and epochs were skipped. A check has three steps:
/// 1. List the open transactions. Each was registered before it wrote.
/// 2. Read the current metadata. A transaction leaves the metadata only after its markers are committed.
/// 3. Abort those that the metadata lacks. A marker has no effect on a transaction that has ended since step 1.
/// </remarks>
internal sealed class OrphanedTransactions(
    BrokerEnvironment environment,
    IMetadataLog metadata,
    PartitionTable partitions,
    TransactionTable transactions
)
{
    private readonly Dictionary<TopicPartition, LeaderEpoch> verified = [];
    private Task checking = Task.CompletedTask;

    /// <summary>Starts a check if one is due. The next call retries a failed check. Not thread-safe.</summary>
    public void Sweep(CancellationToken cancellationToken)
    {
        if (!checking.IsCompleted || !LostIds.MayHaveSkipped(metadata.Image))
        {
            return;
        }

        foreach (TopicPartition removed in verified.Keys.Where(partition => !partitions.TryGet(partition, out _, out _)))
        {
            verified.Remove(removed);
        }

        // sorted for deterministic simulation
        PartitionLoop[] due = [.. partitions.Loops.Where(IsDue).OrderBy(static loop => loop.Partition)];
        checking = CheckAllAsync(due, cancellationToken);
        environment.Tasks.Observe(checking, "checking for orphaned transactions");
    }

    private bool IsDue(PartitionLoop loop) =>
        loop.LeadingEpoch is { Value: >= PartitionChange.EpochGap } epoch
        && loop.State.Transactions.OpenCount > 0
        && verified.GetValueOrDefault(loop.Partition) != epoch;

    private async Task CheckAllAsync(PartitionLoop[] due, CancellationToken cancellationToken)
    {
        try
        {
            foreach (PartitionLoop loop in due)
            {
                LeaderEpoch epoch = loop.LeadingEpoch;
                if (epoch != LeaderEpoch.None && await CheckAsync(loop, epoch, cancellationToken))
                {
                    verified[loop.Partition] = epoch;
                }
            }
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            // Shutting down.
        }
    }

    private async Task<bool> CheckAsync(PartitionLoop loop, LeaderEpoch epoch, CancellationToken cancellationToken)
    {
        Result<ProducerIdentity[]> before = await ListOpenAsync(loop);
        if (!before.IsOk || await environment.CatchUpAsync(cancellationToken) is not null)
        {
            return false;
        }

        MetadataImage image = metadata.Image;
        Result<ProducerIdentity[]> after = await ListOpenAsync(loop);
        if (!after.IsOk || loop.LeadingEpoch != epoch || !image.TryGetPartition(loop.Partition, out _))
        {
            return false;
        }

        foreach (ProducerIdentity open in before.Value.Intersect(after.Value))
        {
            if (LostIds.IsOrphan(image, new(open.Id, open.Epoch), loop.Partition))
            {
                Log.TransactionOrphaned(environment.Logger, open.Id.Value, open.Epoch, loop.Partition);
                EndOperation abort = new(new ProducerIdentity(open.Id, (short)(open.Epoch + 1)), IsCommit: false);
                OperationReply aborted = await transactions.EndAllAsync(loop, [abort]);
                if (aborted.Error.Code != ErrorCode.None)
                {
                    return false;
                }
            }
        }

        return true;
    }

    private static Task<Result<ProducerIdentity[]>> ListOpenAsync(PartitionLoop loop) =>
        loop.InspectAsync(static state =>
            state.Transactions.Open.Select(static open => new ProducerIdentity(open.Producer, open.Epoch)).ToArray()
        );
}
