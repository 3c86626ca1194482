using System.Buffers;
using System.Buffers.Binary;
using System.Diagnostics.CodeAnalysis;
using GoQueue.Broker.PartitionLoops;
using GoQueue.Core;
using GoQueue.Core.Fields;
using GoQueue.Core.Peers;
using GoQueue.Core.Records;
using GoQueue.Partitions;
using GoQueue.Partitions.Backups;
using GoQueue.Partitions.Cursors;
using GoQueue.Partitions.Parts;
using GoQueue.Storage;
using GoQueue.Storage.Directories;
using GoQueue.Storage.Pending;
using Microsoft.Extensions.Logging;

namespace GoQueue.Broker.Backups;

/// <summary>
/// Builds a partition's directory from exported frames. Checks their structure and checksums, but not the rules for publishing. Blocks on
/// the disk and is not thread-safe. After an exception, dispose it and delete the directory.
/// </summary>
internal sealed class PartitionImport(
    TopicPartition partition,
    ILogDirectory directory,
    ImportOptions options,
    TimeProvider time,
    ILogger logger
) : IDisposable
{
    private const int MaxStateBytes = 256 << 20;

    /// <summary>Leaves room for the leader changes of the restored partition.</summary>
    private const int MaxEpoch = int.MaxValue / 4 * 3;

    private readonly ArrayBufferWriter<byte> frame = new();
    private readonly ArrayBufferWriter<byte> state = new();
    private readonly SortedDictionary<GroupId, byte[]> cursors = [];
    private readonly ArrayBufferWriter<byte> copied = new();
    private TierDetachment detachment = new(isTiered: false);
    private ExportHead? head;
    private IncomingPendingFile? file;
    private PendingFileDescription described;
    private PartitionLog? log;

    /// <summary>The cluster's format level, which the imported state must not exceed.</summary>
    public byte Level { get; init; } = FormatLevel.Newest;

    /// <summary>The new names of renamed groups, without tenant prefixes. Redriven messages follow their groups.</summary>
    public Dictionary<string, string> RenamedGroups { get; } = new(StringComparer.Ordinal);

    /// <summary>The number of bytes received.</summary>
    public long Position { get; private set; }

    /// <summary>True once the directory holds a complete, cleanly closed log.</summary>
    public bool IsComplete { get; private set; }

    /// <summary>The highest leader epoch in the log.</summary>
    public LeaderEpoch Epoch { get; private set; } = LeaderEpoch.Zero;

    private LogIdentity Identity => LogIdentity.Of(partition);

    /// <summary>Takes the next bytes, which need not end at a frame boundary.</summary>
    /// <exception cref="InvalidDataException">The bytes are not a valid export.</exception>
    /// <exception cref="IOException">The disk failed or is full.</exception>
    public void Write(ReadOnlySpan<byte> bytes)
    {
        Position += bytes.Length;
        while (!bytes.IsEmpty)
        {
            Require(!IsComplete, "data follows the last frame");
            int taken = Math.Min(bytes.Length, CountMissing());
            frame.Write(bytes[..taken]);
            bytes = bytes[taken..];
            if (CountMissing() == 0)
            {
                Apply((FrameType)frame.WrittenSpan[0], frame.WrittenSpan[BackupFrames.HeaderSize..]);
                frame.ResetWrittenCount();
            }
        }
    }

    public void Dispose()
    {
        log?.Dispose();
        file?.Dispose();
    }

    /// <summary>Returns the bytes that the current frame's header, or else its payload, still lacks.</summary>
    private int CountMissing()
    {
        int payload = frame.WrittenCount < BackupFrames.HeaderSize ? 0 : BinaryPrimitives.ReadInt32BigEndian(frame.WrittenSpan[1..]);
        Require(payload is >= 0 and <= BackupFrames.MaxPayloadBytes, "a frame has an invalid length");
        return BackupFrames.HeaderSize + payload - frame.WrittenCount;
    }

    private void Apply(FrameType type, ReadOnlySpan<byte> payload)
    {
        FieldReader from = new(payload);
        switch (type)
        {
            case FrameType.Cursor when head is null:
                AddCursor(from.ReadName(short.MaxValue), from.ReadRest());
                break;
            case FrameType.Head when head is null:
                head = from.ReadHead();
                Require(head.Source.Partition == partition.Partition, "it belongs to another partition");
                break;
            case FrameType.State when log is null && state.WrittenCount + payload.Length <= MaxStateBytes:
                state.Write(from.ReadRest());
                break;
            case FrameType.PendingFile when head is not null && file is null && log is null:
                described = from.ReadFile();
                file = new IncomingPendingFile(directory, LogIdentity.Of(head.Source), described);
                break;
            case FrameType.PendingData when file is not null:
                WriteFile(file, from.ReadRest());
                break;
            case FrameType.Batches when head is not null && file is null && !payload.IsEmpty:
                Append(log ??= OpenLog(head), from.ReadRest());
                break;
            case FrameType.End when head is not null && file is null:
                Finish(log ??= OpenLog(head), head, new Offset(from.ReadNumber()));
                break;
            default:
                throw new InvalidDataException($"a frame of type {(int)type} is out of order or was written by a newer release");
        }

        Require(from.IsAtEnd, "a frame is malformed");
    }

    private void AddCursor(string group, ReadOnlySpan<byte> cursor)
    {
        Require(SavedCursor.IsValid(cursor), "the state of a group is malformed or was written by a newer release");
        if (options.Groups.TryGetValue(group, out GroupId id))
        {
            RequireLevel(StateRecordLevel.OfCursor, cursor);
            cursors[id] = cursor.ToArray();
        }
    }

    private void WriteFile(IncomingPendingFile incoming, ReadOnlySpan<byte> bytes)
    {
        incoming.Write(bytes);
        if (incoming.Position >= described.SizeBytes)
        {
            Require(incoming.TryComplete() && PendingFileOwner.TryChange(directory, described, Identity), "a state file is corrupt");
            incoming.Dispose();
            file = null;
        }
    }

    private PartitionLog OpenLog(ExportHead source)
    {
        Require(
            source.StateAt.IsNone ? source.First == Offset.Zero : source.StateAt >= source.First,
            "no state snapshot covers the start of the log"
        );
        if (!source.StateAt.IsNone)
        {
            Require(
                PartitionState.ReadSnapshot(state.WrittenSpan, source.StateAt).TryGet(out PartitionState? saved, out _),
                "the state snapshot is corrupt or was written by a newer release"
            );
            RequireLevel(StateRecordLevel.OfSnapshot, state.WrittenSpan);
            detachment = new TierDetachment(isTiered: saved.Tier.Manifest.Last is not null);
            PartitionLog.KeepIncomingState(directory, Identity, source.StateAt, state.WrittenSpan);
        }

        if (source.Before.Epoch != LeaderEpoch.None && options.Cut?.Staged is null)
        {
            Require(
                source.Before.StartOffset >= Offset.Zero && source.Before.StartOffset <= source.First,
                "the first leader epoch is invalid"
            );
            AdvanceEpoch(source.Before.Epoch);
            PartitionLog.KeepEpochBefore(directory, Identity, source.Before);
        }

        PartitionLogOptions logOptions = new()
        {
            FirstOffset = source.First,
            SegmentBytes = options.SegmentBytes,
            TailCacheBytes = 0,
            WriteThrough = false,
        };
        PartitionLog opened = PartitionLog.Open(directory, Identity, logOptions, UnixMillis.From(time));
        Epoch = new LeaderEpoch(Math.Max(Epoch.Value, opened.Epochs.Before(opened.EndOffset).Epoch.Value));
        return opened;
    }

    private void Append(PartitionLog target, ReadOnlySpan<byte> batches)
    {
        Offset next = target.EndOffset;
        copied.ResetWrittenCount();
        for (ReadOnlySpan<byte> rest = batches; !rest.IsEmpty; )
        {
            Require(rest.Length >= RecordBatchLayout.HeaderSize, "a batch is truncated");
            RecordBatchHeader header = new(rest);
            Require(header.TotalSize >= RecordBatchLayout.HeaderSize && header.TotalSize <= rest.Length, "a batch is truncated");
            Require(RecordBatchValidator.ValidateStored(rest[..(int)header.TotalSize]) is null, "a batch is corrupt");
            Require(header.BaseOffset >= next && header.BaseOffset - next < int.MaxValue, "the batches are out of order");
            RequireLevel(StateRecordLevel.Of, rest[..(int)header.TotalSize]);
            AdvanceEpoch(header.LeaderEpoch);
            if (options.Cut is { IsDetached: true } detached)
            {
                ArrayBufferWriter<byte> withinCut = new((int)header.TotalSize);
                CutRecords.Copy(rest[..(int)header.TotalSize], head!.StateAt, detached.Mark, withinCut);
                detachment.Copy(withinCut.WrittenSpan, copied);
            }
            else if (options.Cut is { } cut)
            {
                CutRecords.Copy(rest[..(int)header.TotalSize], head!.StateAt, cut.Mark, copied);
            }
            else
            {
                detachment.Copy(Retarget(rest[..(int)header.TotalSize]), copied);
            }

            next = header.NextOffset;
            rest = rest[(int)header.TotalSize..];
        }

        using SharedBuffer copy = SharedBuffer.CopyOf(copied.WrittenSpan);
        target.AppendReplicated(new BufferSlice(copy, 0, copy.Length), UnixMillis.From(time));
    }

    private ReadOnlySpan<byte> Retarget(ReadOnlySpan<byte> batch) =>
        TargetedBatch.GroupOf(batch) is { } group && RenamedGroups.TryGetValue(group, out string? name)
            ? TargetedBatch.Retarget(batch, name)
            : batch;

    private void AdvanceEpoch(LeaderEpoch epoch)
    {
        Require(epoch >= Epoch && epoch.Value <= MaxEpoch, "the leader epochs are out of order");
        Epoch = epoch;
    }

    private void Finish(PartitionLog target, ExportHead source, Offset end)
    {
        if (target.EndOffset < end)
        {
            // Compaction removed the last batches. The padding keeps their offsets from being used again.
            using SharedBuffer padding = CutRecords.Padding(end, Epoch, source.Time);
            Append(target, padding.Span);
        }

        Require(target.EndOffset == end && source.StateAt <= end && source.LogStart <= end, "the log is incomplete");
        target.Flush();
        PartitionFold fold = new(partition, target, logger);
        using (fold.Files)
        {
            if (options.Cut is { } cut)
            {
                AdvanceEpoch(cut.Epoch);
                AppendRecords(target, CutRecords.Finish(fold.State, end, cut.IsCommitted, cut.ExpiresProducers, source.Time));
            }

            if (options.Cut is { IsDetached: true })
            {
                // The markers decide which transactional acknowledgements the cursors have.
                fold.Adopted(end);
                end = target.EndOffset;
                TakeCursors(fold.State);
            }

            if (options.Cut is not { IsDetached: false })
            {
                AppendRecords(
                    target,
                    RestoreRecords.Build(
                        fold.State,
                        end,
                        cursors.Select(static one => (one.Key, one.Value)),
                        options.KeepsSchedules,
                        source.Time
                    )
                );
                AppendRecords(target, detachment.FinalRecords(source.Time));
            }

            fold.Adopted(end);
            target.Flush();
            fold.Save(target.EndOffset);
            target.PersistCommitted(target.EndOffset);
            target.Gaps.RaiseReplayStart(fold.State.Cursors.Released.End);
            target.TieredStart = Offset.Zero; // stores the start even if it is the first offset, as a tiered topic requires
            target.PersistStart(source.LogStart, source.LogStart);
            target.Close();
        }

        IsComplete = true;
    }

    private void TakeCursors(PartitionState restored)
    {
        foreach ((GroupId saved, GroupCursor cursor) in restored.Cursors.All)
        {
            ArrayBufferWriter<byte> bytes = new();
            SavedCursor.Write(cursor, bytes);
            AddCursor(saved.ToString(), bytes.WrittenSpan);
        }
    }

    private void AppendRecords(PartitionLog target, IReadOnlyList<SharedBuffer> records)
    {
        SharedBuffer[] batches = [.. records];
        try
        {
            for (int i = 0; i < batches.Length; i++)
            {
                RecordBatchHeader.Stamp(batches[i].Span, target.EndOffset + i, Epoch);
            }

            target.Append(batches, UnixMillis.From(time));
        }
        finally
        {
            Array.ForEach(batches, static batch => batch.Release());
        }
    }

    private void RequireLevel(Func<ReadOnlySpan<byte>, byte> levelOf, ReadOnlySpan<byte> stored) =>
        Require(
            Level == FormatLevel.Newest || levelOf(stored) <= Level,
            "it needs a higher format level; finalize the upgrade of this cluster first"
        );

    private static void Require([DoesNotReturnIf(false)] bool condition, string problem)
    {
        if (!condition)
        {
            throw new InvalidDataException(problem);
        }
    }
}
