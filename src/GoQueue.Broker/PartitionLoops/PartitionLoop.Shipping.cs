using GoQueue.Core;
using GoQueue.Core.Scheduling;
using GoQueue.Replication;
using GoQueue.Replication.Wire;
using GoQueue.Storage;
using GoQueue.Storage.Directories;
using GoQueue.Storage.Shipping;

namespace GoQueue.Broker.PartitionLoops;

/// <summary>Transfer of whole sealed segments from leader to follower (ADR 0014).</summary>
internal sealed partial class PartitionLoop
{
    /// <summary>Whether a reassignment is adding this replica and it is not yet in sync. Its fetches are then throttled.</summary>
    public bool IsBeingAdded => IsAdding(Synchronized.Self);

    /// <summary>Like <see cref="IsBeingAdded"/>, for any replica.</summary>
    public bool IsAdding(NodeId node) => Status.View.Find(node) is { IsAdding: true, IsInSync: false };

    /// <summary>
    /// Returns the remaining bytes and transfer rate of a replica being added, or null if this node is not its leader. Thread-safe.
    /// </summary>
    public CatchUpReport? CatchUpOf(NodeId node)
    {
        if (Synchronized.CatchUpOf(node, Now) is not { } position)
        {
            return null;
        }

        Offset start = partitionLog.StartOffset;
        bool hasAsked = !position.End.IsNone;
        long left = partitionLog.EstimateBytes(hasAsked ? Offset.Max(position.End, start) : start, partitionLog.EndOffset);
        long taken = hasAsked ? partitionLog.EstimateBytes(Offset.Max(position.FirstEnd, start), position.End) : 0;
        return new CatchUpReport(Partition, node, left, (long)(taken / Math.Max(1, position.Since.TotalSeconds)));
    }

    /// <summary>Returns whether a follower at <paramref name="end"/> should copy a whole segment. Thread-safe.</summary>
    public bool OffersSegmentAt(Offset end) => partitionLog.CountSealedFrom(end) is > 0 and int ahead && Synchronized.OffersSegments(ahead);

    /// <summary>Allocates the file for an incoming segment. Performs blocking disk I/O.</summary>
    /// <exception cref="DiskFullException">The disk is full.</exception>
    public IncomingSegment BeginIncoming(SealedSegment segment)
    {
        disk.AdmitReplicated(segment.SizeBytes);
        return partitionLog.BeginIncoming(segment);
    }

    /// <summary>
    /// Installs a received and verified segment, if the log still ends at its base offset and the leader epoch is unchanged. The segment is
    /// then applied, counted as durable and reported to the leader. Errors: PreconditionFailed, DiskFull, StorageFailure.
    /// </summary>
    public async Task<Error?> AdoptAsync(IncomingSegment incoming, LeaderEpoch epoch)
    {
        Error? refused = new Error(ErrorCode.StorageFailure, $"partition {Partition} failed");
        await inbox.PostAsync(() => refused = Adopt(incoming, epoch));
        return refused;
    }

    private Error? Adopt(IncomingSegment incoming, LeaderEpoch epoch)
    {
        if (HasEnded || !Synchronized.MayAdopt(epoch, incoming.Described.BaseOffset))
        {
            return new Error(
                ErrorCode.PreconditionFailed,
                $"partition {Partition} no longer ends at offset {incoming.Described.BaseOffset} in epoch {epoch}"
            );
        }

        UnixMillis now = UnixMillis.From(time);
        Offset from = partitionLog.EndOffset;
        try
        {
            partitionLog.Adopt(incoming, now);
            disk.Written();
        }
        catch (DiskFullException full)
        {
            disk.WriteFailed(full);
            return new Error(full.Code, full.Message);
        }

        fold.Adopted(from);
        ApplyEffects(Synchronized.Appended(partitionLog.EndOffset, ordered, Now));
        hasFetched = true; // counted and reported to the leader after this turn's commands
        metrics.Replicated(incoming.Described.SizeBytes);
        Log.SegmentAdopted(log, Partition, from, partitionLog.EndOffset, incoming.Described.SizeBytes);
        return null;
    }
}
