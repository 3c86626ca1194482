using GoQueue.Broker.PartitionLoops;
using GoQueue.Core;
using GoQueue.Core.Scheduling;
using GoQueue.Metadata;
using GoQueue.Metadata.Commands;
using GoQueue.Replication;

namespace GoQueue.Broker.Replication;

/// <summary>Submits local leaders' ISR changes to the metadata quorum with bounded concurrency, and reports every outcome.</summary>
internal sealed class InSyncProposals(NodeId self, ReplicationOptions options, BrokerEnvironment environment, IMetadataLog metadata)
{
    private const int MaxInFlight = 32;

    private readonly Lock gate = new();
    private readonly Queue<PartitionLoop> waiting = new();
    private readonly HashSet<TopicPartition> queued = [];
    private readonly QueueWorkers workers = new(MaxInFlight);
    private readonly CancellationTokenSource stopping = new();
    private bool isStopped;

    /// <summary>Queues a partition that has a pending proposal. Thread-safe.</summary>
    public void Add(PartitionLoop loop)
    {
        lock (gate)
        {
            if (isStopped || !queued.Add(loop.Partition))
            {
                return;
            }

            waiting.Enqueue(loop);
            workers.StartIfBelowLimit(WorkAsync);
        }
    }

    public async Task StopAsync()
    {
        Task[] all;
        lock (gate)
        {
            isStopped = true;
            waiting.Clear();
            all = workers.ListTasks();
        }

        stopping.Cancel();
        await TaskWaiting.AllAsync(all);
        stopping.Dispose();
    }

    private async Task WorkAsync(QueueWorkers.Worker worker)
    {
        await Task.Yield(); // do not run inline on the partition loop
        while (Next(worker) is { } loop)
        {
            if (loop.Synchronized.TakeProposal() is { } proposal)
            {
                loop.ProposalEnded(proposal, await ProposeAsync(loop.Partition, proposal));
            }
        }
    }

    private PartitionLoop? Next(QueueWorkers.Worker worker)
    {
        lock (gate)
        {
            if (!waiting.TryDequeue(out PartitionLoop? loop))
            {
                worker.IsExiting = true;
                return null;
            }

            queued.Remove(loop.Partition);
            return loop;
        }
    }

    private async Task<ProposalOutcome> ProposeAsync(TopicPartition partition, InSyncProposal proposal)
    {
        Metadata.Commands.InSyncMember[] members =
        [
            .. proposal.InSync.Select(member => new Metadata.Commands.InSyncMember(member.Node, member.BrokerEpoch)),
        ];
        AlterInSyncCommand command = new(partition, self, proposal.LeaderEpoch, proposal.PartitionEpoch, members);
        try
        {
            Task<Result<MetadataOutcome>> proposed = metadata.ProposeAsync(command, stopping.Token).AsTask();
            Result<MetadataOutcome> result = await proposed.WithinAsync(options.ProposalTimeout, environment.Time, stopping.Token);
            Error? refused = result.IsOk ? result.Value.Error : result.Error;
            Log.InSyncProposed(
                environment.Logger,
                partition,
                string.Join(',', proposal.InSync.Select(member => member.Node)),
                refused?.ToString() ?? "accepted"
            );
            environment.Metrics.InSyncProposed(proposal.IsExpansion, refused is null);
            return refused is null ? ProposalOutcome.Accepted
                : result.IsOk || !MayHaveEffect(result.Error.Code) ? ProposalOutcome.Refused
                : ProposalOutcome.Unknown;
        }
        catch (TimeoutException)
        {
            return ProposalOutcome.Unknown;
        }
        catch (OperationCanceledException)
        {
            return ProposalOutcome.Unknown;
        }
        catch (ObjectDisposedException)
        {
            return ProposalOutcome.Unknown; // shutting down
        }
    }

    /// <summary>
    /// Returns whether a failed proposal may still commit, as after a timeout or unknown outcome. The metadata log guarantees no effect for
    /// other errors.
    /// </summary>
    private static bool MayHaveEffect(ErrorCode code) => code is ErrorCode.OutcomeUnknown or ErrorCode.Timeout or ErrorCode.Internal;
}
