using System.Buffers;
using GoQueue.Core;
using GoQueue.Core.Fields;
using GoQueue.Core.Records;
using GoQueue.Core.Tiering;
using GoQueue.Storage;
using GoQueue.Storage.Pending;
using GoQueue.Storage.Tiering;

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

    /// <summary>If set, the tiered ranges become part of the local log. Downloads the range that contains an offset.</summary>
    public Func<Offset, Task<(TieredRange Range, byte[] Bytes)>>? DownloadRange { get; init; }

    /// <summary>Skips the bytes that the replicas have from an earlier attempt.</summary>
    public async Task RunAsync(ImportOptions options)
    {
        received = (await send(new StagingCall(StagingStep.Open, copy.Partition, Data: options.Encode()))).OrThrow();
        if (received == RestoreStaging.Complete)
        {
            return;
        }

        (TieredRange Range, byte[] Bytes)? oldest =
            DownloadRange is not null && copy.LastRange is not null ? await DownloadRange(copy.Head.LogStart) : null;
        ExportHead head = oldest is { } first ? HeadFrom(first.Range, FooterOf(first)) : copy.Head;
        frames.WriteFrame(FrameType.Head, to => to.WriteHead(head));
        await AddAsync(FrameType.State, copy.State);
        foreach ((PendingFileDescription file, BackupPart[] parts) in copy.Files)
        {
            frames.WriteFrame(FrameType.PendingFile, to => to.WriteFile(file));
            await AddAsync(FrameType.PendingData, parts);
        }

        while (oldest is { } next)
        {
            foreach (RangeChunk chunk in FooterOf(next).Chunks)
            {
                await AddAsync(FrameType.Batches, Between(next.Bytes.AsMemory(chunk.Position, chunk.Length), head.First, copy.Head.First));
            }

            oldest = next.Range.End < copy.LastRange!.End ? await DownloadRange!(next.Range.End) : null;
        }

        await AddAsync(FrameType.Batches, copy.Log.Where(one => one.Offsets.First < copy.CutEnd).Select(static one => one.Part));
        frames.WriteFrame(FrameType.End, to => to.WriteInt64(copy.CutEnd.Value));
        await FlushAsync();
    }

    private static RangeFooter FooterOf((TieredRange Range, byte[] Bytes) verified) =>
        RangeFooter.Read(verified.Bytes.AsSpan(verified.Range.DataBytes))!;

    private static ReadOnlyMemory<byte> Between(ReadOnlyMemory<byte> batches, Offset first, Offset last)
    {
        (int start, int end) = (0, 0);
        foreach (ReadOnlySpan<byte> batch in new RecordBatchSequence(batches.Span))
        {
            Offset offset = new RecordBatchHeader(batch).BaseOffset;
            start += offset < first ? batch.Length : 0;
            end += offset < last ? batch.Length : 0;
        }

        return batches.Slice(start, Math.Max(0, end - start));
    }

    private ExportHead HeadFrom(TieredRange range, RangeFooter footer) =>
        copy.Head with
        {
            First = range.First,
            Before = footer.Epochs.LastOrDefault(epoch => epoch.StartOffset < range.First, new EpochStart(LeaderEpoch.None, Offset.Zero)),
        };

    private async Task AddAsync(FrameType type, IEnumerable<BackupPart> parts)
    {
        foreach (BackupPart part in parts)
        {
            byte[] bytes = await download(part);
            await AddAsync(type, type == FrameType.Batches ? Between(bytes, copy.Head.First, copy.CutEnd) : bytes);
        }
    }

    private async Task AddAsync(FrameType type, ReadOnlyMemory<byte> payload)
    {
        if (!payload.IsEmpty)
        {
            frames.WriteFrame(type, payload.Span);
        }

        if (frames.WrittenCount >= ExportChunk.TargetBytes)
        {
            await FlushAsync();
        }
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
