using System.Buffers;
using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using GoQueue.Core;
using GoQueue.Metadata.Groups;
using GoQueue.Sqs.Messages;
using GoQueue.Sqs.Queues;
using GoQueue.Sqs.Serving;
using GoQueue.Sqs.Sns.Filters;
using GoQueue.Sqs.Sns.Topics;
using GoQueue.Sqs.Wire;

namespace GoQueue.Sqs.Sns.Publishing;

/// <summary>One valid message of Publish or PublishBatch, and the copies that queues receive of it.</summary>
internal sealed class Notification
{
    private const int MaxSubjectLength = 100;

    private readonly SqsCall call;
    private readonly SnsTopic topic;
    private readonly byte[] body;
    private readonly MessageAttribute[] attributes;
    private readonly string? subject;
    private readonly string? group;
    private readonly string? deduplicationId;
    private readonly UnixMillis time;

    /// <summary>The same for all requests that publish this message, so that each queue stores it once.</summary>
    private readonly Guid identity;

    private byte[]? envelope;

    /// <param name="position">The position in a batch, counted from 1; 0 for Publish.</param>
    /// <exception cref="SqsException">The message is invalid.</exception>
    public Notification(SqsCall call, SnsTopic topic, Parameters fields, int position)
    {
        this.call = call;
        this.topic = topic;
        time = call.Now;
        byte[] message = fields.Utf8("Message");
        attributes = NotificationAttributes.Read(fields, position == 0 ? string.Empty : $"publishBatchRequestEntries.{position}.member.");
        Size = message.Length + attributes.Sum(static attribute => attribute.Size);
        body = Size <= AttributeRules.MaxMessageBytes && fields.Text("MessageStructure") == "json" ? Select(message) : message;
        subject = fields.Text("Subject");
        group = fields.Text("MessageGroupId");
        deduplicationId = fields.Text("MessageDeduplicationId");
        if (deduplicationId is null && topic.Attribute(TopicAttributes.ContentBasedDeduplication) == "true")
        {
            deduplicationId = Digests.Sha256(body);
        }

        Validate();
        Id = call.Caller.InvocationId is { } invocation
            ? Derive($"{call.Caller.User}\n{invocation}\n{position}", fields.Json)
            : Guid.NewGuid();
        bool isPerGroup = topic.Attribute(TopicAttributes.FifoThroughputScope) == "MessageGroup";
        identity = topic.IsFifo ? Derive($"{(isPerGroup ? group : null)} {deduplicationId}", []) : Id;
        SequenceNumber = topic.IsFifo ? ReceivedMessage.SequenceNumberOf(new Offset(call.Listener.NextSequence())) : null;
        Filters = new FilterInput(body, attributes);
    }

    public Guid Id { get; }

    public string? SequenceNumber { get; }

    /// <summary>Whether no earlier request can have published this message.</summary>
    public bool IsFirstAttempt => !topic.IsFifo && (call.Caller.InvocationId is null || call.Caller.IsFirstAttempt);

    /// <summary>The size that the limits of SNS refer to.</summary>
    public int Size { get; }

    public FilterInput Filters { get; }

    /// <summary>Why a matching subscription has no copy, or null.</summary>
    public SqsException? Failure { get; set; }

    /// <param name="isRedriven">Whether the queue is the dead-letter queue, which several subscriptions can share.</param>
    public OutgoingMessage CopyFor(SnsSubscription subscription, SqsQueue queue, bool isRedriven) =>
        new(
            queue,
            subscription.IsRaw ? body : envelope ??= WriteEnvelope(),
            subscription.IsRaw ? attributes : [],
            queue.IsFifo || !topic.IsFifo ? group : null,
            queue.IsFifo ? deduplicationId : null
        )
        {
            Sender = call.Caller,
            CopyId = isRedriven ? $"sns {identity:N} {subscription.Id:N}" : $"sns {identity:N}",
        };

    public void WriteResult(ResponseWriter to)
    {
        to.Write("MessageId", Id.ToString());
        to.Write(nameof(SequenceNumber), SequenceNumber);
    }

    /// <summary>Returns the text for queues from a message that has one text for each protocol.</summary>
    private static byte[] Select(byte[] message)
    {
        try
        {
            JsonElement texts = JsonElement.Parse(message);
            string fallback = TextOf(texts, "default")
                ?? throw SnsErrors.Invalid("Message Structure - No default entry in JSON message body");
            return Encoding.UTF8.GetBytes(TextOf(texts, "sqs") ?? fallback);
        }
        catch (Exception malformed) when (malformed is JsonException or InvalidOperationException)
        {
            throw SnsErrors.Invalid("Message Structure - JSON message body failed to parse");
        }

        static string? TextOf(JsonElement texts, string protocol) =>
            texts.TryGetProperty(protocol, out JsonElement text) && text.ValueKind == JsonValueKind.String ? text.GetString() : null;
    }

    private void Validate()
    {
        string? problem =
            subject is { Length: 0 or > MaxSubjectLength } || subject?.Any(char.IsControl) is true ? "Subject"
            : body.Length == 0 ? "Empty message"
            : topic.IsFifo && group is null ? "The MessageGroupId parameter is required for FIFO topics"
            : topic.IsFifo && deduplicationId is null
                ? "The topic should either have ContentBasedDeduplication enabled or MessageDeduplicationId provided explicitly"
            : !topic.IsFifo && deduplicationId is not null
                ? "MessageDeduplicationId Reason: The request includes MessageDeduplicationId parameter that is not valid for this topic type"
            : null;
        if (problem is not null)
        {
            throw SnsErrors.Invalid(problem);
        }

        OutgoingMessage.ValidateId("MessageGroupId", group);
        OutgoingMessage.ValidateId("MessageDeduplicationId", deduplicationId);
    }

    /// <summary>Returns a UUID that depends on the arguments and on the topic, which has another id after it is re-created.</summary>
    private Guid Derive(string scope, ReadOnlySpan<byte> content)
    {
        Span<byte> hash = stackalloc byte[SHA256.HashSizeInBytes];
        SHA256.HashData(Encoding.UTF8.GetBytes($"{topic.Group.Id} {Digests.Sha256(content)} {scope}"), hash);
        hash[6] = (byte)((hash[6] & 0x0F) | 0x40); // validators expect the version and the variant of a random UUID
        hash[8] = (byte)((hash[8] & 0x3F) | 0x80);
        return new Guid(hash[..16], bigEndian: true);
    }

    private byte[] WriteEnvelope()
    {
        ArrayBufferWriter<byte> bytes = new(Size + 512);
        using (JsonResponseWriter json = new(bytes))
        {
            json.Write("Type", nameof(Notification));
            WriteResult(json);
            json.Write("TopicArn", SnsTopic.ArnOf(call, topic.Name));
            json.Write("Subject", subject);
            json.Write("Message", body);
            json.Write(
                "Timestamp",
                DateTimeOffset.FromUnixTimeMilliseconds(time.Value).ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture)
            );
            if (attributes.Length > 0)
            {
                json.BeginMap("MessageAttributes", string.Empty);
                foreach (MessageAttribute attribute in attributes)
                {
                    json.BeginEntry(attribute.Name);
                    json.Write("Type", attribute.Type);
                    json.Write(
                        "Value",
                        attribute.IsBinary ? Encoding.ASCII.GetBytes(Convert.ToBase64String(attribute.Value)) : attribute.Value
                    );
                    json.EndEntry();
                }

                json.EndMap();
            }

            json.Complete(string.Empty);
        }

        return bytes.WrittenSpan.ToArray();
    }
}
