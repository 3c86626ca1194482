using System.Buffers;
using System.Text;
using GoQueue.Core;
using GoQueue.Core.Fields;
using GoQueue.Sqs.Messages;
using GoQueue.Sqs.Serving;
using GoQueue.Sqs.Sns.Publishing;
using GoQueue.Sqs.Wire;

namespace GoQueue.Sqs.Sns.Relaying;

/// <summary>One record in the log of an SNS topic. See docs/internals/formats/sns-log.md.</summary>
/// <param name="Subscriptions">The subscriptions that need a copy. The publish has applied their filters.</param>
internal sealed record LogEntry(Notification Message, Guid[] Subscriptions)
{
    private const byte Version = 1;

    /// <summary>Whether the copies have the ids of a topic without a log, so that queues recognize the retry of an earlier publish.</summary>
    public bool KeepsIdentity { get; init; }

    public Offset Offset { get; private init; }

    /// <summary>The approximate size in memory and in the log.</summary>
    public long Bytes => Message.Size + 1024L;

    /// <summary>
    /// Returns the stored form. In a FIFO topic, the offset decides the sequence number and the ids. A later message with the same
    /// deduplication id is therefore no duplicate, even in a queue that receives both messages together.
    /// </summary>
    public LogEntry At(Offset offset)
    {
        if (!Message.IsFifo)
        {
            return this with { Offset = offset };
        }

        long sequence = Message.Sequence + offset.Value;
        Guid id = Digests.Uuid($"{Message.Identity} {sequence}");
        return this with
        {
            Offset = offset,
            Message = Message with { Sequence = sequence, Id = id, Identity = KeepsIdentity ? Message.Identity : id },
        };
    }

    /// <exception cref="InvalidDataException">The bytes are not an entry.</exception>
    public static LogEntry Read(ReadOnlySpan<byte> bytes, IRelayHost host)
    {
        FieldReader from = new(bytes);
        bool isKnown = from.ReadByte() == Version;
        bool keepsIdentity = from.ReadBoolean();
        Guid[] subscriptions = new Guid[from.ReadCount(itemSize: 16, int.MaxValue)];
        foreach (ref Guid subscription in subscriptions.AsSpan())
        {
            subscription = from.ReadGuid();
        }

        MessageAttribute[] attributes = new MessageAttribute[from.ReadCount(itemSize: 12, int.MaxValue)];
        foreach (ref MessageAttribute attribute in attributes.AsSpan())
        {
            attribute = new MessageAttribute(ReadText(ref from), ReadText(ref from), from.ReadBlob(int.MaxValue).ToArray());
        }

        Notification message = new(from.ReadBlob(int.MaxValue).ToArray(), attributes)
        {
            Id = from.ReadGuid(),
            Identity = from.ReadGuid(),
            Time = new UnixMillis(from.ReadInt64()),
            Sequence = from.ReadInt64(),
            TopicArn = ReadText(ref from),
            Endpoint = ReadText(ref from),
            SignatureVersion = ReadText(ref from),
            Subject = ReadOptional(ref from),
            Group = ReadOptional(ref from),
            DeduplicationId = ReadOptional(ref from),
            Sender = new StoredSender(host, ReadText(ref from), ReadText(ref from), ReadOptional(ref from)),
        };
        return isKnown && from.IsAtEnd
            ? new LogEntry(message, subscriptions) { KeepsIdentity = keepsIdentity }
            : throw new InvalidDataException("the log of an SNS topic has a malformed record");
    }

    public void Write(IBufferWriter<byte> to)
    {
        to.WriteByte(Version);
        to.WriteBoolean(KeepsIdentity);
        to.WriteInt32(Subscriptions.Length);
        Array.ForEach(Subscriptions, to.WriteGuid);
        to.WriteInt32(Message.Attributes.Length);
        foreach (MessageAttribute attribute in Message.Attributes)
        {
            WriteTexts(to, attribute.Name, attribute.Type);
            to.WriteBlob(attribute.Value);
        }

        to.WriteBlob(Message.Body);
        to.WriteGuid(Message.Id);
        to.WriteGuid(Message.Identity);
        to.WriteInt64(Message.Time.Value);
        to.WriteInt64(Message.Sequence);
        WriteTexts(
            to,
            Message.TopicArn,
            Message.Endpoint,
            Message.SignatureVersion,
            Message.Subject,
            Message.Group,
            Message.DeduplicationId
        );
        WriteTexts(to, Message.Sender.User, Message.Sender.Address, Message.Sender.TraceHeader);
    }

    private static string ReadText(ref FieldReader from) => Encoding.UTF8.GetString(from.ReadBlob(int.MaxValue));

    private static string? ReadOptional(ref FieldReader from) => ReadText(ref from) is { Length: > 0 } text ? text : null;

    private static void WriteTexts(IBufferWriter<byte> to, params ReadOnlySpan<string?> texts)
    {
        foreach (string? text in texts)
        {
            to.WriteBlob(Encoding.UTF8.GetBytes(text ?? string.Empty));
        }
    }

    private sealed record StoredSender(IRelayHost Host, string User, string Address, string? TraceHeader) : ISqsSender
    {
        public string? ProveSender(ReadOnlySpan<byte> body) => Host.ProveSender(User, body);
    }
}
