using GoQueue.Broker.Operations;
using GoQueue.Broker.Replication;
using GoQueue.Core;
using GoQueue.Core.Scheduling;
using GoQueue.Storage.Directories;

namespace GoQueue.Broker.PartitionLoops;

/// <summary>Explicit message deletion, which advances the log start offset as retention does (ADR 0017).</summary>
internal sealed partial class PartitionLoop
{
    /// <summary>
    /// Handles a <see cref="MessageDeletion"/> request. Responds once every in-sync replica has promised the new start, so that no future
    /// leader reports an earlier one.
    /// </summary>
    public async ValueTask<OperationReply> DeleteMessagesAsync(
        ReadOnlyMemory<byte> body,
        TimeSpan atMost,
        CancellationToken cancellationToken
    )
    {
        if (MessageDeletion.ReadOffset(body.Span) is not { } before)
        {
            return OperationReply.Refused(
                ErrorCode.MalformedRequest,
                $"a deletion request of {body.Length} bytes is not supported by this node"
            );
        }

        LeaderEpoch epoch = Status.LeadingEpoch;
        if (epoch != LeaderEpoch.None && !await ProveLeadershipAsync(epoch))
        {
            return OperationReply.Refused(LeadershipProofs.NotProved(Partition, epoch));
        }

        using StartWatch watch = new(Listeners);
        Result<Offset> promised = new Error(ErrorCode.StorageFailure, $"partition {Partition} has stopped");
        await inbox.PostAsync(() => promised = PromiseBefore(before, epoch));
        if (!promised.TryGet(out Offset start, out Error error))
        {
            return OperationReply.Refused(error);
        }

        long began = time.GetTimestamp();
        while (true)
        {
            TaskCompletionSource moved = watch.Next;
            if (Status.LeadingEpoch != epoch)
            {
                return OperationReply.Refused(
                    ErrorCode.NotLeader,
                    $"the leader of partition {Partition} changed before the log start offset was advanced"
                );
            }

            if (Status.LogStart >= start)
            {
                await MaintainAsync(); // free local disk space now; followers do so in their next maintenance pass
                return MessageDeletion.Reply(Status.LogStart);
            }

            TimeSpan left = atMost - time.GetElapsedTime(began);
            if (left <= TimeSpan.Zero || cancellationToken.IsCancellationRequested)
            {
                return OperationReply.Refused(
                    ErrorCode.Timeout,
                    $"partition {Partition.Partition} will start at offset {start}, but not all in-sync replicas have confirmed this "
                        + "yet; retry"
                );
            }

            await moved.CompletedAsync(left, time, cancellationToken);
        }
    }

    /// <summary>Validates and promises the new log start. Runs on the partition loop.</summary>
    private Result<Offset> PromiseBefore(Offset before, LeaderEpoch epoch)
    {
        if (HasEnded)
        {
            return CloseError;
        }

        if (Status.LeadingEpoch != epoch || Status.NotLeaderError.Code != ErrorCode.None)
        {
            return Status.NotLeaderError.Code != ErrorCode.None
                ? Status.NotLeaderError
                : new Error(ErrorCode.NotLeader, $"the leader epoch of partition {Partition} has changed");
        }

        if (!Status.KnowsStart || !Status.KnowsEnd)
        {
            return new Error(
                ErrorCode.OffsetNotAvailable,
                $"the new leader of partition {Partition} does not know its start and end offsets yet"
            );
        }

        Offset end = Status.HighWatermark;
        if (MessageDeletion.Check(Topic.CleanupPolicy, Partition.Partition, before, end) is { } wrong)
        {
            return wrong;
        }

        Offset start = before.IsNone ? end : before;
        try
        {
            Promise(start);
            return start;
        }
        catch (DiskFullException full)
        {
            return new Error(full.Code, full.Message);
        }
    }
}
