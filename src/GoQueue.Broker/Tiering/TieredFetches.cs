using System.Collections.Immutable;
using GoQueue.Broker.Operations;
using GoQueue.Broker.PartitionLoops;
using GoQueue.Core;
using GoQueue.Partitions.Transactions;

namespace GoQueue.Broker.Tiering;

/// <summary>Serves one partition's reads from the object store. Batches and aborted transactions come from the same object.</summary>
internal sealed class TieredFetches(TopicPartition partition, PartitionTier tier, BrokerEnvironment environment)
{
    /// <summary>Returns whether a retained offset must be read from the store.</summary>
    public bool IsRemote(Offset offset) => tier.IsRemote(offset);

    public ValueTask<Result<TieredRead>> ReadAsync(Offset from, Offset upTo, int maxBytes, TimeSpan? timeout = null) =>
        environment.Tiering is { } storage
            ? storage.ReadAsync(partition, tier.Manifest, from, upTo, maxBytes, timeout)
            : new(TieredStorage.NotConfigured);

    public ValueTask<Result<Offset>> OffsetForTimeAsync(UnixMillis instant, OffsetRange within) =>
        environment.Tiering is { } storage
            ? storage.OffsetForTimeAsync(partition, tier.Manifest, instant, within)
            : new(TieredStorage.NotConfigured);

    /// <summary>Estimates the timestamp of the first message at or after an evicted offset. Downloads no messages.</summary>
    public ValueTask<UnixMillis> EstimateTimeAsync(Offset offset) =>
        environment.Tiering?.EstimateTimeAsync(partition, tier.Manifest, offset) ?? new(UnixMillis.None);

    /// <summary>Returns the batch of an evicted message. An expired message is still found during the deletion delay; then null.</summary>
    public async ValueTask<Result<byte[]?>> ReadBatchAsync(Offset message, Offset logStart)
    {
        if (!(await ReadAsync(message, message, 1)).TryGet(out TieredRead? read, out Error error))
        {
            return message < logStart ? (byte[]?)null : error;
        }

        using (read)
        {
            return read.Batches.Span.ToArray();
        }
    }

    /// <param name="validated">An empty result with the partition's offsets at the time that the request was validated.</param>
    public async ValueTask<FetchResult> FetchAsync(FetchRequest request, FetchResult validated, bool isLeader)
    {
        Offset upTo = request.MayReadUncommitted ? validated.HighWatermark : validated.LastStable;
        if (!(await ReadAsync(request.From, upTo, request.MaxBytes, request.StoreTimeout)).TryGet(out TieredRead? read, out Error error))
        {
            return validated.With([], error);
        }

        if (request.LastEpoch is { Value: >= 0 } last && read.FindDivergence(last) is { } parting)
        {
            read.Dispose();
            string detail =
                $"offset {request.From} of partition {partition.Partition} follows a record of leader epoch {last} that an unclean "
                + $"election removed: the log diverges at offset {parting.EndOffset}, the end of epoch {parting.Epoch}";
            return new FetchResult
            {
                Error = new Error(isLeader ? ErrorCode.LogTruncated : ErrorCode.OffsetNotAvailable, detail),
                Slices = [],
                NextOffset = parting.EndOffset,
                LastEpoch = parting.Epoch,
                HighWatermark = validated.HighWatermark,
                LogStartOffset = validated.LogStartOffset,
            };
        }

        BufferSlice[] slices = [read.Batches];
        environment.Metrics.Fetched(slices);
        ImmutableList<AbortedTransaction> aborted = environment.Tiering!.IgnoresAborted ? [] : read.ListAborted();
        return new FetchResult
        {
            Error = default,
            Slices =
                request.MayReadUncommitted || request.ListsAborted
                    ? slices
                    : AbortedBatches.Hide(slices, aborted, request.From, read.NextOffset),
            Aborted = request.ListsAborted ? AbortedBatches.List(slices, aborted, request.From, read.NextOffset) : [],
            LastStable = validated.LastStable,
            NextOffset = read.NextOffset,
            LastEpoch = read.EpochBefore(read.NextOffset).Epoch,
            HighWatermark = validated.HighWatermark,
            LogStartOffset = validated.LogStartOffset,
        };
    }
}
