using System.Globalization;
using System.Text;
using GoQueue.Core;
using GoQueue.Core.Records;

namespace GoQueue.Broker.Delayed.Recurring;

/// <summary>Gives each run of a schedule its own message id: the id of the schedule's message or else its name, a colon and the time.</summary>
internal static class ScheduleRunIds
{
    /// <summary>Returns the message of one run.</summary>
    /// <param name="hasHistory">Without a job history, a message without an id gets none.</param>
    public static ReadOnlyMemory<byte> Apply(ReadOnlyMemory<byte> batch, UnixMillis at, bool isManual, bool hasHistory)
    {
        using RecordBatchReader reader = RecordBatchReader.OpenStored(batch.Span);
        foreach (Record record in reader)
        {
            if (RecordId.TryGet(record, out ReadOnlySpan<byte> prefix) || hasHistory)
            {
                prefix = prefix.IsEmpty ? DelayHeaders.ScheduleOf(record) : prefix;
                string suffix = string.Create(CultureInfo.InvariantCulture, $":{at.Value}{(isManual ? ":manual" : null)}");
                byte[] id =
                    prefix.Length + suffix.Length <= RecordId.MaxBytes
                        ? [.. prefix, .. Encoding.ASCII.GetBytes(suffix)]
                        : Encoding.ASCII.GetBytes(UniqueJob.FormatRunId(IdHash.Of(prefix).Low) + suffix);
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
