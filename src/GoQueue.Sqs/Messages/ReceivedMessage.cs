using System.Buffers.Text;
using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using GoQueue.Broker.Groups;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Sqs.Queues;
using GoQueue.Sqs.Wire;

namespace GoQueue.Sqs.Messages;

/// <summary>A stored record as an SQS message. The record can come from any interface.</summary>
internal sealed class ReceivedMessage
{
    /// <summary>Gives all sequence numbers 20 digits, so that they also sort as text.</summary>
    private const ulong FirstSequenceNumber = 10_000_000_000_000_000_000;

    private readonly Dictionary<string, string> reserved = new(StringComparer.Ordinal);

    private ReceivedMessage(SqsQueue queue, in Record record, ReceiptHandle handle, in LeasedRange lease)
    {
        Handle = handle;
        IsEncoded = !XmlText.IsValid(record.Value);
        Body = IsEncoded ? Encoding.ASCII.GetBytes(Convert.ToBase64String(record.Value)) : record.Value.ToArray();
        Dictionary<string, byte[]>? values = null;
        string? origin = null;
        long? published = null;
        long? received = null;
        int earlierReceives = 0; // in the queues that have dead-lettered the message
        foreach (RecordHeaderView header in record.Headers)
        {
            string name = Encoding.UTF8.GetString(header.Key);
            if (!name.StartsWith(SqsHeaders.Reserved, StringComparison.Ordinal))
            {
                if (!header.Value.IsEmpty && !header.Key.IsEmpty && XmlText.IsValid(header.Key))
                {
                    (values ??= new(StringComparer.Ordinal))[name] = header.Value.ToArray();
                }

                continue;
            }

            reserved[name] = Encoding.UTF8.GetString(header.Value);
            long? number = Utf8Parser.TryParse(header.Value, out long parsed, out _) ? parsed : null;
            origin ??= name == "goqueue-dlq-source" ? reserved[name] : null;
            published ??= name == "goqueue-dlq-published" ? number : null;
            received ??= name == "goqueue-dlq-first-received" ? number : null;
            earlierReceives += name == "goqueue-dlq-attempts" ? (int)Math.Clamp(number ?? 0, 0, 1000) : 0;
        }

        // As at AWS, a move task makes a new message, and dead-lettering does not.
        bool wasMoved = reserved.ContainsKey("goqueue-redriven-from");
        SentAt =
            !wasMoved && long.TryParse(Header(SqsHeaders.Sent), CultureInfo.InvariantCulture, out long sent)
                ? sent
                : published ?? record.Timestamp.Value;

        // Without a stamp, the earliest possible time stands in for that of an earlier receive.
        UnixMillis first =
            lease.Stamp is { First.IsNone: false } stamp ? stamp.First
            : lease.Attempt > 1 ? record.Timestamp
            : handle.ReceivedAt;
        FirstReceivedAt = Math.Max(SentAt, received ?? (earlierReceives > 0 ? SentAt : first.Value));
        ReceiveCount = earlierReceives + lease.Attempt;
        IsRedelivered = lease.Attempt > 1;
        Id = (wasMoved || !Guid.TryParseExact(Header(SqsHeaders.Id), "D", out _) ? null : Header(SqsHeaders.Id))
            ?? DeriveId($"{origin ?? $"{queue.Name}/{handle.Receipt.Partition.Partition}/{record.Offset}"} {SentAt}");
        GroupId =
            !queue.IsFifo ? Header(FairnessKey.HeaderName)
            : record.KeyIsNull ? null
            : XmlText.IsValid(record.Key) ? Encoding.UTF8.GetString(record.Key)
            : Convert.ToBase64String(record.Key);
        Attributes = values is null ? [] : WithTypes(values);
    }

    public ReceiptHandle Handle { get; }

    public string Id { get; }

    public byte[] Body { get; }

    /// <summary>Whether the value is not text, so that <see cref="Body"/> is its base64 form.</summary>
    public bool IsEncoded { get; }

    public MessageAttribute[] Attributes { get; }

    public string? GroupId { get; }

    public long SentAt { get; }

    public long FirstReceivedAt { get; }

    public int ReceiveCount { get; }

    /// <summary>Whether this queue has delivered the message before.</summary>
    public bool IsRedelivered { get; }

    /// <summary>The queue that has last dead-lettered the message, or null.</summary>
    public string? SourceQueue => Header("goqueue-dlq-source")?.Split('/')[0];

    /// <summary>Decodes the leased messages of some batches.</summary>
    public static List<ReceivedMessage> Read(
        SqsQueue queue,
        TopicPartition partition,
        IReadOnlyList<BufferSlice> slices,
        IReadOnlyList<LeasedRange> leased,
        UnixMillis now,
        bool hasEpochs
    )
    {
        List<ReceivedMessage> messages = [];
        LeaseCursor leases = new(leased);
        foreach (BufferSlice slice in slices)
        {
            foreach (ReadOnlySpan<byte> batch in new RecordBatchSequence(slice.Span))
            {
                if (new RecordBatchHeader(batch).IsControl)
                {
                    continue;
                }

                using RecordBatchReader reader = RecordBatchReader.Open(batch, RecordReadLimits.Default, out _); // checked when it was stored
                foreach (Record record in reader)
                {
                    if (leases.Covers(record.Offset))
                    {
                        ReceiptHandle handle = new(
                            new Receipt(partition, record.Offset, 1, leases.Current.Delivery),
                            leases.Current.Stamp?.Last ?? now,
                            hasEpochs ? new RecordBatchHeader(batch).LeaderEpoch : null
                        );
                        messages.Add(new ReceivedMessage(queue, record, handle, leases.Current));
                    }
                }
            }
        }

        return messages;
    }

    public static string SequenceNumberOf(Offset offset) =>
        (FirstSequenceNumber + (ulong)offset.Value).ToString(CultureInfo.InvariantCulture);

    /// <summary>Returns one of the broker's headers, or null.</summary>
    public string? Header(string name) => reserved.GetValueOrDefault(name);

    /// <summary>Gives a message from another interface an id that is the same in every delivery.</summary>
    private static string DeriveId(string identity) => new Guid(SHA256.HashData(Encoding.UTF8.GetBytes(identity)).AsSpan(0, 16)).ToString();

    private MessageAttribute[] WithTypes(Dictionary<string, byte[]> values)
    {
        Dictionary<string, string> types = new(StringComparer.Ordinal);
        foreach (string line in Header(SqsHeaders.Types)?.Split('\n') ?? [])
        {
            if (line.Split(':', 2) is [string name, string type] && MessageAttribute.IsType(type))
            {
                types[name] = type;
            }
        }

        return
        [
            .. from entry in values
            let attribute = new MessageAttribute(entry.Key, types.GetValueOrDefault(entry.Key, MessageAttribute.StringType), entry.Value)
            select attribute.IsBinary || XmlText.IsValid(entry.Value) ? attribute : attribute with { Type = MessageAttribute.BinaryType },
        ];
    }
}
