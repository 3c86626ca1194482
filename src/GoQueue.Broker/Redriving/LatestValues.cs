using System.Globalization;
using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Metadata.Topics;

namespace GoQueue.Broker.Redriving;

/// <summary>
/// Prevents a redrive from restoring an old value in a compacted topic. Call <see cref="Track"/> for every key of the redrive, so that each
/// partition is read only once. Then call <see cref="SelectCurrentAsync"/> before each transaction and <see cref="VerifyAsync"/> before
/// its commit. Keys and values are kept as hashes. Not thread-safe.
/// </summary>
internal sealed class LatestValues(IPartitionRequests partitions, TimeProvider time)
{
    private const int ReadBytes = 1 << 20;

    private readonly HashSet<IdHash> keys = [];
    private readonly Dictionary<TopicPartition, Offset> scannedTo = [];
    private readonly Dictionary<TopicPartition, Offset> logStarts = [];
    private readonly Dictionary<(TopicPartition Partition, IdHash Key), Value> latest = [];

    public void Track(ReadOnlySpan<byte> key)
    {
        if (keys.Add(IdHash.Of(key)))
        {
            scannedTo.Clear(); // earlier scans ignored this key
        }
    }

    /// <summary>Returns the messages whose key has been neither changed nor deleted. Errors: those of a fetch.</summary>
    public async ValueTask<Result<List<DeadLetterToSend>>> SelectCurrentAsync(IReadOnlyList<DeadLetterToSend> messages)
    {
        DeadLetterToSend[] keyed = [.. messages.Where(static message => message.SetsValue)];
        Array.ForEach(keyed, message => Track(message.Key));
        foreach (TopicPartition partition in keyed.SelectMany(PartitionsOf).Distinct())
        {
            Result<Offset> scanned = await ScanAsync(partition, readsUncommitted: false, (key, value) => latest[(partition, key)] = value);
            if (!scanned.IsOk)
            {
                return scanned.Error;
            }

            scannedTo[partition] = scanned.Value;
        }

        return messages.Select(message => message.SetsValue ? IfCurrent(message) : message).OfType<DeadLetterToSend>().ToList();
    }

    /// <summary>
    /// Returns a retriable error if a producer has written another value since the messages were selected. The copies are in the log by
    /// now, so a value that this scan misses follows them and wins.
    /// </summary>
    public async ValueTask<Error> VerifyAsync(IReadOnlyList<DeadLetterToSend> written)
    {
        bool hasChanged = false;
        foreach (
            IGrouping<TopicPartition, DeadLetterToSend> partition in written
                .Where(static message => message.SetsValue)
                .GroupBy(static message => message.Target)
        )
        {
            // Once retention has removed a key, one transaction can redrive several of its values.
            ILookup<IdHash, IdHash> copies = partition.ToLookup(static message => IdHash.Of(message.Key), HashOf);
            Result<Offset> scanned = await ScanAsync(partition.Key, readsUncommitted: true, (key, value) =>
                hasChanged |= copies.Contains(key) && !copies[key].Contains(value.Hash)
            );
            if (!scanned.IsOk)
            {
                return scanned.Error;
            }
        }

        return hasChanged ? new Error(ErrorCode.Overloaded, "a producer is changing the key of a message in the compacted topic") : default;
    }

    private DeadLetterToSend? IfCurrent(DeadLetterToSend message)
    {
        // Without hash ranges, a key can return to an earlier owner, so only the timestamps show which partition has the newest value.
        IdHash key = IdHash.Of(message.Key);
        bool isByTime = message.Topic.Settings.Partitioner != Partitioner.Ranges;
        foreach (
            TopicPartition partition in PartitionsOf(message)
                .OrderByDescending(one => isByTime ? latest.GetValueOrDefault((one, key)).TimestampMillis : 0)
        )
        {
            if (!latest.TryGetValue((partition, key), out Value value))
            {
                continue;
            }

            long? ttl = value.ExpiresAtMillis - UnixMillis.From(time).Value;
            if (value.Hash != HashOf(message) || ttl <= 0)
            {
                return null;
            }

            // A producer that chose the partition itself will also write the next value there. The copy expires with the original.
            bool hasMoved = KeyOwners.Previous(message.Topic, message.Key).Contains(partition.Partition);
            return message with
            {
                Partition = hasMoved ? message.Partition : partition.Partition,
                Headers = ttl is { } millis
                    ? [.. message.Headers, RecordHeader.OfText(RecordTtl.HeaderName, millis.ToString(CultureInfo.InvariantCulture))]
                    : message.Headers,
            };
        }

        // The key no longer exists. Unless retention has removed the original, a tombstone or its TTL has deleted the key.
        TopicPartition source = new(message.Topic.Id, message.SourcePartition!.Value);
        bool hasAgedOut = message.Topic.Settings.CleanupPolicy.Deletes() && message.LiveSourceOffset < logStarts[source];
        return message.Value is null ? message
            : hasAgedOut ? message with { IsKeyUnknown = true }
            : null;
    }

    /// <summary>The partitions that may hold the key, starting with the partition that has the newest values.</summary>
    private static IEnumerable<TopicPartition> PartitionsOf(DeadLetterToSend message) =>
        KeyOwners
            .Previous(message.Topic, message.Key)
            .Prepend(message.Partition)
            .Append(message.SourcePartition!.Value)
            .Select(index => new TopicPartition(message.Topic.Id, index));

    private static IdHash HashOf(DeadLetterToSend message) => message.Value is null ? IdHash.None : IdHash.Of(message.Value);

    /// <summary>Visits the values of tracked keys that follow the last selection, and returns the offset reached.</summary>
    private async ValueTask<Result<Offset>> ScanAsync(TopicPartition partition, bool readsUncommitted, Action<IdHash, Value> visit)
    {
        if (!(await partitions.OffsetsAsync(partition, CancellationToken.None)).TryGet(out PartitionOffsets range, out Error error))
        {
            return error;
        }

        logStarts[partition] = range.LogStart;
        Offset next = Offset.Max(range.LogStart, scannedTo.GetValueOrDefault(partition));
        while (next < (readsUncommitted ? range.HighWatermark : range.LastStable))
        {
            FetchRequest request = new(partition, next, ReadBytes, TimeSpan.Zero) { MayReadUncommitted = readsUncommitted };
            using FetchResult read = await partitions.FetchAsync(request, CancellationToken.None);
            if (!read.IsOk || read.NextOffset <= next)
            {
                return read.Error.Code is ErrorCode.None or ErrorCode.OffsetOutOfRange
                    ? new Error(ErrorCode.OffsetNotAvailable, $"offset {next} of partition {partition} cannot be read now")
                    : read.Error;
            }

            foreach (BufferSlice slice in read.Slices)
            {
                Visit(slice.Span, visit);
            }

            next = read.NextOffset;
        }

        return next;
    }

    private void Visit(ReadOnlySpan<byte> batches, Action<IdHash, Value> visit)
    {
        foreach (ReadOnlySpan<byte> batch in new RecordBatchSequence(batches))
        {
            if (new RecordBatchHeader(batch).IsControl)
            {
                continue;
            }

            using RecordBatchReader reader = RecordBatchReader.Open(batch, RecordReadLimits.Default, out _);
            foreach (Record record in reader)
            {
                if (!record.KeyIsNull && IdHash.Of(record.Key) is var key && keys.Contains(key))
                {
                    long timestamp = record.Timestamp.Value;
                    long? expiresAt = RecordTtl.TryGet(record, out long ttl) && ttl < long.MaxValue - timestamp ? timestamp + ttl : null;
                    visit(key, new Value(record.ValueIsNull ? IdHash.None : IdHash.Of(record.Value), timestamp, expiresAt));
                }
            }
        }
    }

    /// <param name="Hash">None for a tombstone.</param>
    private readonly record struct Value(IdHash Hash, long TimestampMillis, long? ExpiresAtMillis);
}
