using GoQueue.Broker.PartitionLoops;
using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Replication.Wire;
using GoQueue.Storage;

namespace GoQueue.Broker.Replication.Serving;

/// <summary>Serves sealed segments to followers that lag far: first the manifest, then the data in chunks. Stateless.</summary>
internal sealed class SegmentServer(PartitionTable table, ReassignmentThrottle throttle)
{
    private const int MaxPartBytes = 4 << 20;

    public async ValueTask<Result<PeerReply>> HandleManifestAsync(PeerMessage message)
    {
        if (
            !SegmentFetchCodec
                .DecodeManifestRequest(message.Payload.Span)
                .TryGet(out (SegmentRequester Asker, Offset BaseOffset) request, out Error error)
            || !Find(request.Asker).TryGet(out PartitionLoop? loop, out error)
        )
        {
            return error;
        }

        Result<SealedSegment> described = await loop.Reader.DescribeSealedAsync(request.BaseOffset);
        return described.TryGet(out SealedSegment segment, out error)
            ? new PeerReply(
                SegmentFetchCodec.EncodeManifest(
                    new SegmentManifest(segment.BaseOffset, segment.EndOffset, segment.SizeBytes, segment.Checksum)
                )
            )
            : error;
    }

    public async ValueTask<Result<PeerReply>> HandlePartAsync(PeerMessage message, CancellationToken cancellationToken)
    {
        if (
            !SegmentFetchCodec
                .DecodePartRequest(message.Payload.Span)
                .TryGet(out (SegmentRequester Asker, SegmentManifest Segment, long Position, int MaxBytes) request, out Error error)
            || !Find(request.Asker).TryGet(out PartitionLoop? loop, out error)
        )
        {
            return error;
        }

        int length = (int)Math.Min(Math.Min(request.MaxBytes, MaxPartBytes), request.Segment.SizeBytes - request.Position);
        if (loop.Status.View.IsBeingAdded(message.From))
        {
            await throttle.AdmitOutAsync(length, cancellationToken);
        }

        SealedSegment segment = new(
            request.Segment.BaseOffset,
            request.Segment.EndOffset,
            request.Segment.SizeBytes,
            request.Segment.Checksum
        );
        Result<SharedBuffer> read = await loop.Reader.ReadSealedAsync(segment, request.Position, length);
        if (!read.TryGet(out SharedBuffer? bytes, out error))
        {
            return error;
        }

        return new PeerReply(SegmentFetchCodec.EncodePartHead(bytes.Span), [new BufferSlice(bytes, 0, bytes.Length)]);
    }

    /// <summary>Requires the leader epoch in which the segment was offered, because within an epoch the log is never truncated.</summary>
    private Result<PartitionLoop> Find(in SegmentRequester requester)
    {
        if (!table.TryGet(requester.Partition, out PartitionLoop? loop, out Error error))
        {
            return error;
        }

        return loop.Status.LeadingEpoch == requester.LeaderEpoch
            ? loop
            : new Error(
                ErrorCode.NotLeader,
                $"this node is not the leader of partition {requester.Partition} in epoch {requester.LeaderEpoch}"
            );
    }
}
