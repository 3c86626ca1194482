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
            if (!RecordId.TryGet(record, out ReadOnlySpan<byte> prefix) && !hasHistory)
            {
                break;
            }

            prefix = prefix.IsEmpty ? DelayHeaders.ScheduleOf(record) : prefix;
            string suffix = string.Create(CultureInfo.InvariantCulture, $":{at.Value}{(isManual ? ":manual" : null)}");
            byte[] id =
                prefix.Length + suffix.Length <= RecordId.MaxBytes
                    ? [.. prefix, .. Encoding.ASCII.GetBytes(suffix)]
                    : Encoding.ASCII.GetBytes(UniqueJob.FormatRunId(IdHash.Of(prefix).Low) + suffix);
            List<RecordHeader> headers = [];
            foreach (RecordHeaderView header in record.Headers)
            {
                if (!header.Key.SequenceEqual(RecordId.HeaderKey))
                {
                    headers.Add(new(Encoding.UTF8.GetString(header.Key), header.Value.ToArray(), header.ValueIsNull));
                }
            }

            using RecordBatchBuilder builder = new();
            builder.Reset(lane: reader.Header.Lane);
            builder.TryAppend(
                record.Timestamp,
                record.Key,
                record.KeyIsNull,
                record.Value,
                record.ValueIsNull,
                [.. headers],
                int.MaxValue,
                id
            );
            return builder.BuildInPlace().ToArray();
        }

        return batch;
    }
}
