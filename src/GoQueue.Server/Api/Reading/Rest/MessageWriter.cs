using System.Text.Json;
using GoQueue.Core;
using GoQueue.Core.Records;

namespace GoQueue.Server.Api.Reading.Rest;

/// <summary>
/// Writes the messages of fetched batches as JSON, up to the limits. Skips state records, offsets before the start, and expired messages
/// (<see cref="RecordTtl.TryShow"/>).
/// </summary>
internal sealed class MessageWriter(
    Utf8JsonWriter json,
    int partition,
    Offset from,
    UnixMillis now,
    int limit,
    int maxBytes,
    bool isCompacted = false,
    int? valueLimit = null
)
{
    private readonly MessageFields fields = new(json) { ValueLimit = valueLimit };
    private long bytes;
    private bool hasBegun;

    public int Count { get; private set; }

    /// <summary>The next offset to read.</summary>
    public Offset Next { get; private set; } = from;

    /// <summary>The leader epoch of the record before <see cref="Next"/>; null until a record has been read.</summary>
    public LeaderEpoch? LastEpoch { get; private set; }

    /// <summary>The limits are reached: nothing more is written.</summary>
    public bool IsFull { get; private set; }

    /// <summary>
    /// Writes the messages of the first batch only, so that the caller can flush between batches. Returns an error if the batch cannot be
    /// decoded; earlier output is kept.
    /// </summary>
    /// <param name="length">The size of that batch, or all remaining bytes if they contain no complete batch.</param>
    public Error? WriteFirst(ReadOnlySpan<byte> batches, out int length)
    {
        RecordBatchSequence run = new(batches);
        if (!run.MoveNext())
        {
            length = batches.Length;
            return null;
        }

        length = run.Current.Length;
        return IsFull ? null : WriteBatch(run.Current);
    }

    /// <summary>Completes the response. If no message was written, writes the whole response.</summary>
    /// <param name="last">Leader epoch of the record before <see cref="Next"/>; null leaves it out.</param>
    public void Finish(Offset highWatermark, Offset logStart, LeaderEpoch? last, TopicId topic)
    {
        BeginOnce();
        json.WriteEndArray();
        json.WriteNumber("nextOffset"u8, Next.Value);
        if (last is { Value: >= 0 } epoch)
        {
            json.WriteNumber("lastEpoch"u8, epoch.Value);
        }

        json.WriteNumber("highWatermark"u8, highWatermark.Value);
        json.WriteNumber("logStartOffset"u8, logStart.Value);
        json.WriteString("topicId"u8, topic.ToString());
        json.WriteEndObject();
    }

    private Error? WriteBatch(ReadOnlySpan<byte> batch)
    {
        RecordBatchHeader header = new(batch);
        if (header.NextOffset <= Next)
        {
            return null;
        }

        if (!header.IsControl)
        {
            using RecordBatchReader reader = RecordBatchReader.Open(batch, RecordReadLimits.Default, out Error? error);
            if (error is { } damage)
            {
                return new Error(
                    ErrorCode.CorruptLog,
                    $"the batch at offsets {header.BaseOffset} to {header.LastOffset} cannot be decoded ({damage.Detail}); resume "
                        + $"reading at {header.NextOffset}"
                );
            }

            foreach (Record record in reader)
            {
                if (record.Offset < Next)
                {
                    continue;
                }

                if (IsFull)
                {
                    return null;
                }

                if (RecordTtl.TryShow(record, now, isCompacted, out Record shown))
                {
                    BeginOnce();
                    json.WriteStartObject();
                    fields.Write(partition, shown, header.Lane);
                    json.WriteEndObject();
                    bytes += shown.Key.Length + Math.Min(shown.Value.Length, valueLimit ?? int.MaxValue);
                    Count++;
                    IsFull = Count >= limit || bytes >= maxBytes;
                }

                (Next, LastEpoch) = (record.Offset.Next, header.LeaderEpoch);
            }
        }

        // Take the next offset from the header, because compaction may have removed the batch's last records.
        (Next, LastEpoch) = IsFull ? (Next, LastEpoch) : (header.NextOffset, header.LeaderEpoch);
        return null;
    }

    /// <summary>Starts the response at the first message, so that an error response is possible until then.</summary>
    private void BeginOnce()
    {
        if (!hasBegun)
        {
            hasBegun = true;
            json.WriteStartObject();
            json.WriteStartArray("messages"u8);
        }
    }
}
