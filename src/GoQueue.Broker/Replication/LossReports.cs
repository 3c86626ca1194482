using GoQueue.Core;
using GoQueue.Core.Scheduling;
using GoQueue.Metadata;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Events;

namespace GoQueue.Broker.Replication;

/// <summary>
/// Reports ranges truncated after an unclean election, so that the election's cluster event lists the offsets at risk (L5). Reports are
/// sent one at a time and retried until committed. A crash loses unsent reports, but the log line and the copy of any truncated committed
/// records remain.
/// </summary>
internal sealed class LossReports(ReplicationOptions options, BrokerEnvironment environment, IMetadataLog metadata)
{
    /// <summary>Exceeds the number of retained events. Further reports are only logged.</summary>
    private const int MaxWaiting = 10_000;

    private readonly Lock gate = new();
    private readonly Queue<ReportLossCommand> waiting = new();
    private readonly CancellationTokenSource stopping = new();
    private Task working = Task.CompletedTask;

    /// <summary>
    /// Attributes truncated records to the first unclean election after their epoch, if any. Whether they were committed cannot be known.
    /// Thread-safe.
    /// </summary>
    /// <param name="lastEpoch">The epoch of the newest truncated record.</param>
    public void ReportTruncation(TopicPartition partition, OffsetRange range, LeaderEpoch lastEpoch)
    {
        ClusterEvent? cause = null;
        foreach (ClusterEvent happened in metadata.Image.Events)
        {
            bool isAfter = happened.IsElection && happened.Partition == partition && happened.LeaderEpoch > lastEpoch;
            cause = isAfter && (cause is null || happened.LeaderEpoch < cause.LeaderEpoch) ? happened : cause;
        }

        if (cause is null)
        {
            return;
        }

        Log.LossFound(environment.Logger, partition, range.First, range.End, cause.LeaderEpoch);
        lock (gate)
        {
            if (stopping.IsCancellationRequested || waiting.Count >= MaxWaiting)
            {
                return;
            }

            waiting.Enqueue(new ReportLossCommand(partition, cause.LeaderEpoch, range));
            if (working.IsCompleted)
            {
                working = WorkAsync();
            }
        }
    }

    public async Task StopAsync()
    {
        Task last;
        lock (gate)
        {
            stopping.Cancel();
            waiting.Clear();
            last = working;
        }

        await last;
        stopping.Dispose();
    }

    private async Task WorkAsync()
    {
        await Task.Yield(); // do not run inline on the partition loop
        try
        {
            while (Next() is { } report)
            {
                while (!await IsDecidedAsync(report))
                {
                    await Task.Delay(options.TickInterval, environment.Time, stopping.Token);
                }
            }
        }
        catch (Exception end) when (end is OperationCanceledException or ObjectDisposedException)
        {
            // Shutting down.
        }
    }

    private ReportLossCommand? Next()
    {
        lock (gate)
        {
            if (waiting.TryDequeue(out ReportLossCommand? report))
            {
                return report;
            }

            working = Task.CompletedTask; // set under the lock, so that the next report starts a new worker
            return null;
        }
    }

    private async Task<bool> IsDecidedAsync(ReportLossCommand report)
    {
        try
        {
            Task<Result<MetadataOutcome>> proposed = metadata.ProposeAsync(report, stopping.Token).AsTask();
            return (await proposed.WithinAsync(options.ProposalTimeout, environment.Time, stopping.Token)).IsOk;
        }
        catch (TimeoutException)
        {
            return false;
        }
    }
}
