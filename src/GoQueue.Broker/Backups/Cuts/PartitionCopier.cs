using System.Buffers;
using GoQueue.Broker.Controller;
using GoQueue.Broker.Operations;
using GoQueue.Broker.PartitionLoops;
using GoQueue.Broker.Tiering;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Core.Scheduling;
using GoQueue.Core.Tiering;
using GoQueue.Metadata.Topics;
using GoQueue.Metadata.Transactions;
using GoQueue.Partitions;
using GoQueue.Partitions.Backups;
using GoQueue.Partitions.Pending;
using GoQueue.Storage;
using GoQueue.Storage.Pending;
using GoQueue.Storage.Tiering;

namespace GoQueue.Broker.Backups.Cuts;

/// <summary>
/// Runs one <see cref="CopyStep"/> on a partition's leader. It blocks neither writes nor retention nor compaction. If its input disappears,
/// it fails with OffsetNotAvailable and the copy begins again with the parts that are still valid.
/// </summary>
internal sealed class PartitionCopier(
    PartitionLoop loop,
    BrokerEnvironment environment,
    BackupStore store,
    CopyCall call,
    CancellationToken cancellationToken
)
{
    /// <summary>A longer tail is tiered first. A restore downloads only the tails, so this bounds its duration.</summary>
    private const int MaxTailBytes = 512 << 10;

    /// <summary>A tail is also tiered if it has grown by more than this since the previous backup, or if parts cannot be packed.</summary>
    private const int MaxGrowthBytes = 128 << 10;

    /// <summary>The parts at the end of a copy are merged once their total is this multiple of the largest.</summary>
    private const int MergeFactor = 6;

    private const int MaxReplayBytes = 1 << 20;

    /// <summary>Limits the small parts in one response. Further parts get their own objects.</summary>
    private const int MaxSmallBytes = 1 << 20;

    /// <summary>A call that has run for this long starts no further upload before the mark.</summary>
    public static readonly TimeSpan TargetCallTime = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan MaxUploadDelay = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan CommitWait = TimeSpan.FromSeconds(1);

    private readonly List<(Offset, TransactionId)> commits = [];
    private readonly List<byte[]> smallParts = [];
    private PartitionCopy copy = call.Copy;
    private bool hasSkipped;

    public static async ValueTask<OperationReply> HandleAsync(OperationCall request, BrokerEnvironment environment)
    {
        Result<CopyCall> response = await BackupSteps.CatchAsync(() =>
        {
            CopyCall call = CopyCall.Read(request.Body).OrThrow();
            BackupStore store = new BackupLocations(environment).Resolve(call.Url).OrThrow();
            return new PartitionCopier(request.Partition, environment, store, call, request.Cancellation).RunAsync();
        });
        return response.IsOk ? OperationReply.Of(response.Value.Encode()) : OperationReply.Refused(response.Error);
    }

    private async Task<CopyCall> RunAsync()
    {
        if (call.Step == CopyStep.Repair)
        {
            TieredStorage tiering = environment.Tiering ?? throw new BackupException(TieredStorage.NotConfigured);
            (await new RangeRepair(tiering, environment, loop).RunAsync(copy.Mark, cancellationToken)).OrThrow();
            return call;
        }

        long started = environment.Time.GetTimestamp();
        if (call.Step is CopyStep.Begin or CopyStep.Drain)
        {
            await BeginAsync();
        }

        CheckLeadership();
        if (call.Step == CopyStep.Finish)
        {
            Offset end = (await loop.OffsetsAsync(cancellationToken)).OrThrow().HighWatermark;
            while (copy.End < end)
            {
                await CopyBatchesAsync(end);
            }

            if (store.IsTieringStore && call.SmallParts is not null && loop.Topic.Tiered)
            {
                environment.Tiering?.TailCopied(loop, call.Cut);
            }
        }
        else
        {
            while (!copy.HasReachedMark && environment.Time.GetElapsedTime(started) < TargetCallTime)
            {
                await (copy.End < copy.Mark ? CopyBatchesAsync(copy.Mark) : CopyRangeAsync());
            }
        }

        copy = copy with { LastEpoch = loop.Tier.Log.Epochs.Before(copy.End).Epoch };
        CheckLeadership();
        return call with
        {
            Copy = copy,
            Commits = [.. commits],
            SmallParts = call.SmallParts is null ? null : [.. smallParts],
            HasSkipped = hasSkipped,
        };
    }

    private async Task BeginAsync()
    {
        LeaderEpoch epoch = loop.LeadingEpoch;
        BackupSteps.ThrowIfFailed(epoch == LeaderEpoch.None ? loop.Status.NotLeaderError : null);
        await (call.Step == CopyStep.Drain ? DrainAsync() : TierTailAsync());
        LeaderSnapshot snapshot = await FindSnapshotAsync(epoch);
        PartitionState state = snapshot.At.IsNone
            ? new PartitionState()
            : PartitionState.ReadSnapshot(snapshot.State, snapshot.At).OrThrow();
        copy = copy with { Files = await CopyFilesAsync(state), State = await CopyStateAsync(snapshot.State) };
        PartitionOffsets offsets = (await loop.OffsetsAsync(cancellationToken)).OrThrow();
        ExportHead head = new(
            loop.Partition,
            snapshot.LogStart,
            snapshot.Before,
            offsets.LogStart,
            snapshot.At,
            UnixMillis.From(environment.Time)
        );
        if (
            IsPrefixBelow(offsets.HighWatermark)
            && head.First < copy.Head.First
            && copy.Head.First <= Offset.Min(head.LogStart, head.StateAt)
        )
        {
            // A new leader still has deleted messages on its disk. Including them would copy the whole log again.
            head = head with { First = copy.Head.First, Before = copy.Head.Before };
        }

        Offset tieredEnd = state.Tier.Manifest.End;
        (OffsetRange, BackupPart)[]? reused = ReusableParts(head, offsets.HighWatermark);
        copy = copy with
        {
            Head = head,
            Lineage = reused is null && copy.Lineage != Guid.Empty ? environment.NewId() : copy.Lineage,
            Epoch = epoch,
            Mark = offsets.HighWatermark,
            Log = reused ?? [],
            LastRange = tieredEnd > head.LogStart ? state.Tier.Manifest.Last : null,
            RangesEnd = store.IsTieringStore ? tieredEnd : Offset.Max(head.LogStart, copy.Epoch == epoch ? copy.RangesEnd : Offset.Zero),
        };
    }

    /// <summary>A promotion replays the log after the snapshot, so an old snapshot is renewed. A large one is renewed less often.</summary>
    private async Task<LeaderSnapshot> FindSnapshotAsync(LeaderEpoch epoch)
    {
        LeaderSnapshot snapshot = (await LogExport.SnapshotAsync(loop, epoch)).OrThrow();
        if (loop.Tier.Log.EstimateBytes(snapshot.At, loop.HighWatermark) <= MaxReplayBytes + (MergeFactor * (long)snapshot.State.Length))
        {
            return snapshot;
        }

        await AwaitCommitAsync((await loop.InspectAsync(_ => loop.Tier.SaveState(loop.Status.HighWatermark))).OrThrow());
        return (await LogExport.SnapshotAsync(loop, epoch)).OrThrow();
    }

    /// <summary>A turn that starts after the quorum read sees the freeze. Earlier writes and deletions can still be in flight.</summary>
    private async Task DrainAsync()
    {
        BackupSteps.ThrowIfFailed(await environment.CatchUpAsync(cancellationToken));
        (Offset start, Offset end) = (await loop.InspectAsync(_ => (loop.Status.PromisedStart, loop.LogEnd))).OrThrow();
        await AwaitCommitAsync(end);
        if (loop.HighWatermark < end || loop.LogStart < start)
        {
            throw Outdated("its last writes or deletions are not replicated yet");
        }
    }

    private ValueTask AwaitCommitAsync(Offset end) =>
        loop.HighWatermark < end ? loop.WaitForCommitAsync(new Offset(end.Value - 1), CommitWait, cancellationToken) : default;

    private async Task TierTailAsync()
    {
        if (!loop.Topic.Tiered || environment.Tiering is not { } tiering || loop.CheckWritable() is not null || HasBacklog(tiering))
        {
            return;
        }

        (Offset first, Offset end) = (loop.Tier.FirstOffered, loop.LogEnd);
        Offset packed = call.SmallParts is null ? first : Offset.Max(first, Offset.Min(copy.End, end));
        if (loop.Tier.Log.EstimateBytes(first, end) > MaxTailBytes || loop.Tier.Log.EstimateBytes(packed, end) > MaxGrowthBytes)
        {
            // A one-off backup must work even if the cluster can no longer upload. It then has a longer tail.
            Error error = await tiering.UploadAsync(loop, cancellationToken);
            BackupSteps.ThrowIfFailed(store.IsTieringStore ? error : null);

            // The snapshot that lists the new ranges is usable once it is committed.
            await AwaitCommitAsync(loop.LogEnd);
        }
    }

    /// <summary>
    /// Returns whether tiering the tail would delay the backup, because uploads are throttled or lag the previous backup.
    /// The backup then continues with parts.
    /// </summary>
    private bool HasBacklog(TieredStorage tiering)
    {
        (PartitionLog log, Offset uploaded) = (loop.Tier.Log, Offset.Max(loop.Tier.Manifest.End, loop.LogStart));
        return tiering.UploadDelayOf(log.EstimateBytes(uploaded, loop.LogEnd)) > MaxUploadDelay
            || log.EstimateBytes(uploaded, Offset.Min(copy.End, log.ActiveSegmentStart)) > MaxTailBytes
            || log.EstimateBytes(uploaded, copy.End) > RangeBuilder.TargetBytes;
    }

    private bool IsPrefixBelow(Offset highWatermark) =>
        copy.End <= highWatermark && copy.LastEpoch != LeaderEpoch.None && loop.Tier.Log.Epochs.Before(copy.End).Epoch == copy.LastEpoch;

    /// <summary>Returns null if the log does not continue the previous copy.</summary>
    private (OffsetRange Offsets, BackupPart Part)[]? ReusableParts(ExportHead head, Offset highWatermark)
    {
        (OffsetRange Offsets, BackupPart Part)[] parts = Array.FindAll(copy.Log, one => one.Offsets.End > head.First);

        // Compaction may have removed copied records, or a tombstone that the copy lacks. Each replica compacts independently.
        // The parts of a queue with freed messages would stay as long as its oldest pending message.
        bool isStale =
            (loop.Topic.CleanupPolicy.Compacts() || loop.Maintenance.ReplayStart > head.First)
            && (copy.Epoch != loop.LeadingEpoch || loop.Maintenance.CompactedAt >= copy.Head.Time);
        if (parts.Length == 0 || parts[0].Offsets.First > head.First || !IsPrefixBelow(highWatermark) || isStale)
        {
            return null;
        }

        // A part is merged only into one that is several times as large, which keeps the parts and the repeated uploads logarithmic.
        (int kept, long merged, long largest) = (parts.Length, 0, 0);
        for (int i = parts.Length - 1; i >= 0 && copy.End < highWatermark && merged + parts[i].Part.Size <= BackupPart.TargetBytes; i--)
        {
            (merged, largest) = (merged + parts[i].Part.Size, Math.Max(largest, parts[i].Part.Size));
            kept = merged >= MergeFactor * largest ? i : kept;
        }

        return parts[..kept];
    }

    private async Task<BackupPart[]> CopyStateAsync(ReadOnlyMemory<byte> state)
    {
        List<BackupPart> parts = [];
        for (int at = 0; at < state.Length; at += BackupPart.TargetBytes)
        {
            parts.Add(await PutAsync(state.Slice(at, Math.Min(BackupPart.TargetBytes, state.Length - at))));
        }

        return [.. parts];
    }

    private async Task<(PendingFileDescription, BackupPart[])[]> CopyFilesAsync(PartitionState state)
    {
        List<(PendingFileDescription, BackupPart[])> files = [];
        foreach ((short part, PendingSeals entries) in state.Pending.Where(static part => !part.Entries.IsInMemory))
        {
            foreach (
                PendingFileDescription file in loop.PendingFilesOf(part)?.Describe(entries.SealCount)
                    ?? throw Outdated("its state files were merged")
            )
            {
                int known = Array.FindIndex(copy.Files, copied => copied.File == file);
                files.Add(known >= 0 ? copy.Files[known] : (file, await CopyFileAsync(file)));
            }
        }

        return [.. files];
    }

    private async Task<BackupPart[]> CopyFileAsync(PendingFileDescription file)
    {
        List<BackupPart> parts = [];
        for (long at = 0; at < file.SizeBytes; at += BackupPart.TargetBytes)
        {
            byte[] bytes = new byte[Math.Min(BackupPart.TargetBytes, file.SizeBytes - at)];
            bool isRead = await environment.Readers.RunAsync(() => loop.PendingFilesOf(file.Part)!.TryReadBytes(file, at, bytes));
            parts.Add(isRead ? await PutAsync(bytes) : throw Outdated("its state files were merged"));
        }

        return [.. parts];
    }

    /// <summary>A damaged range is repaired if this replica still has its messages.</summary>
    private async Task CopyRangeAsync()
    {
        TieredStorage tiering = environment.Tiering ?? throw new BackupException(TieredStorage.NotConfigured);
        RangeCopier ranges = new(new BackupStore(tiering.Store, environment.Time), store);

        // The replica's manifest finds the earlier ranges even if the last one is damaged.
        TierManifest known = loop.Tier.Manifest is var current && current.End >= copy.LastRange!.End ? current : copy.Ranges;
        Offset from = copy.RangesEnd;
        TieredRange? range = null;
        Result<Offset> end = await BackupSteps.CatchAsync(CopyAsync);
        if (IsDamage(end) && (await new RangeRepair(tiering, environment, loop).RunAsync(from, cancellationToken)).IsOk)
        {
            end = await BackupSteps.CatchAsync(CopyAsync);
        }

        if (IsDamage(end))
        {
            if (range is not null)
            {
                await tiering.Ranges.VerifyAsync(copy.Partition, range, cancellationToken); // cluster health reports a failed read
            }

            if (!call.SkipsDamage)
            {
                throw new BackupException(ErrorCode.PreconditionFailed, $"{end.Error.Detail}; copy the rest with --allow-partial");
            }

            TieredRange next = range ?? known.Ranges.First(one => one.End > from);
            end = range is null && next.First > from ? next.First : next.End;
            hasSkipped = true;
        }

        copy = copy with { RangesEnd = end.OrThrow() };

        async Task<Offset> CopyAsync()
        {
            range = await RangeCopier.FindAsync(tiering.Cache, copy.Partition, known, from, environment.Time, cancellationToken);
            return await ranges.CopyAsync(copy.Partition, range, cancellationToken);
        }

        static bool IsDamage(Result<Offset> result) => !result.IsOk && RangeStore.IsDamage(result.Error);
    }

    /// <summary>Uploads the next part of the log.</summary>
    private async Task CopyBatchesAsync(Offset upTo)
    {
        ArrayBufferWriter<byte> batches = new();
        Offset next = copy.End;
        while (next < upTo && batches.WrittenCount < BackupPart.TargetBytes)
        {
            next = await ReadAsync(next, upTo, batches);
        }

        OffsetRange offsets = new(copy.End, next);
        if (call.Step == CopyStep.Finish)
        {
            FindCommits(batches.WrittenSpan, offsets);
        }
        else if (loop.Topic.CleanupPolicy.Compacts())
        {
            // The copy needs every record because of which compaction has removed an older one. Those are in sealed segments.
            copy = copy with { Mark = Offset.Max(copy.Mark, Offset.Min(loop.HighWatermark, loop.Tier.Log.ActiveSegmentStart)) };
        }

        copy = copy with { Log = [.. copy.Log, (offsets, await PutAsync(batches.WrittenMemory))] };
    }

    private async Task<Offset> ReadAsync(Offset from, Offset upTo, ArrayBufferWriter<byte> to)
    {
        LogRead read = await environment.Readers.RunAsync(() => loop.ReadStored(from, upTo));
        if (read.Error is { Code: ErrorCode.OffsetOutOfRange })
        {
            using TieredRead evicted =
                environment.Tiering is { } tiering && from >= loop.LogStart && from < loop.Tier.Manifest.End
                    ? (await tiering.ReadAsync(loop.Partition, loop.Tier.Manifest, from, upTo, BackupPart.TargetBytes)).OrThrow()
                    : throw Outdated("retention deleted messages before they were copied");
            to.Write(evicted.Batches.Span);
            return evicted.NextOffset;
        }

        BackupSteps.ThrowIfFailed(read.Error);
        foreach (BufferSlice slice in read.Slices)
        {
            to.Write(slice.Span);
            slice.Buffer.Release();
        }

        if (loop.Maintenance.HasOvertaken(from, copy.Head.StateAt, copy.Mark))
        {
            throw Outdated("settled messages were freed before they were copied");
        }

        return read.NextOffset > from ? read.NextOffset : throw Outdated("its log was truncated");
    }

    /// <summary>The cut can fall anywhere in these batches, so compaction must not have removed any of their records.</summary>
    private void FindCommits(ReadOnlySpan<byte> batches, OffsetRange offsets)
    {
        long records = 0;
        foreach (ReadOnlySpan<byte> batch in new RecordBatchSequence(batches))
        {
            RecordBatchHeader header = new(batch);
            records += header.RecordCount;
            if (CutRecords.IsCommitMarker(batch))
            {
                commits.Add((header.BaseOffset, new TransactionId(header.ProducerId, header.ProducerEpoch)));
            }
        }

        if (loop.Topic.CleanupPolicy.Compacts() && records != offsets.End - offsets.First)
        {
            throw Outdated("its newest messages were compacted");
        }
    }

    private async Task<BackupPart> PutAsync(ReadOnlyMemory<byte> content)
    {
        BackupPart part = BackupPart.Of(call.Cut, content.Span);
        int unchanged = Array.FindIndex(call.Copy.State, known => known.Hash == part.Hash);
        if (unchanged >= 0)
        {
            return call.Copy.State[unchanged];
        }

        bool isPacked =
            call.SmallParts is not null
            && content.Length is > 0 and <= PackSlot.MaxPartBytes
            && smallParts.Sum(static small => small.Length) < MaxSmallBytes;
        if (isPacked)
        {
            smallParts.Add(content.ToArray());
        }
        else
        {
            await store.PutAsync(part.KeyIn(call.Generation), content, cancellationToken);
        }

        return part;
    }

    private void CheckLeadership()
    {
        if (loop.LeadingEpoch != copy.Epoch)
        {
            throw Outdated("its leader changed");
        }
    }

    private static BackupException Outdated(string reason) => new(ErrorCode.OffsetNotAvailable, reason);
}
