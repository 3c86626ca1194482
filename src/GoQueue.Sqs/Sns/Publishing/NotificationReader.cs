using System.Text;
using System.Text.Json;
using GoQueue.Sqs.Messages;
using GoQueue.Sqs.Queues;
using GoQueue.Sqs.Serving;
using GoQueue.Sqs.Sns.Topics;
using GoQueue.Sqs.Wire;

namespace GoQueue.Sqs.Sns.Publishing;

/// <summary>Reads and validates one message of Publish or PublishBatch.</summary>
internal static class NotificationReader
{
    private const int MaxSubjectLength = 100;

    /// <param name="position">The position in a batch, counted from 1; 0 for Publish.</param>
    /// <exception cref="SqsException">The message is invalid.</exception>
    public static Notification Read(SqsCall call, SnsTopic topic, Parameters fields, int position)
    {
        byte[] message = fields.Utf8("Message");
        MessageAttribute[] attributes = NotificationAttributes.Read(
            fields,
            position == 0 ? string.Empty : $"publishBatchRequestEntries.{position}.member."
        );
        int size = message.Length + attributes.Sum(static attribute => attribute.Size);
        byte[] body = size <= AttributeRules.MaxMessageBytes && fields.Text("MessageStructure") == "json" ? Select(message) : message;
        string? group = fields.Text("MessageGroupId");
        string? deduplicationId = fields.Text("MessageDeduplicationId")
            ?? (topic.Attribute(TopicAttributes.ContentBasedDeduplication) == "true" ? Digests.Sha256(body) : null);
        Guid id = call.Caller.InvocationId is { } invocation
            ? Derive($"{call.Caller.User}\n{invocation}\n{position}", fields.Json)
            : call.Broker.NewId();
        bool isPerGroup = topic.Attribute(TopicAttributes.FifoThroughputScope) == "MessageGroup";
        Notification read = new(body, attributes)
        {
            Id = id,
            Identity = topic.IsFifo ? Derive($"{(isPerGroup ? group : null)} {deduplicationId}", []) : id,
            Time = call.Now,
            TopicArn = SnsTopic.ArnOf(call, topic.Name),
            Endpoint = call.Caller.Endpoint,
            SignatureVersion = topic.Attribute(TopicAttributes.SignatureVersion),
            Subject = fields.Text("Subject"),
            Group = group,
            DeduplicationId = deduplicationId,
            Sender = call.Caller,
            RequestSize = size,
            Sequence = topic.IsFifo ? call.Listener.NextSequence() : 0,
            IsFirstAttempt = !topic.IsFifo && (call.Caller.InvocationId is null || call.Caller.IsFirstAttempt),
        };
        Validate(read, topic.IsFifo);
        return read;

        // The group has another id after the topic is re-created.
        Guid Derive(string scope, ReadOnlySpan<byte> content) => Digests.Uuid($"{topic.Group.Id} {Digests.Sha256(content)} {scope}");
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

    private static void Validate(Notification message, bool isFifo)
    {
        string? problem =
            message.Subject is { Length: 0 or > MaxSubjectLength } || message.Subject?.Any(char.IsControl) is true ? "Subject"
            : message.Body.Length == 0 ? "Empty message"
            : isFifo && message.Group is null ? "The MessageGroupId parameter is required for FIFO topics"
            : isFifo && message.DeduplicationId is null
                ? "The topic should either have ContentBasedDeduplication enabled or MessageDeduplicationId provided explicitly"
            : !isFifo && message.DeduplicationId is not null
                ? "MessageDeduplicationId Reason: The request includes MessageDeduplicationId parameter that is not valid for this topic type"
            : null;
        if (problem is not null)
        {
            throw SnsErrors.Invalid(problem);
        }

        OutgoingMessage.ValidateId("MessageGroupId", message.Group);
        OutgoingMessage.ValidateId("MessageDeduplicationId", message.DeduplicationId);
    }
}
