using System.Buffers;
using GoQueue.Core;
using GoQueue.Core.Fields;
using GoQueue.Core.Records;
using GoQueue.Core.Tiering;
using GoQueue.Partitions;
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

    /// <summary>If set, the log starts at this head, and the function writes the batches from an offset up to the copy's parts.</summary>
    public (ExportHead Head, Func<Offset, Func<ReadOnlyMemory<byte>, Task>, Task> CopyAsync)? Earlier { get; init; }

    /// <summary>The offsets to leave out because their objects are damaged; see <see cref="IntactCopy.Gaps"/>.</summary>
    public OffsetRange[] Gaps { get; init; } = [];

    /// <summary>Skips the bytes that the replicas have from an earlier attempt.</summary>
    public async Task RunAsync(ImportOptions options)
    {
        received = (await send(new StagingCall(StagingStep.Open, copy.Partition, Data: options.Encode()))).OrThrow();
        if (received == RestoreStaging.Complete)
        {
            return;
        }

        (TieredRange Range, byte[] Bytes)? oldest = await NextRangeAsync(copy.Head.LogStart);
        ExportHead head = oldest is { } first ? HeadFrom(first.Range, FooterOf(first)) : Earlier?.Head ?? copy.Head;
        if (Gaps is [var lost, ..] && lost.First < head.First)
        {
            head = head with { LogStart = head.First }; // the oldest ranges are damaged
        }

        // A log that starts after offset 0 needs a snapshot. An empty one replaces a damaged one.
        bool needsState = head.StateAt.IsNone && head.First > Offset.Zero;
        frames.WriteFrame(FrameType.Head, to => to.WriteHead(needsState ? head with { StateAt = head.First } : head));
        await (
            needsState
                ? AddAsync(FrameType.State, new PartitionState().Snapshot(head.First).Write())
                : AddAsync(FrameType.State, copy.State)
        );
        foreach ((PendingFileDescription file, BackupPart[] parts) in copy.Files)
        {
            frames.WriteFrame(FrameType.PendingFile, to => to.WriteFile(file));
            await AddAsync(FrameType.PendingData, parts);
        }

        GapMarkers markers = new(head, Gaps);
        while (oldest is { } next)
        {
            foreach (RangeChunk chunk in FooterOf(next).Chunks)
            {
                await AddBatchesAsync(Between(next.Bytes.AsMemory(chunk.Position, chunk.Length), head.First, copy.Head.First), markers);
            }

            oldest = await NextRangeAsync(next.Range.End);
        }

        if (Earlier is { } earlier)
        {
            await earlier.CopyAsync(head.First, batches => AddBatchesAsync(Between(batches, head.First, copy.Head.First), markers));
        }

        Offset from = options.Cut?.Staged?.Head.StateAt ?? copy.Head.First;
        foreach ((_, BackupPart part) in copy.Log.Where(one => one.Offsets.End > from && one.Offsets.First < copy.CutEnd))
        {
            await AddBatchesAsync(Between(await download(part), from, copy.CutEnd), markers);
        }

        await AddAsync(FrameType.Batches, markers.Below(copy.CutEnd));
        frames.WriteFrame(FrameType.End, to => to.WriteInt64(copy.CutEnd.Value));
        await FlushAsync();
    }

    private static RangeFooter FooterOf((TieredRange Range, byte[] Bytes) verified) =>
        RangeFooter.Read(verified.Bytes.AsSpan(verified.Range.DataBytes))!;

    public static ReadOnlyMemory<byte> Between(ReadOnlyMemory<byte> batches, Offset first, Offset last)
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

    /// <summary>Downloads the first intact range from an offset on. Returns null once the parts have the remaining batches.</summary>
    private async Task<(TieredRange Range, byte[] Bytes)?> NextRangeAsync(Offset from)
    {
        Offset next = Gaps.Where(gap => gap.First <= from && from < gap.End).Select(static gap => gap.End).FirstOrDefault(from);
        return DownloadRange is not null && next < copy.LastRange?.End && next < copy.Head.First ? await DownloadRange(next) : null;
    }

    private async Task AddBatchesAsync(ReadOnlyMemory<byte> batches, GapMarkers markers)
    {
        if (!batches.IsEmpty)
        {
            await AddAsync(FrameType.Batches, markers.Below(new RecordBatchHeader(batches.Span).BaseOffset));
            markers.Track(batches.Span);
            await AddAsync(FrameType.Batches, batches);
        }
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
            await AddAsync(type, bytes);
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
