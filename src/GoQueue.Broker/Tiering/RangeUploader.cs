using GoQueue.Broker.Operations;
using GoQueue.Broker.PartitionLoops;
using GoQueue.Core;
using GoQueue.Core.Scheduling;
using GoQueue.Core.Tiering;
using GoQueue.Partitions.Tiering;
using GoQueue.Partitions.Transactions;
using GoQueue.Storage;
using GoQueue.Storage.Tiering;

namespace GoQueue.Broker.Tiering;

/// <summary>
/// Uploads a leader's next range and then commits the record that adds it to the manifest. The record is fenced by the leader epoch, so a
/// stale leader or a late PUT leaves only an orphaned object. Thread-safe, with one call at a time for each partition.
/// </summary>
internal sealed class RangeUploader(TieredStorage storage, TieringOptions options, BrokerEnvironment environment)
{
    /// <summary>The number of aborted transactions in memory from which those of evicted segments are left to the footers.</summary>
    private const int MaxAborted = 1000;

    private readonly Lock gate = new();
    private TimeSpan nextUploadAt = TimeSpan.MinValue;

    /// <summary>Returns false if nothing below the offset needs an upload.</summary>
    /// <param name="upTo">At most the last stable offset, so that the outcome of every transaction in the range is known.</param>
    public async Task<Result<bool>> UploadNextAsync(
        PartitionLoop loop,
        TierLeadership leadership,
        Offset upTo,
        CancellationToken cancellationToken
    )
    {
        if (
            !(await TieredStorage.CommittedManifestAsync(loop, leadership.Epoch)).TryGet(
                out (TierManifest Manifest, OffsetRange Records) state,
                out Error error
            )
        )
        {
            return error;
        }

        Offset start = loop.LogStart;
        Offset from = Offset.Max(state.Manifest.End, start);
        if (from >= upTo || (state.Records.First <= from && upTo <= state.Records.End && !leadership.Trailing.IsDue))
        {
            leadership.Trailing.Skipped(state.Records.First);
            leadership.IdleUpTo = state.Records.First <= from ? state.Records.End : leadership.IdleUpTo;
            return false;
        }

        if (
            !(await storage.Ownership(cancellationToken)).TryGet(out TierOwnership ownership, out error)
            || !(
                await environment.Readers.RunAsync(() =>
                    Build(loop, state.Manifest, new OffsetRange(from, upTo), ownership.Generation, leadership.Epoch)
                )
            ).TryGet(out RangeObject? built, out error)
        )
        {
            return error.Code != ErrorCode.OffsetOutOfRange ? error
                : loop.LogStart > from ? true // retention deleted the segment; the next call starts after it
                : (Result<bool>)RangeReader.NotStored(loop.Partition, from);
        }

        using (built)
        {
            leadership.UploadingEnd = built.Range.End;
            await Task.Delay(Reserve(built.Range.DataBytes), environment.Time, cancellationToken);
            error = await storage.Ranges.PutAsync(loop.Partition, built, cancellationToken);
        }

        return error.Code == ErrorCode.None ? await CommitAsync(loop, leadership, state.Manifest.With(built.Range, start)) : error;
    }

    /// <summary>Returns how long the node's upload rate would delay the last of these bytes.</summary>
    public TimeSpan DelayOf(long bytes)
    {
        lock (gate)
        {
            TimeSpan now = environment.Time.GetElapsedTime(0);
            return (nextUploadAt > now ? nextUploadAt - now : TimeSpan.Zero) + DurationOf(bytes);
        }
    }

    private TimeSpan DurationOf(long bytes) =>
        TimeSpan.FromSeconds(options.UploadBytesPerSecond > 0 ? (double)bytes / options.UploadBytesPerSecond : 0);

    private Result<RangeObject> Build(PartitionLoop loop, TierManifest manifest, OffsetRange offsets, int generation, LeaderEpoch epoch)
    {
        PartitionLog log = loop.Tier.Log;
        using RangeBuilder range = new(loop.Partition, manifest, offsets.First, log.Epochs.Before(offsets.First));
        if (!RangeSource.Fill(range, log, offsets.End, UnixMillis.From(environment.Time)).TryGet(out UnixMillis arrivedAt, out Error error))
        {
            return error;
        }

        if (range.DataBytes == 0)
        {
            return new Error(ErrorCode.OffsetNotAvailable, $"partition {loop.Partition} has no batch at offset {offsets.First} yet");
        }

        AbortedTransaction[] aborted = AbortedBatches.Between(loop.State.Transactions.Aborted, range.First, range.End);
        return range.Build(
            generation,
            epoch,
            arrivedAt,
            aborted.Select(static one => new AbortedRange(one.Producer, one.First, one.Marker, one.Stable))
        );
    }

    /// <summary>Not cancellable: the next upload must not read the manifest while this record is queued.</summary>
    private async Task<Result<bool>> CommitAsync(PartitionLoop loop, TierLeadership leadership, TierManifest manifest)
    {
        if (loop.State.Transactions.Aborted.Count >= MaxAborted)
        {
            manifest = manifest with { LocalFrom = Offset.Max(manifest.LocalFrom, Offset.Min(loop.FirstKept, manifest.Last!.First)) };
        }

        SharedBuffer record = TierPart.Record(manifest, UnixMillis.From(environment.Time));
        PublishReceipt receipt = await loop.AppendStateAsync(record, leadership.Epoch);
        if (!receipt.IsOk)
        {
            return receipt.Error;
        }

        leadership.Trailing.Uploaded();
        leadership.Oldest = manifest.Last!.First <= manifest.Start ? manifest.Last : leadership.Oldest;
        return true;
    }

    /// <summary>Returns how long an upload must wait to keep the node within its upload rate.</summary>
    private TimeSpan Reserve(int bytes)
    {
        lock (gate)
        {
            TimeSpan now = environment.Time.GetElapsedTime(0);
            TimeSpan start = nextUploadAt > now ? nextUploadAt : now;
            nextUploadAt = start + DurationOf(bytes);
            return start - now;
        }
    }
}
