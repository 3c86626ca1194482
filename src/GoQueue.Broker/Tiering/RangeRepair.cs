using GoQueue.Broker.PartitionLoops;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Core.Scheduling;
using GoQueue.Core.Tiering;
using GoQueue.Partitions.Tiering;
using GoQueue.Partitions.Transactions;
using GoQueue.Storage;
using GoQueue.Storage.Tiering;

namespace GoQueue.Broker.Tiering;

/// <summary>
/// Rebuilds a missing or corrupt range from a replica's log, and uploads it under the same key. The key has the checksum of the footer,
/// which has the checksums of the data, so only an identical object is uploaded. That also repairs every backup that lists the range.
/// </summary>
internal sealed class RangeRepair(TieredStorage storage, BrokerEnvironment environment, TopicPartition partition, PartitionTier tier)
{
    private readonly PartitionLoop? loop; // null for a log that was set aside

    public RangeRepair(TieredStorage storage, BrokerEnvironment environment, PartitionLoop loop)
        : this(storage, environment, loop.Partition, loop.Tier) => this.loop = loop;

    /// <summary>Replaces the replica's manifest, if the replica has missed uploads.</summary>
    public TierManifest? Listed { get; init; }

    private TierManifest Manifest => Listed ?? tier.Manifest;

    private PartitionLog Log => tier.Log;

    private Offset Committed => loop?.HighWatermark ?? Log.EndOffset;

    /// <summary>Returns the range that contains the offset, if its object is intact or has been repaired.</summary>
    public async Task<Result<TieredRange>> VerifyAsync(Offset offset, CancellationToken cancellationToken)
    {
        Result<TieredRange> found = await FindAsync(offset);
        Error error = found.IsOk ? await storage.Ranges.VerifyAsync(partition, found.Value, cancellationToken) : found.Error;
        if (error.Code == ErrorCode.None)
        {
            return found;
        }

        if (!RangeStore.IsDamage(error))
        {
            return error;
        }

        Result<TieredRange> repaired = await RunAsync(offset, cancellationToken);
        return repaired.IsOk ? repaired : error with { Detail = $"{error.Detail}, and {repaired.Error.Detail}" };
    }

    /// <summary>Like <see cref="RunLocallyAsync"/>, but a leader that cannot repair the range asks the other copies.</summary>
    public async Task<Result<TieredRange>> RunAsync(Offset offset, CancellationToken cancellationToken)
    {
        Result<TieredRange> local = await RunLocallyAsync(offset, cancellationToken);
        if (local.IsOk || loop is null || !await storage.RepairElsewhere(loop, offset, cancellationToken))
        {
            return local;
        }

        // Another node may be configured with another store.
        Result<TieredRange> found = await FindAsync(offset);
        Error error = found.IsOk ? await storage.Ranges.VerifyAsync(partition, found.Value, cancellationToken) : found.Error;
        return error.Code == ErrorCode.None ? found : error;
    }

    /// <summary>Returns the range that contains the offset, after reading it back from the store.</summary>
    public async Task<Result<TieredRange>> RunLocallyAsync(Offset offset, CancellationToken cancellationToken)
    {
        if (await storage.Ownership(cancellationToken) is { IsOk: false } foreign)
        {
            return foreign.Error;
        }

        Result<TieredRange> listed = await FindAsync(offset);
        Offset first = listed.IsOk ? listed.Value.First : offset;
        (TierManifest? earlier, TieredRange? recorded) = first < Log.StartOffset ? (null, null) : await FindRecordsAsync(first);
        if (
            (listed.IsOk ? listed.Value : recorded) is not { } range
            || range.First < Log.StartOffset
            || range.First > offset
            || range.End > Log.EndOffset
        )
        {
            return RangeStore.Unavailable("this replica no longer has all messages of the range");
        }

        if (
            Listed is not null
            && earlier?.End != range.First
            && range.Number > 1
            && await FindAsync(new Offset(range.First.Value - 1)) is { IsOk: true } before
        )
        {
            // The local log lacks the predecessor's upload record. The checksum rejects a wrong guess of its other fields.
            earlier = TierManifest.Empty.With(before.Value, Manifest.Start) with { LocalFrom = Manifest.LocalFrom };
        }

        List<RangeFooter> templates = await ListTemplatesAsync(range, earlier, cancellationToken);
        using RangeObject? rebuilt = await environment.Readers.RunAsync(() => Rebuild(range, templates));
        if (rebuilt is null)
        {
            return RangeStore.Unavailable("this replica cannot rebuild the same object");
        }

        Error error = await storage.Ranges.PutAsync(partition, rebuilt, cancellationToken);
        error = error.Code == ErrorCode.None ? await storage.Ranges.VerifyAsync(partition, range, cancellationToken) : error;
        if (error.Code != ErrorCode.None)
        {
            return error;
        }

        TieringLog.RangeRepaired(environment.Logger, range.KeyOf(partition));
        return range;
    }

    private static void AddRecords(ReadOnlySpan<byte> batches, List<TierManifest> records)
    {
        foreach (ReadOnlySpan<byte> batch in new RecordBatchSequence(batches))
        {
            if (!new RecordBatchHeader(batch).IsControl)
            {
                continue;
            }

            using RecordBatchReader reader = RecordBatchReader.Open(batch, RecordReadLimits.Default, out _);
            foreach (Record record in reader)
            {
                if (TierPart.ReadRecord(record.Key, record.Value) is { } upload)
                {
                    records.Add(upload);
                }
            }
        }
    }

    public ValueTask<Result<TieredRange>> FindAsync(Offset offset) => new RangeReader(storage.Cache, partition, Manifest).FindAsync(offset);

    /// <summary>Returns the upload records of the range at an offset and of its predecessor. Both follow that offset in the log.</summary>
    private async Task<(TierManifest? Earlier, TieredRange? Range)> FindRecordsAsync(Offset first)
    {
        List<TierManifest> records = [];
        for (Offset next = first; next < Committed && !records.Exists(record => record.End > first); )
        {
            LogRead read = await environment.Readers.RunAsync(() => Log.Read(next, Committed, RangeBuilder.ChunkBytes));
            foreach (BufferSlice slice in read.Slices)
            {
                AddRecords(slice.Span, records);
                slice.Buffer.Release();
            }

            next = read.Error is null && read.NextOffset > next ? read.NextOffset : new Offset(long.MaxValue);
        }

        return (records.FindLast(record => record.End <= first), records.Find(record => record.End > first)?.Last);
    }

    /// <summary>Returns the footers that the range may have had. Their chunks are not set, and their epochs precede the range.</summary>
    private async Task<List<RangeFooter>> ListTemplatesAsync(TieredRange range, TierManifest? earlier, CancellationToken cancellationToken)
    {
        if (await storage.Ranges.ReadFooterAsync(partition, range, cancellationToken) is { IsOk: true, Value: var own })
        {
            return [own with { Epochs = [.. own.Epochs.Take(1)] }];
        }

        List<EpochStart[]> epochs =
        [
            [],
            [Log.Epochs.Before(range.First)],
        ];
        TierManifest previous = TierManifest.Empty;
        if (earlier?.Last is { } predecessor)
        {
            // Without the predecessor's footer, the current manifest has the same older entries only while the list is short.
            Result<RangeFooter> footer = await storage.Ranges.ReadFooterAsync(partition, predecessor, cancellationToken);
            previous = (footer.IsOk ? footer.Value.Previous : Manifest).With(predecessor, earlier.Start) with
            {
                LocalFrom = earlier.LocalFrom,
            };
            epochs.Add(footer.IsOk ? [footer.Value.Epochs[^1]] : []);
        }

        AbortedRange[] aborted =
        [
            .. AbortedBatches
                .Between(tier.Transactions.Aborted, range.First, range.End)
                .Select(static one => new AbortedRange(one.Producer, one.First, one.Marker, one.Stable))
                .OrderBy(static one => one.Marker),
        ];
        return epochs.ConvertAll(before => new RangeFooter(LogIdentity.Of(partition), [], before, aborted, previous));
    }

    private RangeObject? Rebuild(TieredRange range, List<RangeFooter> templates)
    {
        using RangeBuilder builder = new(partition, TierManifest.Empty, range.First);
        while (builder.End < range.End)
        {
            LogRead read = Log.Read(builder.End, range.End, RangeBuilder.ChunkBytes);
            if (read.Error is not null || read.Slices.Count == 0)
            {
                return null;
            }

            foreach (BufferSlice slice in read.Slices)
            {
                builder.Add(slice);
                slice.Buffer.Release();
            }
        }

        using RangeObject data = builder.Build(range.Generation, range.Epoch, range.ArrivedAt, []);
        RangeFooter built = RangeFooter.Read(data.Parts[^1].Span)!;
        foreach (RangeFooter template in templates)
        {
            EpochStart[] before = [.. template.Epochs.Where(static one => one.Epoch != LeaderEpoch.None)];
            EpochStart[] epochs = [.. before, .. built.Epochs.Where(one => before.Length == 0 || one.Epoch > before[0].Epoch)];
            byte[] footer = (template with { Chunks = built.Chunks, Epochs = epochs }).Write();
            if (footer.Length == range.FooterBytes && Crc32C.Compute(footer) == range.Checksum)
            {
                return new RangeObject(
                    range,
                    [.. data.Parts.SkipLast(1).Select(static part => part.Retain()), SharedBuffer.CopyOf(footer)]
                );
            }
        }

        return null;
    }
}
