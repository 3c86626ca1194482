using System.Buffers;
using GoQueue.Core;
using GoQueue.Core.Fields;
using GoQueue.Core.Records;
using GoQueue.Storage.Pending;

namespace GoQueue.Broker.Backups.Cuts;

/// <summary>Downloads the parts of one partition, and sends them to its new replicas as the frames of an export.</summary>
internal sealed class PartitionDownload(
    PartitionCopy copy,
    Func<BackupPart, Task<byte[]>> download,
    Func<StagingCall, Task<Result<long>>> send
)
{
    private readonly ArrayBufferWriter<byte> frames = new();
    private long position;
    private long received;

    /// <summary>Skips the bytes that the replicas have from an earlier attempt.</summary>
    public async Task RunAsync(ImportOptions options)
    {
        received = (await send(new StagingCall(StagingStep.Open, copy.Partition, Data: options.Encode()))).OrThrow();
        if (received == RestoreStaging.Complete)
        {
            return;
        }

        frames.WriteFrame(FrameType.Head, to => to.WriteHead(copy.Head));
        await AddAsync(FrameType.State, copy.State);
        foreach ((PendingFileDescription file, BackupPart[] parts) in copy.Files)
        {
            frames.WriteFrame(FrameType.PendingFile, to => to.WriteFile(file));
            await AddAsync(FrameType.PendingData, parts);
        }

        await AddAsync(FrameType.Batches, copy.Log.Where(one => one.Offsets.First < copy.CutEnd).Select(static one => one.Part));
        frames.WriteFrame(FrameType.End, to => to.WriteInt64(copy.CutEnd.Value));
        await FlushAsync();
    }

    private async Task AddAsync(FrameType type, IEnumerable<BackupPart> parts)
    {
        foreach (BackupPart part in parts)
        {
            byte[] bytes = await download(part);
            ReadOnlyMemory<byte> payload = type == FrameType.Batches ? WithinCut(bytes) : bytes;
            if (!payload.IsEmpty)
            {
                frames.WriteFrame(type, payload.Span);
            }

            if (frames.WrittenCount >= ExportChunk.TargetBytes)
            {
                await FlushAsync();
            }
        }
    }

    private ReadOnlyMemory<byte> WithinCut(byte[] batches)
    {
        (int start, int end) = (0, 0);
        foreach (ReadOnlySpan<byte> batch in new RecordBatchSequence(batches))
        {
            Offset offset = new RecordBatchHeader(batch).BaseOffset;
            start += offset < copy.Head.First ? batch.Length : 0;
            end += offset < copy.CutEnd ? batch.Length : 0;
        }

        return batches.AsMemory(start, Math.Max(0, end - start));
    }

    private async Task FlushAsync()
    {
        for (ReadOnlyMemory<byte> rest = frames.WrittenMemory; !rest.IsEmpty; )
        {
            int length = Math.Min(rest.Length, RestoreRequests.MaxWriteBytes);
            if (position + length > received)
            {
                // PreconditionFailed means that a replica has restarted. The caller's retry opens the upload again.
                Result<long> written = await send(new StagingCall(StagingStep.Write, copy.Partition, position, rest[..length]));
                received =
                    written.Error.Code == ErrorCode.PreconditionFailed
                        ? throw new BackupException(ErrorCode.OffsetNotAvailable, written.Error.Detail)
                        : written.OrThrow();
            }

            position += length;
            rest = rest[length..];
        }

        frames.ResetWrittenCount();
    }
}
