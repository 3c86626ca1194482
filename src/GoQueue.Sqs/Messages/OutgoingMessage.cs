using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Metadata.Topics;
using GoQueue.Sqs.Queues;
using GoQueue.Sqs.Serving;
using GoQueue.Sqs.Wire;

namespace GoQueue.Sqs.Messages;

/// <summary>One message for a queue, from its parameters to its result.</summary>
internal sealed class OutgoingMessage
{
    private const int MaxIdLength = 128;
    private const int MaxTraceBytes = 4096;
    private const string TraceAttribute = "AWSTraceHeader";
    private const string WrongQueueType = "The request include parameter that is not valid for this queue type.";

    private readonly SqsQueue queue;
    private readonly byte[] body;
    private readonly MessageAttribute[] attributes;
    private readonly MessageAttribute[] systemAttributes;
    private readonly int? delay;
    private readonly string? group;
    private string? deduplicationId;

    /// <exception cref="SqsException">A parameter has the wrong type.</exception>
    public OutgoingMessage(SqsQueue queue, Parameters fields)
    {
        this.queue = queue;
        body = fields.Utf8("MessageBody");
        attributes = MessageAttribute.Read(fields, "MessageAttributes");
        systemAttributes = MessageAttribute.Read(fields, "MessageSystemAttributes");
        delay = fields.Integer("DelaySeconds");
        group = fields.Text("MessageGroupId");
        deduplicationId = fields.Text("MessageDeduplicationId");
    }

    /// <summary>Creates the copy of an SNS message.</summary>
    public OutgoingMessage(SqsQueue queue, byte[] body, MessageAttribute[] attributes, string? group, string? deduplicationId)
    {
        this.queue = queue;
        this.body = body;
        this.attributes = attributes;
        this.group = group;
        this.deduplicationId = deduplicationId;
        systemAttributes = [];
    }

    public SqsQueue Queue => queue;

    public required ISqsSender Sender { get; init; }

    /// <summary>Set for the copy of an SNS message. The broker deduplicates by it, in any queue.</summary>
    public string? CopyId { get; init; }

    /// <summary>The retry of a copy must reach the same partition, because deduplication is per partition.</summary>
    public PartitionIndex Partition { get; set; }

    /// <summary>The partition of the message group in a FIFO queue.</summary>
    public PartitionIndex GroupPartition => queue.Document.RoutesByKey ? queue.Topic.PartitionOf(Encoding.UTF8.GetBytes(group!)) : default;

    public TopicPartition Location => new(queue.Topic.Id, Partition);

    /// <summary>The partition count from which <see cref="Partition"/> follows, or 0. Its leader rejects a copy whose id has moved.</summary>
    public int KnownPartitions { get; private set; }

    /// <summary>The size that the limits of SQS refer to.</summary>
    public int Size => body.Length + attributes.Sum(static attribute => attribute.Size);

    /// <summary>The size of an SNS message without its envelope, which does not count toward the limit of a queue.</summary>
    public int? PublishedSize { get; init; }

    /// <summary>The delay before the message is stored visibly. A FIFO queue applies its delay at delivery instead.</summary>
    public int DelaySeconds => queue.IsFifo ? 0 : delay ?? queue.DelaySeconds;

    /// <summary>A duplicate gets the id of its original.</summary>
    public required string Id { get; set; }

    public Offset Offset { get; set; }

    /// <summary>Why the message was not stored, or null.</summary>
    public SqsException? Failure { get; set; }

    public bool IsBatchedWith(OutgoingMessage other) =>
        queue.Topic.Id == other.queue.Topic.Id && Partition == other.Partition && KnownPartitions == other.KnownPartitions;

    /// <summary>Sets the partition of a copy from its id.</summary>
    /// <param name="isFirstAttempt">True if no earlier request can have stored the copy, which may then avoid a partition.</param>
    public void Route(WritablePartitions writable, bool isFirstAttempt)
    {
        KnownPartitions = queue.IsFifo ? 0 : queue.Topic.Partitions.Count;
        if (queue.IsFifo || queue.Topic.Partitions.Count == 1)
        {
            Partition = queue.IsFifo ? GroupPartition : default;
            return;
        }

        byte[] id = Encoding.UTF8.GetBytes(MessageIdOf(0)!);
        Partition = queue.Topic.PartitionOf(id);
        if (isFirstAttempt && !writable.Includes(queue.Topic, Partition))
        {
            Partition = writable.ChoosePartition(queue.Topic, Murmur3.Hash(id));
            KnownPartitions = 0;
        }
    }

    /// <summary>Checks what a FIFO queue requires. As at AWS, a violation fails a whole batch.</summary>
    public void RequireFifoParameters(bool isBatch)
    {
        if (queue.IsFifo && group is null)
        {
            SqsException missing = SqsException.Missing("MessageGroupId");
            throw isBatch ? SqsException.Invalid(missing.Message) : missing;
        }

        if (queue.IsFifo && deduplicationId is null)
        {
            deduplicationId =
                queue.Attribute(AttributeRules.ContentBasedDeduplication) == "true"
                    ? Digests.Sha256(body)
                    : throw SqsException.Invalid(
                        "The queue should either have ContentBasedDeduplication enabled or MessageDeduplicationId provided explicitly"
                    );
        }
    }

    public void Validate(bool isBatch)
    {
        int limit = queue.Number(AttributeRules.MaximumMessageSize);
        if (body.Length == 0)
        {
            throw SqsException.Missing("MessageBody");
        }

        if ((PublishedSize ?? Size) > limit)
        {
            throw SqsException.Invalid(
                $"One or more parameters {(isBatch ? "cannot be validated" : "are invalid")}. Reason: Message must be shorter than {limit} bytes."
            );
        }

        if (!XmlText.IsValid(body))
        {
            throw new SqsException(
                SqsErrorCode.InvalidMessageContents,
                $"Invalid characters found. Valid unicode characters are {XmlText.Allowed}"
            );
        }

        if (delay is < 0 or > AttributeRules.MaxDelaySeconds || (queue.IsFifo && delay > 0))
        {
            throw SqsException.Invalid(
                "DelaySeconds",
                delay,
                queue.IsFifo ? WrongQueueType : $"Must be between 0 and {AttributeRules.MaxDelaySeconds}, if provided."
            );
        }

        ValidateId("MessageGroupId", group);
        ValidateId("MessageDeduplicationId", deduplicationId);
        if (!queue.IsFifo && deduplicationId is not null)
        {
            throw SqsException.Invalid("MessageDeduplicationId", deduplicationId, WrongQueueType);
        }

        MessageAttribute.Validate(attributes);
        foreach (MessageAttribute attribute in systemAttributes)
        {
            if (attribute is not { Name: TraceAttribute, Type: MessageAttribute.StringType, Value.Length: <= MaxTraceBytes })
            {
                throw SqsException.Invalid(
                    $"The only message system attribute is {TraceAttribute}, a String of at most {MaxTraceBytes} bytes."
                );
            }

            attribute.ValidateValue();
        }
    }

    /// <summary>Returns false if the message does not fit into the batch.</summary>
    /// <param name="purges">See <see cref="QueueDocument.Purges"/>.</param>
    public bool TryAppend(RecordBatchBuilder batch, UnixMillis now, int purges) =>
        TryAppend(batch, now, purges, [], queue.Topic.Settings.MaxMessageBytes);

    /// <summary>Like the other overload, for another topic than that of the queue.</summary>
    public bool TryAppend(RecordBatchBuilder batch, UnixMillis now, int purges, RecordHeader[] added, int maxBatchBytes)
    {
        List<RecordHeader> headers = [.. attributes.Select(static one => new RecordHeader(one.HeaderName, one.Value)), .. added];
        string? messageId = MessageIdOf(purges);
        Add(SqsHeaders.Id, Id);
        Add(SqsHeaders.Sender, Sender.User);
        Add(SqsHeaders.SenderProof, Sender.ProveSender(body));
        Add(SqsHeaders.Sent, DelaySeconds > 0 ? now.Value.ToString(CultureInfo.InvariantCulture) : null);
        Add(
            SqsHeaders.Types,
            string.Join(
                '\n',
                attributes.Where(static one => one.Type != MessageAttribute.StringType).Select(static one => $"{one.HeaderName}:{one.Type}")
            )
        );
        Add(SqsHeaders.DeduplicationId, messageId == deduplicationId ? null : deduplicationId);
        Add(FairnessKey.HeaderName, queue.IsFifo ? null : group);
        Add(SqsHeaders.Trace, systemAttributes is [var trace] ? Encoding.UTF8.GetString(trace.Value) : TraceOf(Sender));
        return batch.TryAppend(
            now,
            queue.IsFifo ? Encoding.UTF8.GetBytes(group!) : default,
            keyIsNull: !queue.IsFifo,
            body,
            valueIsNull: false,
            System.Runtime.InteropServices.CollectionsMarshal.AsSpan(headers),
            maxBatchBytes,
            messageId is null ? default : Encoding.UTF8.GetBytes(messageId)
        );

        void Add(string name, string? text)
        {
            if (!string.IsNullOrEmpty(text))
            {
                headers.Add(RecordHeader.OfText(name, text));
            }
        }
    }

    public void WriteResult(ResponseWriter to)
    {
        to.Write("MessageId", Id);
        to.Write("MD5OfMessageBody", Digests.Md5(body));
        to.Write("MD5OfMessageAttributes", MessageAttribute.DigestOf(attributes));
        to.Write("MD5OfMessageSystemAttributes", MessageAttribute.DigestOf(systemAttributes));
        to.Write("SequenceNumber", queue.IsFifo ? ReceivedMessage.SequenceNumberOf(Offset) : null);
    }

    /// <summary>An invalid header does not fail the send, because a proxy may have added it.</summary>
    private static string? TraceOf(ISqsSender sender) =>
        sender.TraceHeader is { Length: <= MaxTraceBytes } text && !text.AsSpan().ContainsAnyExceptInRange(' ', '~') ? text : null;

    public static void ValidateId(string parameter, string? id)
    {
        if (id is not null && (id.Length is 0 or > MaxIdLength || id.AsSpan().ContainsAnyExceptInRange('!', '~')))
        {
            throw SqsException.Invalid(
                parameter,
                id,
                $"{parameter} can only include alphanumeric and punctuation characters. 1 to {MaxIdLength} in length."
            );
        }
    }

    /// <summary>Returns the id by which the broker deduplicates. A derived id contains a space, which a client's id cannot.</summary>
    public string? MessageIdOf(int purges)
    {
        if (CopyId is not null)
        {
            return $"{purges} {CopyId}";
        }

        bool isPerGroup = queue.IsFifo && queue.Attribute(AttributeRules.DeduplicationScope) == "messageGroup";
        return deduplicationId is null || (purges == 0 && !isPerGroup)
            ? deduplicationId
            : $"{purges} {Convert.ToBase64String(SHA256.HashData(Encoding.UTF8.GetBytes($"{(isPerGroup ? group : null)} {deduplicationId}")))}";
    }
}
