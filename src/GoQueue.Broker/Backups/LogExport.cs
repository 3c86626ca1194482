using System.Buffers;
using System.Collections.Immutable;
using GoQueue.Broker.Operations;
using GoQueue.Broker.PartitionLoops;
using GoQueue.Broker.Tiering;
using GoQueue.Core;
using GoQueue.Core.Fields;
using GoQueue.Core.Records;
using GoQueue.Core.Scheduling;
using GoQueue.Metadata.Topics;
using GoQueue.Partitions;
using GoQueue.Partitions.Pending;
using GoQueue.Partitions.Transactions;
using GoQueue.Storage;
using GoQueue.Storage.Pending;

namespace GoQueue.Broker.Backups;

/// <summary>
/// Builds one chunk of a partition's export on its leader. An export has what a new replica would copy: a committed state snapshot, its
/// pending files, and the log up to the high watermark. It blocks nothing; if its input disappears, it fails with PreconditionFailed.
/// </summary>
internal sealed class LogExport(PartitionLoop partition, BrokerEnvironment environment)
{
    /// <summary>Large, because each chunk loads the whole snapshot again.</summary>
    private const int StateChunkBytes = 16 << 20;

    private readonly ArrayBufferWriter<byte> data = new();

    /// <param name="token">An <see cref="ExportPosition"/>; empty for the first chunk.</param>
    public async ValueTask<Result<ExportChunk>> ReadAsync(ReadOnlyMemory<byte> token, CancellationToken cancellationToken)
    {
        if (token.IsEmpty)
        {
            return await BeginAsync(cancellationToken);
        }

        if (ExportPosition.Read(token.Span) is not { } position)
        {
            return new Error(ErrorCode.InvalidArgument, "the page token is malformed");
        }

        Result<ExportChunk> chunk =
            !position.StateAt.IsNone ? await ReadStateAsync(position)
            : position.Files.Length > 0 ? await environment.Readers.RunAsync(() => ReadFile(position))
            : await ReadLogAsync(position);
        return partition.LeadingEpoch == position.Epoch ? chunk : Outdated("its leader changed");
    }

    /// <summary>Returns the newest committed snapshot, or an empty one if the state can be replayed from offset 0.</summary>
    public static async Task<Result<LeaderSnapshot>> SnapshotAsync(PartitionLoop loop, LeaderEpoch epoch)
    {
        Result<LeaderSnapshot> snapshot = await loop.StateForFollowerAsync(epoch, Offset.None);
        return
            snapshot.Error.Code == ErrorCode.OffsetNotAvailable && Offset.Max(loop.FirstKept, loop.Maintenance.ReplayStart) == Offset.Zero
            ? new LeaderSnapshot(Offset.Zero, new EpochStart(LeaderEpoch.None, Offset.Zero), Offset.None, [])
            : snapshot;
    }

    private async ValueTask<Result<ExportChunk>> BeginAsync(CancellationToken cancellationToken)
    {
        LeaderEpoch epoch = partition.LeadingEpoch;
        if (
            !(await SnapshotAsync(partition, epoch)).TryGet(out LeaderSnapshot? snapshot, out Error error)
            || !ListFiles(snapshot).TryGet(out PendingFileDescription[]? files, out error)
            || !(await partition.OffsetsAsync(cancellationToken)).TryGet(out PartitionOffsets offsets, out error)
            || !(await partition.InspectAsync(static state => state.Schedule.Recurring.Count)).TryGet(out int schedules, out error)
        )
        {
            return error;
        }

        if (!(await IncludeTieredAsync(snapshot, offsets.LogStart)).TryGet(out snapshot, out error))
        {
            return error;
        }

        ExportHead head = new(
            partition.Partition,
            snapshot.LogStart,
            snapshot.Before,
            offsets.LogStart,
            snapshot.At,
            UnixMillis.From(environment.Time)
        );
        data.WriteFrame(FrameType.Head, to => to.WriteHead(head));
        ExportPosition position = new(epoch, offsets.LogStart, new OffsetRange(head.First, offsets.HighWatermark), snapshot.At, 0, files)
        {
            Covered = snapshot.At,
        };
        return WriteState(position, snapshot.State) with
        {
            DelayedMessages = Math.Max(0, partition.ScheduledCount - schedules),
            Schedules = schedules,
        };
    }

    /// <summary>A new replica of a tiered partition starts at the tiered end, but an export needs every retained batch.</summary>
    private async ValueTask<Result<LeaderSnapshot>> IncludeTieredAsync(LeaderSnapshot snapshot, Offset logStart)
    {
        if (snapshot.LogStart <= logStart)
        {
            return snapshot;
        }

        if (!(await partition.Reader.Tiered.ReadAsync(logStart, logStart, 1)).TryGet(out TieredRead? read, out Error error))
        {
            return error;
        }

        using (read)
        {
            Offset first = Offset.Min(logStart, new RecordBatchHeader(read.Batches.Span).BaseOffset);
            return snapshot with { LogStart = first, Before = read.EpochBefore(first) };
        }
    }

    private async ValueTask<(LogRead Read, ImmutableList<AbortedTransaction> Aborted)> ReadBatchesAsync(Offset from, Offset end)
    {
        LogRead local = await environment.Readers.RunAsync(() => partition.ReadStored(from, end));
        if (local.Error?.Code != ErrorCode.OffsetOutOfRange || from >= partition.Tier.Manifest.End)
        {
            return (local, partition.State.Transactions.Aborted);
        }

        return (await partition.Reader.Tiered.ReadAsync(from, end, int.MaxValue)).TryGet(out TieredRead? read, out Error error)
            ? (new LogRead(null, [read.Batches], read.NextOffset), read.ListAborted())
            : (from < partition.LogStart ? local : local with { Error = error }, []);
    }

    private Result<PendingFileDescription[]> ListFiles(LeaderSnapshot snapshot)
    {
        PartitionState? state = new();
        if (!snapshot.At.IsNone && !PartitionState.ReadSnapshot(snapshot.State, snapshot.At).TryGet(out state, out Error error))
        {
            return error;
        }

        List<PendingFileDescription> files = [];
        foreach ((short part, PendingSeals entries) in state.Pending.Where(static part => !part.Entries.IsInMemory))
        {
            if (partition.PendingFilesOf(part)?.Describe(entries.SealCount) is not { } described)
            {
                return Outdated("its state files were merged");
            }

            files.AddRange(described);
        }

        return files.ToArray();
    }

    private async ValueTask<Result<ExportChunk>> ReadStateAsync(ExportPosition position) =>
        (await partition.StateForFollowerAsync(position.Epoch, position.StateAt)).TryGet(out LeaderSnapshot? snapshot, out _)
        && position.Sent < snapshot.State.Length
            ? WriteState(position, snapshot.State)
            : Outdated("its state snapshot was replaced");

    private ExportChunk WriteState(ExportPosition position, byte[] state)
    {
        int end = (int)Math.Min(state.Length, position.Sent + StateChunkBytes);
        data.WriteFrame(FrameType.State, state.AsSpan((int)position.Sent..end));
        return Continue(end < state.Length ? position with { Sent = end } : position with { StateAt = Offset.None, Sent = 0 });
    }

    private Result<ExportChunk> ReadFile(ExportPosition position)
    {
        PendingFileDescription file = position.Files[0];
        byte[] bytes = new byte[Math.Clamp(file.SizeBytes - position.Sent, 0, ExportChunk.TargetBytes)];
        if (partition.PendingFilesOf(file.Part)?.TryReadBytes(file, position.Sent, bytes) != true)
        {
            return Outdated("its state files were merged");
        }

        if (position.Sent == 0)
        {
            data.WriteFrame(FrameType.PendingFile, to => to.WriteFile(file));
        }

        data.WriteFrame(FrameType.PendingData, bytes);
        long sent = position.Sent + bytes.Length;
        return Continue(sent < file.SizeBytes ? position with { Sent = sent } : position with { Sent = 0, Files = position.Files[1..] });
    }

    private async ValueTask<Result<ExportChunk>> ReadLogAsync(ExportPosition position)
    {
        // Compaction may remove a record because of a newer one after the planned end, so a compacted log is read to its current end.
        Offset next = position.Remaining.First;
        Offset end = partition.Topic.CleanupPolicy.Compacts()
            ? partition.HighWatermark
            : Offset.Min(position.Remaining.End, partition.HighWatermark);
        long messages = 0;
        while (next < end && data.WrittenCount < ExportChunk.TargetBytes)
        {
            (LogRead read, ImmutableList<AbortedTransaction> known) = await ReadBatchesAsync(next, end);
            if (read.Error is { } error)
            {
                return error.Code == ErrorCode.OffsetOutOfRange ? Outdated("retention deleted its oldest messages") : error;
            }

            if (read.NextOffset <= next)
            {
                return Outdated("its log was truncated");
            }

            AbortedTransaction[] aborted = AbortedBatches.Between(known, next, read.NextOffset);
            foreach (BufferSlice slice in read.Slices)
            {
                messages += CountMessages(slice.Span, position.LogStart, aborted);
                data.WriteFrame(FrameType.Batches, slice.Span);
                slice.Buffer.Release();
            }

            if (partition.Maintenance.HasOvertaken(next, position.Covered, position.Remaining.End))
            {
                return Outdated("settled messages were freed");
            }

            next = read.NextOffset;
        }

        if (next < end)
        {
            return Continue(position with { Remaining = new OffsetRange(next, end) }) with { Messages = messages };
        }

        data.WriteFrame(FrameType.End, to => to.WriteInt64(next.Value));
        return new ExportChunk(data.WrittenMemory, default) { Messages = messages };
    }

    private static long CountMessages(ReadOnlySpan<byte> batches, Offset logStart, AbortedTransaction[] aborted)
    {
        long messages = 0;
        while (!batches.IsEmpty)
        {
            RecordBatchHeader header = new(batches);
            messages +=
                header.IsControl || AbortedBatches.Contains(aborted, header)
                    ? 0
                    : Math.Clamp(header.NextOffset - logStart, 0, header.RecordCount);
            batches = batches[(int)header.TotalSize..];
        }

        return messages;
    }

    private ExportChunk Continue(ExportPosition next) => new(data.WrittenMemory, next.ToToken());

    private Error Outdated(string reason) =>
        new(ErrorCode.PreconditionFailed, $"the export of partition {partition.Partition} must start again, because {reason}");
}
