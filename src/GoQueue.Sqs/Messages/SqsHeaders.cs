namespace GoQueue.Sqs.Messages;

/// <summary>
/// The record headers that store what SQS knows about a message, so that it survives delays, dead-lettering and backups. The body is the
/// record's value, and each message attribute is a header of its own.
/// </summary>
internal static class SqsHeaders
{
    /// <summary>Headers with this prefix belong to the broker. They are never message attributes.</summary>
    public const string Reserved = "goqueue-";

    public const string Id = "goqueue-sqs-id";

    /// <summary>The send time in ms. Only on delayed messages, whose timestamp is their delivery time.</summary>
    public const string Sent = "goqueue-sqs-sent";

    /// <summary>The user; absent if authentication is off.</summary>
    public const string Sender = "goqueue-sqs-sender";

    /// <summary>See <see cref="Serving.ISqsSender.ProveSender"/>.</summary>
    public const string SenderProof = "goqueue-sqs-proof";

    /// <summary>One line <c>NAME:TYPE</c> for each attribute whose type is not String.</summary>
    public const string Types = "goqueue-sqs-types";

    public const string Trace = "goqueue-sqs-trace";

    /// <summary>The deduplication id, if it differs from the broker's message id.</summary>
    public const string DeduplicationId = "goqueue-sqs-deduplication-id";
}
