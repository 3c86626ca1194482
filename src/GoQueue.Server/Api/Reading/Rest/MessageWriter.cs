using System.Text.Json;
using GoQueue.Core;
using GoQueue.Core.Records;

namespace GoQueue.Server.Api.Reading.Rest;

/// <summary>
/// Writes the messages of a stretch of batches as JSON: skips state records, what lies below the asked offset and what has outlived its time
/// to live (<see cref="RecordTtl.TryShow"/>); stops at the limits.
/// </summary>
internal sealed class MessageWriter(Utf8JsonWriter json, int partition, Offset from, UnixMillis now, int limit, int maxBytes, bool isCompacted = false, int? valueLimit = null)
{
    private readonly MessageFields fields = new(json) { ValueLimit = valueLimit };
    private long bytes;
    private bool hasBegun;

    public int Count { get; private set; }

    /// <summary>Where to go on reading.</summary>
    public Offset Next { get; private set; } = from;

    /// <summary>Leader epoch of the record before <see cref="Next"/>; null while nothing was passed.</summary>
    public LeaderEpoch? LastEpoch { get; private set; }

    /// <summary>The limits are reached: nothing more is written.</summary>
    public bool IsFull { get; private set; }

    /// <summary>
    /// Writes what the first batch of the run has, so that the caller can let go of it before the next. Answers the error of a batch that cannot
    /// be decoded; what was before it is written.
    /// </summary>
    /// <param name="length">Bytes of that batch; all that is left when no whole batch begins there.</param>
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

    /// <summary>Ends the answer; without any message it is written here from the start.</summary>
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
                return new Error(ErrorCode.CorruptLog,
                    $"the batch at offsets {header.BaseOffset} to {header.LastOffset} cannot be decoded ({damage.Detail}); resume "
                    + $"reading at {header.NextOffset}");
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

        // Compaction may have taken the last records of the batch: the next offset is the header's word.
        (Next, LastEpoch) = IsFull ? (Next, LastEpoch) : (header.NextOffset, header.LeaderEpoch);
        return null;
    }

    /// <summary>Nothing is written before the first message, so that until then a problem can still be answered.</summary>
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
