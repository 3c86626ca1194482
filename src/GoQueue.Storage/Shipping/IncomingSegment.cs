using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Storage.Directories;
using GoQueue.Storage.Files;
using GoQueue.Storage.Segments;

namespace GoQueue.Storage.Shipping;

/// <summary>
/// Receives a sealed segment from another replica. The bytes are written in order to a temporary file, which is then flushed, verified,
/// indexed and adopted by the log. Not thread-safe. Disposal deletes the file unless it was adopted.
/// </summary>
public sealed class IncomingSegment : IDisposable
{
    /// <summary>The bytes written between flushes. Limits the disk queue ahead of other logs' flushes.</summary>
    private const int FlushEveryBytes = 8 * 1024 * 1024;

    private readonly LogFolder directory;
    private readonly int intervalBytes;
    private readonly string temporaryName;
    private readonly List<EpochStart> epochs = [];
    private readonly Segment segment;
    private long unflushed;
    private bool isHandedOver;
    private bool isDisposed;

    internal IncomingSegment(LogFolder directory, in SealedSegment described, int intervalBytes)
    {
        this.directory = directory;
        this.intervalBytes = intervalBytes;
        Described = described;
        temporaryName = SegmentName.Of(described.BaseOffset, SegmentName.Log) + FramedFile.TemporarySuffix;
        directory.Delete(temporaryName);
        SegmentFile file = SegmentFile.Create(directory, temporaryName, described.BaseOffset);
        try
        {
            file.Reserve(described.SizeBytes);
        }
        catch (IOException)
        {
            file.Dispose();
            directory.Delete(temporaryName);
            throw;
        }

        segment = new Segment(
            directory,
            described.BaseOffset,
            0,
            file,
            Segment.NewIndex(directory, described.BaseOffset, isTime: false),
            Segment.NewIndex(directory, described.BaseOffset, isTime: true)
        );
    }

    /// <summary>The sender's description of the segment.</summary>
    public SealedSegment Described { get; }

    /// <summary>Bytes written so far; the next part begins there.</summary>
    public long Position { get; private set; }

    /// <summary>True once the segment is fully received, flushed and verified.</summary>
    public bool IsComplete { get; private set; }

    /// <summary>True if compaction left offset gaps between the batches.</summary>
    internal bool HasGaps { get; private set; }

    /// <summary>The leader epochs in the segment, each with its first offset. A complete segment has at least one.</summary>
    internal IReadOnlyList<EpochStart> Epochs => epochs;

    /// <summary>Writes the next part. Blocks on the disk.</summary>
    /// <exception cref="DiskFullException">The disk is full. Abandon the transfer.</exception>
    public void Write(ReadOnlySpan<byte> part)
    {
        Invariant.Check(
            Position + part.Length <= Described.SizeBytes,
            "a segment is no larger than announced",
            Described.SizeBytes,
            Position + part.Length
        );
        segment.File.Write(Position, part);
        Position += part.Length;
        unflushed += part.Length;
        if (unflushed >= FlushEveryBytes)
        {
            segment.File.Flush();
            unflushed = 0;
        }
    }

    /// <summary>
    /// Flushes and verifies the segment: the overall checksum, and each batch's structure, checksum, offset order and epoch order. Blocks
    /// on disk I/O. Returns null on success. On <c>CorruptBatch</c>, abandon the transfer.
    /// </summary>
    /// <param name="newest">The sender's leader epoch. No batch may have a later one.</param>
    public Error? Complete(LeaderEpoch newest)
    {
        Invariant.Check(Position == Described.SizeBytes, "a segment is complete when all of it is there", Described.SizeBytes, Position);
        segment.File.Flush();
        uint checksum = Crc32C.Compute([]);
        Offset next = Described.BaseOffset;
        long sinceEntry = 0;
        using BatchScanner scanner = new(segment.File, 0, Position, isVerifying: true);
        while (scanner.Peek(out ReadOnlySpan<byte> batch) == ScanStatus.Batch)
        {
            RecordBatchHeader header = new(batch);
            LeaderEpoch epoch = epochs is [.., EpochStart last] ? last.Epoch : LeaderEpoch.Zero;
            if (
                header.BaseOffset < next
                || header.NextOffset > Described.EndOffset
                || header.LeaderEpoch < epoch
                || header.LeaderEpoch > newest
            )
            {
                return Corrupt(
                    $"batch {header.BaseOffset} of epoch {header.LeaderEpoch} follows {next} of epoch {epoch} in leader epoch {newest}"
                );
            }

            if (epochs.Count == 0 || header.LeaderEpoch > epoch)
            {
                epochs.Add(new EpochStart(header.LeaderEpoch, header.BaseOffset));
            }

            HasGaps |= header.BaseOffset > next;
            segment.Index(header, scanner.Position, ref sinceEntry, intervalBytes);
            checksum = Crc32C.Append(checksum, batch);
            next = header.NextOffset;
            scanner.Advance(batch.Length);
        }

        if (scanner.Position != Position || checksum != Described.Checksum)
        {
            return Corrupt(
                $"its batches end at {scanner.Position} of {Position} bytes with the checksum {checksum:x8}, not {Described.Checksum:x8}"
            );
        }

        HasGaps |= next < Described.EndOffset;
        segment.Size = Position;
        segment.Verified.Add(0, Position);
        IsComplete = true;
        return null;
    }

    /// <summary>Durably renames the file to its final name, replacing any empty segment of that name at the log end.</summary>
    internal Segment TakeName(UnixMillis now)
    {
        directory.Delete(SegmentName.Of(Described.BaseOffset, SegmentName.OffsetIndex)); // leftovers of a segment that was truncated away
        directory.Delete(SegmentName.Of(Described.BaseOffset, SegmentName.TimeIndex));
        directory.Rename(temporaryName, SegmentName.Of(Described.BaseOffset, SegmentName.Log));
        isHandedOver = true;
        directory.Sync();
        segment.ReservedSize = segment.Size;
        segment.CreatedAt = now;
        segment.Offsets.Arrival = now;
        segment.LastArrival = now;
        return segment;
    }

    public void Dispose()
    {
        if (isHandedOver || isDisposed)
        {
            return;
        }

        isDisposed = true;
        segment.Release();
        try
        {
            directory.Delete(temporaryName);
        }
        catch (IOException)
        {
            // The file has the temporary suffix, so the next startup removes it.
        }
    }

    private Error Corrupt(string what) => new(ErrorCode.CorruptBatch, $"the segment at {Described.BaseOffset} was rejected: {what}");
}
