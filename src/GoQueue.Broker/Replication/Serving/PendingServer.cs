using GoQueue.Broker.PartitionLoops;
using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Core.Scheduling;
using GoQueue.Replication.Wire;
using GoQueue.Storage.Pending;

namespace GoQueue.Broker.Replication.Serving;

/// <summary>Serves the pending files that a state snapshot needs: first their list, then their data in chunks. Stateless.</summary>
internal sealed class PendingServer(PartitionTable table, ReassignmentThrottle throttle, ITurnScheduler readers)
{
    private const int MaxPartBytes = 4 << 20;

    public ValueTask<Result<PeerReply>> HandleAsync(PeerMessage message, CancellationToken cancellationToken) =>
        SegmentFetchCodec.KindOf(message.Payload.Span) == PendingFetchCodec.ListKind
            ? new(HandleList(message))
            : HandlePartAsync(message, cancellationToken);

    private Result<PeerReply> HandleList(PeerMessage message)
    {
        if (
            !PendingFetchCodec
                .DecodeListRequest(message.Payload.Span)
                .TryGet(out (SegmentRequester Asker, short Part, long Seals) request, out Error error)
            || !FindAsync(request.Asker, request.Part).TryGet(out (PartitionLoop Loop, PendingFiles Files) found, out error)
        )
        {
            return error;
        }

        return found.Files.Describe(request.Seals) is { } files
            ? new PeerReply(
                PendingFetchCodec.EncodeList([
                    .. files.Select(static file => new PendingManifest(file.Part, file.First, file.Last, file.SizeBytes, file.Checksum)),
                ])
            )
            : new Error(
                ErrorCode.OffsetNotAvailable,
                $"files of {request.Asker.Partition} were merged with newer files; restart from a newer snapshot"
            );
    }

    private async ValueTask<Result<PeerReply>> HandlePartAsync(PeerMessage message, CancellationToken cancellationToken)
    {
        if (
            !PendingFetchCodec
                .DecodePartRequest(message.Payload.Span)
                .TryGet(out (SegmentRequester Asker, PendingManifest File, long Position, int Length) request, out Error error)
            || !FindAsync(request.Asker, request.File.Part).TryGet(out (PartitionLoop Loop, PendingFiles Files) found, out error)
        )
        {
            return error;
        }

        if (request.Length > MaxPartBytes)
        {
            return new Error(ErrorCode.MalformedRequest, $"a part has at most {MaxPartBytes} bytes");
        }

        if (found.Loop.Status.View.IsBeingAdded(message.From))
        {
            await throttle.AdmitOutAsync(request.Length, cancellationToken);
        }

        SharedBuffer bytes = SharedBuffer.Rent(request.Length);
        PendingFileDescription file = new(
            request.File.Part,
            request.File.First,
            request.File.Last,
            request.File.SizeBytes,
            request.File.Checksum
        );
        if (await readers.RunAsync(() => found.Files.TryReadBytes(file, request.Position, bytes.Span)))
        {
            return new PeerReply(SegmentFetchCodec.EncodePartHead(bytes.Span), [new BufferSlice(bytes, 0, bytes.Length)]);
        }

        bytes.Release();
        return new Error(
            ErrorCode.OffsetNotAvailable,
            $"a file of {request.Asker.Partition} was merged with other files; request the list again"
        );
    }

    private Result<(PartitionLoop Loop, PendingFiles Files)> FindAsync(in SegmentRequester requester, short part)
    {
        if (!table.TryGet(requester.Partition, out PartitionLoop? loop, out Error error))
        {
            return error;
        }

        return loop.Status.LeadingEpoch != requester.LeaderEpoch
                ? new Error(
                    ErrorCode.NotLeader,
                    $"this node is not the leader of partition {requester.Partition} in epoch {requester.LeaderEpoch}"
                )
            : loop.PendingFilesOf(part) is { } files ? (loop, files)
            : new Error(ErrorCode.MalformedRequest, $"part {part} of the partition state has no files");
    }
}
