using System.Globalization;
using GoQueue.Core.Records;
using GoQueue.Sqs.Queues;
using GoQueue.Sqs.Serving;
using GoQueue.Sqs.Wire;

namespace GoQueue.Sqs.Messages;

/// <summary>Writes received messages with the attributes that the request selects.</summary>
internal sealed class MessageWriter(SqsCall call, SqsQueue queue)
{
    /// <summary>Marks a body that is the base64 form of a binary value. It is returned even if it was not requested.</summary>
    private static readonly MessageAttribute Encoded = new("goqueue-encoding", MessageAttribute.StringType, [.. "base64"u8]);

    private readonly IReadOnlyList<string> filters = call.Parameters.Texts("MessageAttributeNames");
    private readonly HashSet<string> systemNames =
    [
        .. call.Parameters.Texts("AttributeNames"),
        .. call.Parameters.Texts("MessageSystemAttributeNames"),
    ];
    private readonly ResponseWriter to = call.Response;

    /// <summary>An empty response has no list.</summary>
    public void Write(List<ReceivedMessage> messages)
    {
        if (messages.Count == 0)
        {
            return;
        }

        to.BeginList("Messages", "Message");
        foreach (ReceivedMessage message in messages)
        {
            to.BeginItem();
            to.Write("MessageId", message.Id);
            to.Write("ReceiptHandle", message.Handle.ToText(queue));
            to.Write("MD5OfBody", Digests.Md5(message.Body));
            to.Write("Body", message.Body);
            to.WriteMap("Attributes", "Attribute", "Name", SystemAttributesOf(message));
            WriteAttributes([
                .. message.Attributes.Where(attribute => IsSelected(attribute.Name)),
                .. message.IsEncoded ? [Encoded] : Array.Empty<MessageAttribute>(),
            ]);
            to.EndItem();
        }

        to.EndList();
    }

    private bool IsSelected(string name) =>
        filters.Any(filter =>
            filter is "All" or "*"
            || filter == name
            || (filter.EndsWith(".*", StringComparison.Ordinal) && name.AsSpan().StartsWith(filter.AsSpan()[..^2]))
        );

    private void WriteAttributes(MessageAttribute[] attributes)
    {
        if (attributes.Length == 0)
        {
            return;
        }

        to.Write("MD5OfMessageAttributes", MessageAttribute.DigestOf(attributes));
        to.BeginMap("MessageAttributes", "MessageAttribute");
        foreach (MessageAttribute attribute in attributes)
        {
            to.BeginEntry(attribute.Name);
            to.Write("DataType", attribute.Type);
            if (attribute.IsBinary)
            {
                to.Write("BinaryValue", Convert.ToBase64String(attribute.Value));
            }
            else
            {
                to.Write("StringValue", attribute.Value);
            }

            to.EndEntry();
        }

        to.EndMap();
    }

    private string SenderOf(ReceivedMessage message) =>
        message.Header(SqsHeaders.Sender) is { } user
        && message.Header(SqsHeaders.SenderProof) is { } proof
        && call.Caller.IsSender(user, message.Body, proof)
            ? user
            : call.Listener.Account;

    private List<KeyValuePair<string, string>> SystemAttributesOf(ReceivedMessage message)
    {
        List<KeyValuePair<string, string>> values = [];

        if (systemNames.Count == 0)
        {
            return values;
        }

        Add("SenderId", SenderOf(message));
        Add("SentTimestamp", message.SentAt.ToString(CultureInfo.InvariantCulture));
        Add("ApproximateReceiveCount", message.ReceiveCount.ToString(CultureInfo.InvariantCulture));
        Add("ApproximateFirstReceiveTimestamp", message.FirstReceivedAt.ToString(CultureInfo.InvariantCulture));
        Add("MessageGroupId", message.GroupId);
        Add("AWSTraceHeader", message.Header(SqsHeaders.Trace));
        Add("DeadLetterQueueSourceArn", message.SourceQueue is { } source ? call.ArnOf(source) : null);
        if (queue.IsFifo)
        {
            Add("SequenceNumber", ReceivedMessage.SequenceNumberOf(message.Handle.Receipt.First));
            Add(
                "MessageDeduplicationId",
                message.SourceQueue is not null
                    ? message.Id
                    : message.Header(SqsHeaders.DeduplicationId) ?? message.Header(RecordId.HeaderName)
            );
        }

        return values;

        void Add(string name, string? value)
        {
            if (value is not null && (systemNames.Contains("All") || systemNames.Contains(name)))
            {
                values.Add(KeyValuePair.Create(name, value));
            }
        }
    }
}
