using System.Text;
using GoQueue.Broker.Delivery.Leasing;
using GoQueue.Broker.Delivery.Polling;
using GoQueue.Broker.Delivery.Visibility;
using GoQueue.Broker.Groups;
using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Groups.Filters;

namespace GoQueue.Broker.Jobs;

/// <summary>Reads the messages of jobs for one request. It hides what the group would not receive. Not thread-safe.</summary>
internal sealed class JobReader(GroupView partition, GroupId group, DeliveryServices services)
{
    private readonly GroupFilter? filter = FilterScope.FilterOf(services.Image, group, partition.Partition.Topic) is { } text
        ? GroupFilter.Parse(text).Value
        : null;

    private readonly int maxFailures = services.MaxFailuresOf(partition, group);

    private readonly UnixMillis now = UnixMillis.From(services.Time);

    /// <summary>Returns false to end the scan before this record.</summary>
    public delegate bool Visitor(in Record record, in RecordBatchHeader batch);

    public bool HasFilter => filter is not null;

    /// <summary>The offsets that were requested and hold a state record.</summary>
    public HashSet<Offset> StateRecords { get; } = [];

    /// <summary>Copies the beginning of a record.</summary>
    public static JobMessage ToMessage(in Record record, PriorityLane lane)
    {
        List<RecordHeader> headers = [];
        foreach (RecordHeaderView header in record.Headers)
        {
            if (headers.Count < JobMessage.MaxHeaders)
            {
                headers.Add(
                    new RecordHeader(
                        Encoding.UTF8.GetString(Cut(header.Key, JobMessage.MaxHeaderBytes)),
                        Cut(header.Value, JobMessage.MaxHeaderBytes)
                    )
                );
            }
        }

        return new JobMessage(
            record.Timestamp,
            lane,
            record.KeyIsNull ? default(ReadOnlyMemory<byte>?) : Cut(record.Key, JobMessage.MaxKeyBytes),
            record.ValueIsNull ? default(ReadOnlyMemory<byte>?) : Cut(record.Value, JobMessage.MaxValueBytes),
            record.Value.Length,
            headers
        );
    }

    public bool Matches(in Record record, PriorityLane lane) => filter?.Matches(record, lane) is not false;

    /// <summary>Adds a job's attempt limit and, if requested, its message.</summary>
    public Job Complete(Job job, in Record record, PriorityLane lane, bool hasMessage) =>
        job with
        {
            MaxAttempts =
                maxFailures == int.MaxValue ? 0 : new DeliveryAttempts { Limit = AttemptLimit.Of(record) }.MaxFailures(maxFailures),
            Message = hasMessage ? ToMessage(record, lane) : null,
        };

    /// <summary>Visits the live messages at some offsets.</summary>
    /// <param name="messages">Sorted and distinct.</param>
    /// <returns>The offset at which the visitor ended the scan, or None.</returns>
    public ValueTask<Result<Offset>> ReadAsync(List<Offset> messages, Visitor visit) =>
        ScanAsync(
            Offset.Zero,
            from =>
                messages.BinarySearch(from) is var at && (at >= 0 ? at : ~at) is var next && next < messages.Count
                    ? messages[next]
                    : DeliveryState.NeverReached,
            long.MaxValue,
            visit
        );

    /// <summary>Visits the live messages up to the end of the readable log.</summary>
    /// <param name="skip">Returns the first wanted offset at or after the given one.</param>
    /// <param name="maxBytes">The scan ends early after it has read this much.</param>
    /// <returns>The offset at which the scan ended early, or None.</returns>
    public async ValueTask<Result<Offset>> ScanAsync(Offset from, Func<Offset, Offset> skip, long maxBytes, Visitor visit)
    {
        Offset end = partition.StableEnd;
        for (from = skip(Offset.Max(from, partition.LogStart)); from < end; from = skip(Offset.Max(from, partition.LogStart)))
        {
            if (maxBytes <= 0)
            {
                return from;
            }

            using FetchResult read = await partition.ReadAsync(from, GroupReader.SmallestRead);
            if (read.Error.Code == ErrorCode.OffsetOutOfRange && partition.LogStart > from)
            {
                continue;
            }

            if (!read.IsOk || read.NextOffset <= from)
            {
                return read.IsOk ? Offset.None : read.Error;
            }

            foreach (BufferSlice slice in read.Slices)
            {
                if (Visit(slice.Span, from, skip, visit) is { IsNone: false } stopped)
                {
                    return stopped;
                }

                maxBytes -= slice.Length;
            }

            from = read.NextOffset;
        }

        return Offset.None;
    }

    /// <summary>Cuts at a character boundary, so that a text stays a text.</summary>
    private static byte[] Cut(ReadOnlySpan<byte> bytes, int limit)
    {
        int length = Math.Min(bytes.Length, limit);
        while (length < bytes.Length && length > limit - 3 && (bytes[length] & 0xC0) == 0x80)
        {
            length--;
        }

        return bytes[..length].ToArray();
    }

    private Offset Visit(ReadOnlySpan<byte> batches, Offset from, Func<Offset, Offset> skip, Visitor visit)
    {
        Offset wanted = from;
        foreach (ReadOnlySpan<byte> batch in new RecordBatchSequence(batches))
        {
            RecordBatchHeader header = new(batch);
            wanted = wanted < header.BaseOffset ? skip(header.BaseOffset) : wanted;
            for (; header.IsControl && wanted < header.NextOffset; wanted = skip(wanted.Next))
            {
                StateRecords.Add(wanted);
            }

            if (wanted >= header.NextOffset)
            {
                continue;
            }

            GroupFilter? applied = GroupFilter.ForBatch(batch, filter);
            using RecordBatchReader records = RecordBatchReader.OpenStored(batch);
            foreach (Record record in records)
            {
                wanted = wanted < record.Offset ? skip(record.Offset) : wanted;
                bool isLive =
                    wanted == record.Offset && !RecordTtl.IsExpired(record, now) && applied?.Matches(record, header.Lane) is not false;
                if (isLive && !visit(record, header))
                {
                    return record.Offset;
                }
            }
        }

        return Offset.None;
    }
}
