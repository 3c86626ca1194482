using System.Collections.Concurrent;
using GoQueue.Broker.Forwarding;
using GoQueue.Broker.Operations;
using GoQueue.Broker.Tiering;
using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Core.Records;
using GoQueue.Metadata.Topics;
using GoQueue.Server.Runtime;

namespace GoQueue.Server.Api.Cluster;

/// <summary>
/// Computes a partition's size and activity from ordinary requests to its leader. Thread-safe. Codes: those of
/// <see cref="IPartitionRequests"/>.
/// </summary>
internal sealed class PartitionStatsReader(BrokerPorts broker, IPartitionRoutes partitions)
{
    /// <summary>
    /// The capacity of the batch timestamp cache, which avoids rereading a log's first and last batch while they are unchanged.
    /// </summary>
    private const int MaxCachedBatches = 40_000;

    private readonly ConcurrentDictionary<(TopicPartition Partition, Offset At), (UnixMillis First, UnixMillis Last)> times = new();

    public ValueTask<Result<long>> SizeAsync(TopicPartition partition, CancellationToken cancellationToken) =>
        partitions.SizeAsync(partition, cancellationToken);

    /// <summary>Returns the number of retained messages and the timestamp of the first batch.</summary>
    public async ValueTask<Result<(long Messages, UnixMillis? Oldest)>> CountAsync(
        TopicPartition partition,
        CancellationToken cancellationToken
    )
    {
        if (
            !(await partitions.OffsetsAsync(partition, cancellationToken)).TryGet(out PartitionOffsets range, out Error error)
            || !(await broker.Api.Groups.CountMessagesAsync(partition, range.HighWatermark, cancellationToken)).TryGet(
                out long messages,
                out error
            )
        )
        {
            return error;
        }

        UnixMillis? oldest =
            messages > 0 && await TimesAsync(partition, range.LogStart, cancellationToken) is { IsOk: true } first
                ? first.Value.First
                : null;
        return (messages, oldest);
    }

    /// <summary>Counts the messages starting at the first one with a timestamp at or after the given time.</summary>
    public async ValueTask<Result<long>> CountSinceAsync(TopicPartition partition, UnixMillis since, CancellationToken cancellationToken)
    {
        Offset? estimate = MayEstimate(partition) ? await partitions.EstimateOffsetAsync(partition, since, cancellationToken) : null;
        Result<Offset> found = estimate is { } evicted ? evicted : await partitions.OffsetForTimeAsync(partition, since, cancellationToken);
        if (!found.TryGet(out Offset first, out Error error))
        {
            return error;
        }

        if (first.IsNone)
        {
            return 0;
        }

        return
            (await partitions.OffsetsAsync(partition, cancellationToken)).TryGet(out PartitionOffsets range, out error)
            && (await broker.Api.Groups.CountMessagesAsync(partition, first, cancellationToken)).TryGet(out long before, out error)
            && (await broker.Api.Groups.CountMessagesAsync(partition, range.HighWatermark, cancellationToken)).TryGet(
                out long all,
                out error
            )
            ? Math.Max(0, all - before)
            : error;
    }

    /// <summary>
    /// Returns the last batch's timestamp in Unix milliseconds, or -1 for an empty log. Group state records are in the same log and also
    /// count.
    /// </summary>
    public async ValueTask<Result<long>> LastWrittenAsync(TopicPartition partition, CancellationToken cancellationToken)
    {
        if (!(await partitions.OffsetsAsync(partition, cancellationToken)).TryGet(out PartitionOffsets range, out Error error))
        {
            return error;
        }

        return range.HighWatermark <= range.LogStart ? -1
            : (await TimesAsync(partition, new Offset(range.HighWatermark.Value - 1), cancellationToken)).TryGet(
                out (UnixMillis First, UnixMillis Last) batch,
                out error
            )
                ? batch.Last.Value
            : error;
    }

    private bool MayEstimate(TopicPartition partition) =>
        broker.Image.Level >= FeatureLevel.TieredEstimates
        && broker.Image.TryGetTopic(partition.Topic, out TopicImage? topic)
        && topic.Settings.Tiered;

    /// <summary>Returns the timestamps of the batch that contains the offset.</summary>
    private async ValueTask<Result<(UnixMillis First, UnixMillis Last)>> TimesAsync(
        TopicPartition partition,
        Offset at,
        CancellationToken cancellationToken
    )
    {
        if (times.TryGetValue((partition, at), out (UnixMillis First, UnixMillis Last) known))
        {
            return known;
        }

        if (MayEstimate(partition) && await partitions.EstimateTimeAsync(partition, at, cancellationToken) is { } estimate)
        {
            return (estimate, estimate);
        }

        using FetchResult read = await partitions.FetchAsync(
            new FetchRequest(partition, at, MaxBytes: 1, TimeSpan.Zero) { MayReadUncommitted = true },
            cancellationToken
        );
        if (!read.IsOk || read.Slices.Count == 0)
        {
            return read.IsOk
                ? new Error(ErrorCode.OffsetNotAvailable, $"partition {partition} no longer has a batch at offset {at}")
                : read.Error;
        }

        if (times.Count >= MaxCachedBatches)
        {
            times.Clear();
        }

        RecordBatchHeader header = new(read.Slices[0].Span);
        return times[(partition, at)] = (header.BaseTimestamp, header.MaxTimestamp);
    }
}
