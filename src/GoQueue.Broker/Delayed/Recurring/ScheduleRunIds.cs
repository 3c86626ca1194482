using System.Globalization;
using System.Text;
using GoQueue.Core;
using GoQueue.Core.Records;

namespace GoQueue.Broker.Delayed.Recurring;

/// <summary>The message ids of a schedule's runs.</summary>
internal static class ScheduleRunIds
{
    /// <summary>Returns the message of one run in a topic with a job history. Without an id, it gets the name, a colon and the time.</summary>
    public static ReadOnlyMemory<byte> Apply(ReadOnlyMemory<byte> batch, UnixMillis at, bool isManual)
    {
        using RecordBatchReader reader = RecordBatchReader.OpenStored(batch.Span);
        foreach (Record record in reader)
        {
            if (!RecordId.TryGet(record, out _))
            {
                ReadOnlySpan<byte> name = DelayHeaders.ScheduleOf(record);
                string suffix = string.Create(CultureInfo.InvariantCulture, $":{at.Value}{(isManual ? ":manual" : null)}");
                byte[] id =
                    name.Length + suffix.Length <= RecordId.MaxBytes
                        ? [.. name, .. Encoding.ASCII.GetBytes(suffix)]
                        : Encoding.ASCII.GetBytes(UniqueJob.FormatRunId(IdHash.Of(name).Low) + suffix);
                return WithId(batch.Span, id);
            }
        }

        return batch;
    }

    /// <summary>Copies a message with another id, or without one.</summary>
    public static byte[] WithId(ReadOnlySpan<byte> batch, ReadOnlySpan<byte> id)
    {
        using RecordBatchReader reader = RecordBatchReader.OpenStored(batch);
        using RecordBatchBuilder builder = new();
        builder.Reset(lane: reader.Header.Lane);
        foreach (Record record in reader)
        {
            List<RecordHeader> headers = [];
            foreach (RecordHeaderView header in record.Headers)
            {
                headers.Add(new(Encoding.UTF8.GetString(header.Key), header.Value.ToArray(), header.ValueIsNull));
            }

            // The header of a delayed message's producer must stay the last one.
            headers.RemoveAll(static header => header.Key == RecordId.HeaderName);
            headers.InsertRange(0, id.IsEmpty ? [] : [new RecordHeader(RecordId.HeaderName, id.ToArray())]);
            builder.TryAppend(record.Timestamp, record.Key, record.KeyIsNull, record.Value, record.ValueIsNull, [.. headers], int.MaxValue);
        }

        return builder.BuildInPlace().ToArray();
    }
}
