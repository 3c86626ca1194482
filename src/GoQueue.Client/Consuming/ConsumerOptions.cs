namespace GoQueue.Client;

/// <summary>What a consumer does when its offset is out of range: before the start or after the end of the partition.</summary>
public enum OffsetResetPolicy
{
    /// <summary>
    /// The enumeration throws OffsetOutOfRange, and can continue after a seek. This is the default, so that no message is skipped silently.
    /// </summary>
    Fail,

    /// <summary>Resumes at the start of the log and invokes <see cref="ConsumerOptions.OnReset"/>.</summary>
    Earliest,

    /// <summary>Resumes at the end of the log and invokes <see cref="ConsumerOptions.OnReset"/>.</summary>
    Latest,
}

/// <summary>An automatic reset of a consumer's position.</summary>
/// <param name="Topic">The topic.</param>
/// <param name="Partition">The partition.</param>
/// <param name="From">The offset that was out of range.</param>
/// <param name="To">The offset at which the consumer resumes.</param>
public readonly record struct OffsetReset(string Topic, int Partition, long From, long To);

/// <summary>The isolation level, which determines which transactional messages a consumer sees.</summary>
public enum Isolation
{
    /// <summary>
    /// Skips aborted transactions, and stops at the first message of an open transaction until that transaction ends. This is the default.
    /// </summary>
    Committed,

    /// <summary>Reads all stored messages, including those of open and aborted transactions.</summary>
    Uncommitted,
}

/// <summary>Options for a consumer that reads by offset. Validated by <see cref="GoQueueClient.CreateConsumer"/>.</summary>
public sealed record ConsumerOptions
{
    /// <summary>The topic to read.</summary>
    public required string Topic { get; init; }

    /// <summary>The partitions to read, or null for all partitions that the topic has when reading starts.</summary>
    public IReadOnlyList<int>? Partitions { get; init; }

    /// <summary>The start position for partitions that are not in <see cref="StartOffsets"/>. Default earliest.</summary>
    public StartPosition Start { get; init; } = StartPosition.Earliest;

    /// <summary>Start offsets for individual partitions, by partition number.</summary>
    public IReadOnlyDictionary<int, long>? StartOffsets { get; init; }

    /// <summary>
    /// For partitions in <see cref="StartOffsets"/>, the leader epoch of the last message that was read
    /// (<see cref="MessageBatch.LastEpoch"/>, <see cref="ConsumedMessage.LeaderEpoch"/>). It lets the consumer detect that the log has lost
    /// messages that the application read before it restarted; see <see cref="OnTruncated"/>.
    /// </summary>
    public IReadOnlyDictionary<int, int>? StartEpochs { get; init; }

    /// <summary>The isolation level. Default committed.</summary>
    public Isolation Isolation { get; init; } = Isolation.Committed;

    /// <summary>
    /// Whether the enumeration stops at the end offsets that the partitions had when reading started. Messages of transactions that were
    /// open at that time count as after the end. Default false: the enumeration continues indefinitely.
    /// </summary>
    public bool StopAtEnd { get; init; }

    /// <summary>What to do when an offset is out of range. Default fail.</summary>
    public OffsetResetPolicy OnOutOfRange { get; init; } = OffsetResetPolicy.Fail;

    /// <summary>
    /// Invoked for every reset that <see cref="OnOutOfRange"/> causes. It must return quickly. An exception ends the enumeration.
    /// </summary>
    public Action<OffsetReset>? OnReset { get; init; }

    /// <summary>
    /// What to do when messages that were read are no longer in the log. This can happen only after an unclean leader election, or when the
    /// topic is deleted and re-created. Default fail.
    /// </summary>
    public TruncationPolicy OnTruncated { get; init; } = TruncationPolicy.Fail;

    /// <summary>
    /// Invoked for every truncation with <see cref="TruncationPolicy.Continue"/>. It runs on the enumerating thread, after the last message
    /// read before the truncation and before the next message. An exception ends the enumeration.
    /// </summary>
    public Action<LogTruncation>? OnTruncation { get; init; }

    /// <summary>
    /// Whether to also return messages whose <c>goqueue-ttl-ms</c> has expired but which are still in the log, for troubleshooting. Default
    /// false.
    /// </summary>
    public bool IncludeExpired { get; init; }

    /// <summary>
    /// The rack in which this application runs, as named in the brokers' rack settings. If a partition has an in-sync replica in that rack,
    /// the consumer reads from that replica instead of the leader. This reduces cross-zone traffic and adds one fetch of latency. Requests
    /// that only the leader can serve still go to the leader. All reads go to the leader while the replica is out of sync, unreachable or
    /// lagging. Default null: always read from the leader.
    /// </summary>
    public string? Rack { get; init; }

    /// <summary>
    /// The maximum number of bytes prefetched across all partitions, as received. One response is always allowed. Default 16 MiB; 64 KiB to
    /// 1 GiB. The connection buffers up to another 4 MiB per partition.
    /// </summary>
    public int PrefetchBytes { get; init; } = 16 << 20;

    /// <summary>
    /// The maximum size of one response in bytes. A single larger batch is still returned. Default 1 MiB; 1 KiB to 32 MiB.
    /// </summary>
    public int MaxResponseBytes { get; init; } = 1 << 20;

    /// <summary>The maximum decompressed size of one batch in bytes. Default 64 MiB; 64 KiB to 1 GiB.</summary>
    public int MaxDecompressedBytes { get; init; } = 64 << 20;

    /// <exception cref="ArgumentException">An option is outside its bounds.</exception>
    internal void Validate()
    {
        OptionValidationErrors errors = new();
        errors.Unless(!string.IsNullOrEmpty(Topic), $"{nameof(Topic)} is empty");
        errors.Unless(Partitions is not { Count: 0 }, $"{nameof(Partitions)} is empty; leave it null to read all partitions");
        errors.Unless(
            Partitions is null || Partitions.All(partition => partition >= 0),
            $"{nameof(Partitions)} contains a negative number"
        );
        errors.Unless(
            Partitions is null || Partitions.Distinct().Count() == Partitions.Count,
            $"{nameof(Partitions)} contains a duplicate partition"
        );
        errors.Unless(
            StartOffsets is null || StartOffsets.Values.All(offset => offset >= 0),
            $"{nameof(StartOffsets)} has a negative offset"
        );
        errors.Unless(
            StartEpochs is null || StartEpochs.Keys.All(partition => StartOffsets?.ContainsKey(partition) == true),
            $"{nameof(StartEpochs)} contains a partition that is not in {nameof(StartOffsets)}"
        );
        errors.Unless(Rack is not "", $"{nameof(Rack)} is empty; leave it null to read from leaders");
        errors.Unless(Enum.IsDefined(OnTruncated), $"{nameof(OnTruncated)} {(int)OnTruncated} is not a valid value");
        errors.Unless(Enum.IsDefined(Isolation), $"{nameof(Isolation)} {(int)Isolation} is not a valid value");
        errors.Unless(Enum.IsDefined(OnOutOfRange), $"{nameof(OnOutOfRange)} {(int)OnOutOfRange} is not a valid value");
        errors.UnlessBetween(PrefetchBytes, 64 << 10, 1 << 30, nameof(PrefetchBytes));
        errors.UnlessBetween(MaxResponseBytes, 1 << 10, 32 << 20, nameof(MaxResponseBytes));
        errors.UnlessBetween(MaxDecompressedBytes, 64 << 10, 1 << 30, nameof(MaxDecompressedBytes));
        errors.Throw(nameof(ConsumerOptions));
    }
}
