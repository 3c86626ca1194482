namespace GoQueue.Client;

/// <summary>
/// What a consumer does when messages that it has read are no longer in the log, because an unclean election removed them or the topic was
/// deleted and re-created.
/// </summary>
public enum TruncationPolicy
{
    /// <summary>
    /// The enumeration throws LogTruncated with <see cref="GoQueueException.Truncation"/> on every attempt until a seek. This is the
    /// default.
    /// </summary>
    Fail,

    /// <summary>
    /// Resumes at the offset where the log diverges, and invokes <see cref="ConsumerOptions.OnTruncation"/>. The consumer then receives the
    /// messages that are now stored from that offset.
    /// </summary>
    Continue,
}

/// <summary>
/// Describes messages that were read but are no longer in the log. Either a replica that lacked them became leader in an unclean election,
/// or the topic was deleted and re-created. Other messages may now have their offsets.
/// </summary>
/// <param name="Topic">The topic.</param>
/// <param name="Partition">The partition.</param>
/// <param name="ReadTo">The offset after the last message that was read.</param>
/// <param name="DivergesAt">The first offset at which the log differs from what was read. Seek to it to continue without a gap.</param>
/// <param name="LastEpoch">The leader epoch of the last message before the divergence, or -1 if unknown.</param>
public readonly record struct LogTruncation(string Topic, int Partition, long ReadTo, long DivergesAt, int LastEpoch)
{
    /// <summary>Whether the topic was deleted and re-created, so that none of its earlier messages remain.</summary>
    public bool IsOtherTopic { get; init; }
}
