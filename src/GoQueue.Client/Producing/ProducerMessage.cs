using System.Text;
using GoQueue.Core.Records;

namespace GoQueue.Client;

/// <summary>
/// A message to publish. The producer copies the key, value and headers when it accepts the message; do not modify them before then.
/// </summary>
/// <param name="Key">
/// The key, which determines the partition and is used for compaction. Null means no key, which differs from an empty key.
/// </param>
/// <param name="Value">The payload. Null is a tombstone, which removes the key from a compacted topic.</param>
public readonly record struct ProducerMessage(ReadOnlyMemory<byte>? Key, ReadOnlyMemory<byte>? Value)
{
    private readonly short maxAttempts;

    /// <summary>
    /// The headers, whose order is preserved. Header keys may repeat. <c>goqueue-ttl-ms</c> sets the message's TTL in decimal milliseconds.
    /// </summary>
    public ReadOnlyMemory<RecordHeader> Headers { get; init; }

    /// <summary>The priority for queue delivery. Consumers that read by offset always see log order. Default normal.</summary>
    public PriorityLane Priority { get; init; }

    /// <summary>
    /// An optional key that identifies the message's owner. Queues divide the deliveries of each priority fairly among these keys, so that
    /// one customer with many messages does not delay the others. Consumers see it as the header <c>goqueue-fairness-key</c>.
    /// </summary>
    public string? FairnessKey { get; init; }

    /// <summary>
    /// The number of failed deliveries after which this message is dead-lettered, 1 to 1000. It replaces the limit of the topic and of each
    /// group. Consumers see it as the header <c>goqueue-max-attempts</c>.
    /// </summary>
    /// <exception cref="ArgumentOutOfRangeException">The value is out of range.</exception>
    public int? MaxAttempts
    {
        get => maxAttempts == 0 ? null : maxAttempts;
        init =>
            maxAttempts = value is null or (> 0 and <= AttemptLimit.Max)
                ? (short)(value ?? 0)
                : throw new ArgumentOutOfRangeException(nameof(value), value, "MaxAttempts must be 1 to 1000.");
    }

    /// <summary>
    /// The target partition. If null, the key determines the partition, or else the message id. Messages with neither go to each partition
    /// in turn, one batch at a time.
    /// </summary>
    public int? Partition { get; init; }

    /// <summary>
    /// An optional id for deduplication, 1 to 255 bytes in UTF-8. If any producer has sent the same id within the topic's deduplication
    /// window (<see cref="TopicConfiguration.DeduplicationWindow"/>), the message is not stored again and is reported with the offset of
    /// the original. The id also determines the partition of a keyless message. Consumers see it as the header <c>goqueue-message-id</c>.
    /// </summary>
    public string? MessageId { get; init; }

    /// <summary>
    /// Makes <see cref="MessageId"/>, which is then required, a duplicate exactly while its job is pending. A schedule needs no id, and
    /// skips a run while the previous run is pending. Requires <see cref="TopicConfiguration.JobHistory"/>. Not valid in a transaction.
    /// </summary>
    public bool IsUnique { get; init; }

    /// <summary>
    /// Makes this a unique job that replaces the run of its <see cref="MessageId"/> that has not started. If a run is in progress, this job
    /// runs after it. Implies <see cref="IsUnique"/>. Not valid in a transaction, with a schedule key or in a schedule.
    /// </summary>
    public bool Replace { get; init; }

    /// <summary>The create time, in 1970 or later. Null means now.</summary>
    public DateTimeOffset? Timestamp { get; init; }

    /// <summary>Creates a message from strings, encoded as UTF-8.</summary>
    /// <param name="key">The key, or null for none.</param>
    /// <param name="value">The value, or null for none.</param>
    public static ProducerMessage OfText(string? key, string? value) =>
        OfBytes(key is null ? null : Encoding.UTF8.GetBytes(key), value is null ? null : Encoding.UTF8.GetBytes(value));

    /// <summary>
    /// Creates a message from byte arrays, preserving null. An implicit conversion to memory would turn a null array into an empty one.
    /// </summary>
    /// <param name="key">The key, or null for none.</param>
    /// <param name="value">The value, or null for none.</param>
    public static ProducerMessage OfBytes(byte[]? key, byte[]? value) =>
        new(
            key is null ? default(ReadOnlyMemory<byte>?) : key.AsMemory(),
            value is null ? default(ReadOnlyMemory<byte>?) : value.AsMemory()
        );

    /// <summary>Returns this message as one run of a unique job. The result has headers instead of its two flags.</summary>
    /// <param name="token">1 to 255 bytes in UTF-8. The same id and token are a duplicate even after the run has ended.</param>
    /// <exception cref="GoQueueException">The message has no id, or the token is invalid.</exception>
    public ProducerMessage WithUniqueToken(string token) =>
        RecordId.Check(token) is null
            ? WithUniqueHeader(UniqueJob.ToHeader(token, UniqueId))
            : throw new GoQueueException(Core.ErrorCode.InvalidArgument, $"a token must have 1 to {RecordId.MaxBytes} bytes");

    /// <summary>The headers to be stored. Each call gives a unique message a new token, so a retry must reuse the result.</summary>
    internal ReadOnlyMemory<RecordHeader> AllHeaders => NeedsToken ? WithToken().WithAttemptLimit : WithAttemptLimit;

    internal bool NeedsToken => IsUnique || Replace;

    /// <exception cref="GoQueueException">The message has no id.</exception>
    internal string UniqueId =>
        MessageId ?? throw new GoQueueException(Core.ErrorCode.InvalidArgument, "a unique message needs a message id");

    private ReadOnlyMemory<RecordHeader> WithAttemptLimit =>
        maxAttempts == 0 ? WithFairnessKey : (RecordHeader[])[.. WithFairnessKey.Span, AttemptLimit.ToHeader(maxAttempts)];

    private ReadOnlyMemory<RecordHeader> WithFairnessKey =>
        FairnessKey is { Length: > 0 } key
            ? (RecordHeader[])[.. Headers.Span, RecordHeader.OfText(Core.Records.FairnessKey.HeaderName, key)]
            : Headers;

    /// <summary>Converts the flags into their headers, so that the broker recognizes the retries of one publish.</summary>
    internal ProducerMessage WithToken() => NeedsToken ? WithUniqueToken(Guid.NewGuid().ToString("N")) : this;

    /// <summary>Converts <see cref="IsUnique"/> into the header of a unique schedule.</summary>
    internal ProducerMessage ForSchedule() =>
        Replace ? throw new GoQueueException(Core.ErrorCode.InvalidArgument, "the message of a schedule cannot have Replace; use IsUnique")
        : IsUnique ? WithUniqueHeader(UniqueJob.ScheduleHeader)
        : this;

    private ProducerMessage WithUniqueHeader(RecordHeader header) =>
        this with
        {
            IsUnique = false,
            Replace = false,
            Headers = Replace ? (RecordHeader[])[.. Headers.Span, header, UniqueJob.ToReplaceHeader(header)] : [.. Headers.Span, header],
        };
}
