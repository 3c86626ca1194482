using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Core.Scheduling;
using GoQueue.Metadata;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Events;

namespace GoQueue.Broker.Replication;

/// <summary>
/// Reports lost and truncated records, so that a cluster event lists the offsets at risk (L5, L8). Reports are sent one at a time and
/// retried until committed. A crash loses unsent reports, but the log line and the copy of the truncated records remain.
/// </summary>
internal sealed class LossReports(NodeId self, ReplicationOptions options, BrokerEnvironment environment, IMetadataLog metadata)
{
    /// <summary>Exceeds the number of retained events. Further reports are only logged.</summary>
    private const int MaxWaiting = 10_000;

    private readonly Lock gate = new();
    private readonly Queue<MetadataCommand> waiting = new();
    private readonly CancellationTokenSource stopping = new();
    private Task working = Task.CompletedTask;

    /// <summary>Returns whether records that a follower must truncate may have been committed under an earlier leader. Thread-safe.</summary>
    /// <param name="lastEpoch">The epoch of the newest record.</param>
    /// <param name="predateProcess">Whether the records were on disk when this process started.</param>
    public bool MayBeCommitted(TopicPartition partition, LeaderEpoch lastEpoch, bool predateProcess)
    {
        MetadataImage image = metadata.Image;
        bool mayLackEvent = image.EventCount > image.Events.Count && image.Events[0].Version > image.LossClearedThrough;
        return CauseOf(image, partition, lastEpoch) is not null
            || (predateProcess && (mayLackEvent || environment.Quorum?.Status.MissedUnconfirmedStart == true));
    }

    /// <summary>Adds truncated records to the event of the election that caused it, or else records a new event. Thread-safe.</summary>
    /// <param name="lastEpoch">The epoch of the newest truncated record.</param>
    public void ReportTruncation(TopicPartition partition, OffsetRange range, LeaderEpoch lastEpoch)
    {
        MetadataImage image = metadata.Image;
        if (CauseOf(image, partition, lastEpoch) is { } cause && cause.Version > image.LossClearedThrough)
        {
            Log.LossFound(environment.Logger, partition, range.First, range.End, cause.LeaderEpoch);
            Enqueue(new ReportLossCommand(partition, cause.LeaderEpoch, range));
        }
        else
        {
            Report(partition, range);
        }
    }

    /// <summary>Records an event for records that the partition has lost. Below format level 3, only logs them. Thread-safe.</summary>
    public void Report(TopicPartition partition, OffsetRange range)
    {
        DiskLog.RecordsLost(environment.Logger, partition, range.First, range.End);
        if (metadata.Image.Level >= FeatureLevel.LossEvents && range.End > range.First)
        {
            Enqueue(new RecordLossCommand(partition, self, range));
        }
    }

    /// <summary>Reports a corrupt range. Recovery finds that range at every start, so a known range is only logged. Thread-safe.</summary>
    public void ReportCorruption(TopicPartition partition, OffsetRange range)
    {
        bool isKnown = metadata.Image.Events.Any(known =>
            known.Kind == ClusterEventKind.RecordsLost && known.Partition == partition && known.Leader == self && known.AtRisk == range
        );
        if (isKnown)
        {
            DiskLog.RecordsLost(environment.Logger, partition, range.First, range.End);
        }
        else
        {
            Report(partition, range);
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

    /// <summary>Returns the first election after the epoch whose leader may have lacked committed records.</summary>
    private static ClusterEvent? CauseOf(MetadataImage image, TopicPartition partition, LeaderEpoch epoch) =>
        image.Events.FirstOrDefault(happened => happened.IsElection && happened.Partition == partition && happened.LeaderEpoch > epoch);

    private void Enqueue(MetadataCommand report)
    {
        lock (gate)
        {
            if (stopping.IsCancellationRequested || waiting.Count >= MaxWaiting)
            {
                return;
            }

            waiting.Enqueue(report);
            if (working.IsCompleted)
            {
                working = WorkAsync();
                environment.Tasks.Observe(working, "reporting lost records");
            }
        }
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

    private MetadataCommand? Next()
    {
        lock (gate)
        {
            if (waiting.TryDequeue(out MetadataCommand? report))
            {
                return report;
            }

            working = Task.CompletedTask; // set under the lock, so that the next report starts a new worker
            return null;
        }
    }

    private async Task<bool> IsDecidedAsync(MetadataCommand report)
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
