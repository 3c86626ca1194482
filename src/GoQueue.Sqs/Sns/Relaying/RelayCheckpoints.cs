using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Core.Scheduling;
using GoQueue.Metadata;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Offsets;

namespace GoQueue.Sqs.Sns.Relaying;

/// <summary>Commits the progress of a relay, and deletes the entries that no subscription needs.</summary>
internal sealed class RelayCheckpoints(RelayedLog log, RelayPositions positions)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    /// <summary>The age of the commit that permits a deletion. The logs of a backup are cut shortly after its metadata is read.</summary>
    private static readonly TimeSpan DeletionDelay = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan IdleWait = TimeSpan.FromMinutes(10);

    public async Task RunAsync(SnsProgress restored, CancellationToken ending)
    {
        TimeProvider time = log.Host.Time;
        StoredOffset committed = restored.ToStored(log.Partition);
        Offset deletable = committed.Offset;
        Offset deleted = Offset.Zero;
        long since = time.GetTimestamp();
        await RelayedLog.PauseAsync(Interval, time, ending);
        while (log.IsCurrent && !ending.IsCancellationRequested)
        {
            (SnsProgress progress, TaskCompletionSource changed) = positions.Observe();
            StoredOffset current = progress.ToStored(log.Partition);
            if (current != committed && await TryCommitAsync(current, ending))
            {
                committed = current;
            }

            if (time.GetElapsedTime(since) >= DeletionDelay)
            {
                if (deletable > deleted && (await log.Broker.Partitions.DeleteMessagesAsync(log.Partition, deletable, ending)).IsOk)
                {
                    deleted = deletable;
                }

                deletable = committed.Offset;
                since = time.GetTimestamp();
            }

            await changed.CompletedAsync(current == committed && deleted >= committed.Offset ? IdleWait : TimeSpan.Zero, time, ending);
            await RelayedLog.PauseAsync(Interval, time, ending);
        }
    }

    /// <summary>A late commit of an earlier relay needs no fencing, because all progress stays true.</summary>
    private async Task<bool> TryCommitAsync(StoredOffset offset, CancellationToken ending)
    {
        AlterOffsetsCommand commit = new([new OffsetChange(OffsetChangeKind.Commit, log.Group, [offset])]);
        return await log.Broker.Metadata.ProposeAsync(commit, ending)
            is { IsOk: true, Value: MetadataOutcome.OffsetsAltered { Errors: [{ Code: ErrorCode.None }] } };
    }
}
