using GoQueue.Broker.Backups.Cuts;
using GoQueue.Core;
using GoQueue.Partitions.Backups;
using GoQueue.Storage;
using GoQueue.Storage.Directories;

namespace GoQueue.Broker.Backups;

/// <summary>
/// One replica's <see cref="StagedLog"/> on disk. The log is open only during a call, so a standby needs no memory for it. A log that does
/// not fit the backup is deleted, because the standby's store has the original. Blocks on the disk and is not thread-safe.
/// </summary>
internal sealed class StandbyDirectory(ILogDirectory partitions, StagedLog staged, int segmentBytes, UnixMillis now)
{
    public const string Suffix = ".standby";

    private ExportHead Head => staged.Head;

    private string Name => Head.Source + Suffix;

    private string Marker => $"lineage-{staged.Lineage:N}";

    /// <summary>Appends the batches if the log has reached their first offset, and returns the end of the log.</summary>
    /// <param name="batches">Verified by the caller.</param>
    public Offset Extend(OffsetRange offsets, ReadOnlyMemory<byte> batches)
    {
        using PartitionLog log = TryOpen() ?? Create();
        log.TruncateTo(Head.StateAt); // a new leader can have an older snapshot
        if (offsets.First <= log.EndOffset && log.EndOffset < offsets.End)
        {
            Append(log, PartitionDownload.Between(batches, log.EndOffset, offsets.End).Span);
            if (log.EndOffset < offsets.End)
            {
                // Compaction removed the last batches. The padding shows that nothing is missing.
                LeaderEpoch epoch = new(Math.Max(0, log.Epochs.Latest.Value));
                using SharedBuffer padding = CutRecords.Padding(offsets.End, epoch, Head.Time);
                Append(log, padding.Span);
            }
        }

        if (Offset.Min(Head.First, Head.LogStart) is var start && log.HasSegmentsBelow(start))
        {
            log.PersistStart(start, start);
            log.DeleteBelow(start);
        }

        log.Flush();
        log.Close();
        return log.EndOffset;
    }

    /// <summary>Renames the directory if its log ends at the snapshot.</summary>
    public bool TryMoveTo(string name)
    {
        using (PartitionLog? log = TryOpen())
        {
            if (log?.EndOffset != Head.StateAt)
            {
                return false;
            }
        }

        // The import changes the log, so a crash must not bring back the old name.
        partitions.Rename(Name, name);
        partitions.Sync();
        partitions.Subdirectory(name).Delete(Marker);
        return true;
    }

    private PartitionLog? TryOpen()
    {
        PartitionLog? log = partitions.Exists(Name) && partitions.Subdirectory(Name).Exists(Marker) ? Open() : null;
        if (
            log is { FirstCorruptOffset.IsNone: true }
            && !log.DamagedFiles.Any()
            && log.StartOffset <= Head.First
            && Head.First <= log.EndOffset
            && log.StoredStart <= Head.LogStart
        )
        {
            return log;
        }

        log?.Dispose();
        return null;
    }

    private PartitionLog Create()
    {
        PartitionLog.Delete(partitions, Name);
        ILogDirectory own = partitions.Subdirectory(Name);
        if (Head.Before.Epoch != LeaderEpoch.None)
        {
            PartitionLog.KeepEpochBefore(own, LogIdentity.Of(Head.Source), Head.Before);
        }

        Open().Close();
        own.Create(Marker).Dispose();
        own.Sync();
        partitions.Sync();
        return Open();
    }

    private PartitionLog Open()
    {
        PartitionLogOptions options = new()
        {
            FirstOffset = Head.First,
            SegmentBytes = segmentBytes,
            TailCacheBytes = 0,
            ReserveBytes = 0,
            RecycleSegments = false,
            WriteThrough = false,
        };
        return PartitionLog.Open(partitions.Subdirectory(Name), LogIdentity.Of(Head.Source), options, now);
    }

    private void Append(PartitionLog log, ReadOnlySpan<byte> batches)
    {
        if (!batches.IsEmpty)
        {
            using SharedBuffer copy = SharedBuffer.CopyOf(batches);
            log.AppendReplicated(new BufferSlice(copy, 0, copy.Length), now);
        }
    }
}
