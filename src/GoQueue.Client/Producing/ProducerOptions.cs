using GoQueue.Core.Records;

namespace GoQueue.Client;

/// <summary>The acknowledgement level (acks), which determines when a message counts as delivered.</summary>
public enum ProducerAcks
{
    /// <summary>The leader has received the message. It may be lost without an error, and is never retried.</summary>
    None,

    /// <summary>
    /// The leader has stored the message according to the topic's flush mode. It is lost if the leader is lost before it is replicated.
    /// </summary>
    Leader,

    /// <summary>Every in-sync replica has stored the message. This is the default.</summary>
    All,
}

/// <summary>Batching, delivery and retry options of a producer. Validated by <see cref="GoQueueClient.CreateProducer"/>.</summary>
public sealed record ProducerOptions
{
    private readonly TimeSpan? linger;

    /// <summary>The acknowledgement level. Default <see cref="ProducerAcks.All"/>.</summary>
    public ProducerAcks Acks { get; init; } = ProducerAcks.All;

    /// <summary>
    /// Whether the producer is idempotent, so that a retry never duplicates a message or reorders a partition. Default null: enabled unless
    /// <see cref="Acks"/> is none, which does not support idempotence.
    /// </summary>
    public bool? Idempotence { get; init; }

    /// <summary>A batch is ready when it holds this many messages. Default 100; 1 to 1,000,000.</summary>
    public int BatchMessages { get; init; } = 100;

    /// <summary>
    /// A batch is ready when it holds this many bytes before compression. A larger message is sent in its own batch. Default 64 KiB; 1 KiB
    /// to 64 MiB, capped at the topic's maximum.
    /// </summary>
    public int BatchBytes { get; init; } = 64 << 10;

    /// <summary>
    /// The maximum batch size in bytes before compression. A ready batch is sent immediately unless it must wait for earlier batches of its
    /// partition; while it waits, it can grow to this size. Default 512 KiB; 1 KiB to 64 MiB, capped at the topic's maximum. If this is
    /// <see cref="BatchBytes"/> or less, no batch exceeds that size or <see cref="BatchMessages"/>.
    /// </summary>
    public int MaxBatchBytes { get; init; } = 512 << 10;

    /// <summary>
    /// The maximum time after its first message until a batch is ready; at most a minute. By default, a batch is sent immediately if
    /// nothing is in flight on its connection, and otherwise waits for up to 5 ms. A value that is set also applies to an idle connection.
    /// Zero sends whenever the connection is free, which gives the lowest latency and still batches under load.
    /// </summary>
    public TimeSpan Linger
    {
        get => linger ?? TimeSpan.FromMilliseconds(5);
        init => linger = value;
    }

    /// <summary>
    /// Whether a partition stores messages of different priorities in send order. Default true: every change of priority starts a new
    /// batch. With false, each priority is batched separately. That is faster when priorities alternate, but only messages of the same
    /// priority keep their order, even if they have the same key.
    /// </summary>
    public bool KeepOrderAcrossPriorities { get; init; } = true;

    /// <summary>The compression codec. A batch is compressed only if that makes it smaller. Default none.</summary>
    public CompressionCodec Compression { get; init; } = CompressionCodec.None;

    /// <summary>
    /// The buffer size in bytes for messages that are accepted but not yet completed. Sends wait while the buffer is full. Default 32 MiB;
    /// 64 KiB to 16 GiB.
    /// </summary>
    public long BufferBytes { get; init; } = 32 << 20;

    /// <summary>The maximum wait for buffer space or topic metadata. Default 60 s; above zero, at most a day.</summary>
    public TimeSpan MaxBlock { get; init; } = TimeSpan.FromSeconds(60);

    /// <summary>
    /// The maximum number of calls that may wait for buffer space or topic metadata. Further calls fail immediately. Default 10,000; 1 to
    /// 10,000,000.
    /// </summary>
    public int MaxWaitingSends { get; init; } = 10_000;

    /// <summary>
    /// A message fails if it is not acknowledged within this time after it was accepted. Default 2 minutes; above zero, at most a day.
    /// </summary>
    public TimeSpan DeliveryTimeout { get; init; } = TimeSpan.FromMinutes(2);

    /// <summary>How long disposing waits for the remaining messages before they fail. Default 30 s; above zero, at most a day.</summary>
    public TimeSpan CloseTimeout { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>
    /// The maximum number of in-flight batches per partition. The default and maximum is 5, the number of batches that the broker remembers
    /// per producer. Without idempotence, a value above 1 lets retries reorder messages.
    /// </summary>
    public int MaxInFlightPerPartition { get; init; } = 5;

    /// <summary>
    /// The number of connections that partitions are spread over. Default 1; 1 to 16. A second connection helps above about 500 MB/s.
    /// </summary>
    public int Connections { get; init; } = 1;

    /// <summary>Invoked for every batch that is delivered or fails; see <see cref="DeliveryCallback"/>.</summary>
    public DeliveryCallback? OnDelivery { get; init; }

    /// <summary>Whether a message without an id gets a random one in a topic with a job history. Default false.</summary>
    public bool GenerateJobIds { get; init; }

    internal bool SendsWhenIdle => linger is null;

    internal bool IsIdempotent => Idempotence ?? Acks != ProducerAcks.None;

    /// <exception cref="ArgumentException">An option is outside its bounds.</exception>
    internal void Validate()
    {
        OptionValidationErrors errors = new();
        errors.Unless(Enum.IsDefined(Acks), $"{nameof(Acks)} {(int)Acks} is not a valid value");
        errors.Unless(Compression <= CompressionCodec.Zstd, $"{nameof(Compression)} {(int)Compression} is not a valid value");
        errors.Unless(Acks != ProducerAcks.None || Idempotence != true, "Idempotence requires acknowledgements: set Acks to Leader or All");
        errors.UnlessBetween(BatchMessages, 1, 1_000_000, nameof(BatchMessages));
        errors.UnlessBetween(BatchBytes, 1 << 10, 64 << 20, nameof(BatchBytes));
        errors.UnlessBetween(MaxBatchBytes, 1 << 10, 64 << 20, nameof(MaxBatchBytes));
        errors.Unless(
            Linger >= TimeSpan.Zero && Linger <= TimeSpan.FromMinutes(1),
            $"{nameof(Linger)} is {Linger}; it must be between zero and a minute"
        );
        errors.UnlessBetween(BufferBytes, 64 << 10, 16L << 30, nameof(BufferBytes));
        errors.UnlessDuration(MaxBlock, nameof(MaxBlock));
        errors.UnlessBetween(MaxWaitingSends, 1, 10_000_000, nameof(MaxWaitingSends));
        errors.UnlessDuration(DeliveryTimeout, nameof(DeliveryTimeout));
        errors.UnlessDuration(CloseTimeout, nameof(CloseTimeout));
        errors.Unless(Linger < DeliveryTimeout, $"{nameof(Linger)} {Linger} must be less than {nameof(DeliveryTimeout)} {DeliveryTimeout}");
        errors.UnlessBetween(MaxInFlightPerPartition, 1, 5, nameof(MaxInFlightPerPartition));
        errors.UnlessBetween(Connections, 1, 16, nameof(Connections));
        errors.Throw(nameof(ProducerOptions));
    }
}
