using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Metadata.Topics;

namespace GoQueue.Broker.PartitionLoops;

/// <summary>Applies a topic's limits on producer timestamps.</summary>
internal static class TimestampLimits
{
    private const int MaxCompressionRatio = 16;

    /// <summary>Validates the records of a batch. Only a topic with a one-sided limit needs a second pass over the records.</summary>
    public static Error? ValidateRecords(
        ReadOnlySpan<byte> batch,
        TopicSettings topic,
        TimeProvider time,
        BatchIds? ids,
        bool mayBeTargeted,
        out bool hasTtl
    )
    {
        bool usesProducerTime = topic.TimestampType == TimestampType.Create;
        UnixMillis now = usesProducerTime && topic.TimestampDifferenceMillis >= 0 ? UnixMillis.From(time) : UnixMillis.None;
        bool hasOneSidedLimit = usesProducerTime && (topic.TimestampBeforeMaxMillis >= 0 || topic.TimestampAfterMaxMillis >= 0);
        return RecordBatchValidator.ValidateRecords(
            batch,
            mayBeTargeted ? RecordReadLimits.Default : LimitsOf(topic),
            now,
            topic.TimestampDifferenceMillis,
            ids,
            mayBeTargeted,
            out hasTtl
        ) ?? (hasOneSidedLimit ? CheckOneSidedLimits(batch, topic, UnixMillis.From(time)) : null);
    }

    /// <summary>Every reader decompresses a whole batch, so a small batch of a client must not cost each read the largest buffer.</summary>
    private static RecordReadLimits LimitsOf(TopicSettings topic) =>
        new(
            (int)
                Math.Clamp(
                    (long)MaxCompressionRatio * topic.MaxMessageBytes,
                    MaxCompressionRatio << 20,
                    RecordReadLimits.Default.MaxDecompressedBytes
                )
        );

    private static Error? CheckOneSidedLimits(ReadOnlySpan<byte> batch, TopicSettings topic, UnixMillis now)
    {
        using RecordBatchReader reader = RecordBatchReader.Open(batch, RecordReadLimits.Default, out Error? error);
        foreach (Record record in reader)
        {
            bool isFuture = record.Timestamp > now;
            long limit = isFuture ? topic.TimestampAfterMaxMillis : topic.TimestampBeforeMaxMillis;
            if (limit >= 0 && Math.Abs(record.Timestamp.Value - now.Value) > limit)
            {
                return new Error(
                    ErrorCode.InvalidArgument,
                    $"the timestamp {record.Timestamp.Value} is too far {(isFuture ? "after" : "before")} the broker's time {now.Value}; "
                        + $"the topic allows a difference of {limit} ms"
                );
            }
        }

        return error;
    }
}
