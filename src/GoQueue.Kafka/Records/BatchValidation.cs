using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Kafka.Protocol;
using GoQueue.Metadata.Topics;

namespace GoQueue.Kafka.Records;

/// <summary>The reason why a batch is rejected, and the records that caused it (KIP-467).</summary>
internal sealed record BatchRejection(KafkaError Error, string Message)
{
    public ProduceResponse.Record[] Records { get; init; } = [];
}

/// <summary>
/// Applies Kafka's rules for produced batches where they differ from the broker's rules. The broker still validates every batch, so a valid
/// batch is parsed here only if its topic is compacted or limits timestamps.
/// </summary>
internal static class BatchValidation
{
    private const long NoTimestamp = -1;
    private const short FirstVersionWithZstd = 7;

    /// <summary>Bounds the size of the response to a highly compressed batch.</summary>
    public const int MaxRecordErrors = 10_000;

    public static BatchRejection? CheckHeader(ReadOnlySpan<byte> batch, short version)
    {
        if (batch.Length < RecordBatchLayout.HeaderSize)
        {
            return new(KafkaError.InvalidRecord, "the request must contain one record batch with magic 2 for each partition");
        }

        RecordBatchHeader header = new(batch);
        if (header.Magic != RecordBatchLayout.CurrentMagic || header.TotalSize != batch.Length || header.BaseOffset != Offset.Zero)
        {
            return new(KafkaError.InvalidRecord, "a partition must have exactly one record batch, with magic 2 and base offset 0");
        }

        BatchRejection? rejection = header switch
        {
            { Compression: CompressionCodec.Zstd } when version < FirstVersionWithZstd => new(
                KafkaError.UnsupportedCompressionType,
                $"zstd requires Produce version {FirstVersionWithZstd} or later"
            ),
            { IsControl: true } => new(KafkaError.InvalidRecord, "clients cannot write control batches"),
            { ProducerId.IsNone: false, BaseSequence: < 0 } => new(KafkaError.InvalidRecord, "the base sequence must be 0 or more"),
            { HasLogAppendTime: true } => new(KafkaError.InvalidTimestamp, "producers must use the timestamp type CreateTime"),
            _ when header.RecordCount < 1 || header.LastOffsetDelta != header.RecordCount - 1 => new(
                KafkaError.InvalidRecord,
                $"the record count {header.RecordCount} is invalid for the last offset delta {header.LastOffsetDelta}"
            ),
            _ => null,
        };
        return rejection is not null && HasValidCrc(batch) ? rejection : null;
    }

    /// <summary>Whether the records must be checked even if the broker does not reject the batch immediately.</summary>
    public static bool NeedsRecordCheck(ReadOnlySpan<byte> batch, TopicSettings topic)
    {
        RecordBatchHeader header = new(batch);
        bool limitsTimestamps =
            topic.TimestampBeforeMaxMillis >= 0 || topic.TimestampAfterMaxMillis >= 0 || topic.TimestampDifferenceMillis >= 0;
        return topic.CleanupPolicy.Compacts()
            || limitsTimestamps
            || header.BaseTimestamp.Value < 0
            || header.MaxTimestamp < header.BaseTimestamp;
    }

    /// <summary>Checks the keys and timestamps. A wrong checksum or size is left for the broker to report.</summary>
    /// <param name="needsRebuild">Whether the batch has a defect that Kafka tolerates and that <see cref="Rebuild"/> corrects.</param>
    public static BatchRejection? CheckRecords(ReadOnlySpan<byte> batch, TopicSettings topic, UnixMillis now, out bool needsRebuild)
    {
        needsRebuild = false;
        if (batch.Length > topic.MaxMessageBytes || !HasValidCrc(batch))
        {
            return null;
        }

        using RecordBatchReader reader = RecordBatchReader.Open(batch, RecordReadLimits.Default, out Error? unreadable);
        if (unreadable is { } error)
        {
            return new(error.Code == ErrorCode.CorruptBatch ? KafkaError.InvalidRecord : error.Code.ToKafka(), error.Detail);
        }

        List<ProduceResponse.Record>? invalid = null;
        KafkaError code = KafkaError.InvalidRecord;
        long maxTimestamp = NoTimestamp;
        int index = 0;
        foreach (Record record in reader)
        {
            bool lacksKey = record.KeyIsNull && topic.CleanupPolicy.Compacts();
            if ((lacksKey || !IsAllowed(record.Timestamp.Value, topic, now)) && (invalid ??= []).Count < MaxRecordErrors)
            {
                code = lacksKey ? code : KafkaError.InvalidTimestamp;
                string reason = lacksKey
                    ? "a message for a compacted topic must have a key"
                    : $"the timestamp {record.Timestamp.Value} is outside the topic's limits at the broker's time {now.Value}";
                invalid.Add(new() { Index = index, Why = reason });
            }

            needsRebuild |= record.Timestamp.Value < 0;
            maxTimestamp = Math.Max(maxTimestamp, record.Timestamp.Value);
            index++;
        }

        needsRebuild |= reader.Header.MaxTimestamp.Value != maxTimestamp || reader.Header.BaseTimestamp.Value < 0;
        return invalid is null ? null : new(code, $"record {invalid[0].Index} is invalid: {invalid[0].Why}") { Records = [.. invalid] };
    }

    /// <summary>
    /// Returns a copy with a correct maximum timestamp, in which records without a timestamp have the current time. The caller owns it.
    /// </summary>
    public static SharedBuffer Rebuild(ReadOnlySpan<byte> batch, UnixMillis now)
    {
        RecordBatchHeader header = new(batch);
        using RecordBatchReader reader = RecordBatchReader.Open(batch, RecordReadLimits.Default, out _);
        using RecordBatchBuilder builder = new();
        builder.Reset(
            lane: header.Lane,
            codec: header.Compression,
            isTransactional: header.IsTransactional,
            hasMessageIds: header.HasMessageIds
        );
        foreach (Record record in reader)
        {
            bool fits = builder.TryAppendCopy(record.Timestamp.Value < 0 ? now : record.Timestamp, record, [], [], int.MaxValue);
            Invariant.Check(fits, "a batch without a size limit accepts every record");
        }

        return builder.Finish(header.ProducerId, header.ProducerEpoch, header.BaseSequence);
    }

    private static bool IsAllowed(long timestamp, TopicSettings topic, UnixMillis now)
    {
        if (timestamp == NoTimestamp || topic.TimestampType == TimestampType.Append)
        {
            return true;
        }

        long limit = timestamp > now.Value ? topic.TimestampAfterMaxMillis : topic.TimestampBeforeMaxMillis;
        return timestamp >= 0 && IsWithin(limit) && IsWithin(topic.TimestampDifferenceMillis);

        bool IsWithin(long millis) => millis < 0 || Math.Abs(timestamp - now.Value) <= millis;
    }

    private static bool HasValidCrc(ReadOnlySpan<byte> batch) =>
        new RecordBatchHeader(batch).Crc == Crc32C.Compute(RecordBatchHeader.CrcCovered(batch));
}
