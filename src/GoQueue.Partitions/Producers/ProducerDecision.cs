using GoQueue.Core;

namespace GoQueue.Partitions.Producers;

/// <summary>The outcome of the idempotence check for a batch.</summary>
public enum ProducerVerdict
{
    /// <summary>Append it.</summary>
    Accept = 0,

    /// <summary>The batch is already in the log. Return the original offsets and append nothing.</summary>
    Duplicate = 1,

    /// <summary>Return the error and append nothing.</summary>
    Refuse = 2,
}

/// <summary>
/// The result of <see cref="PartitionState.Decide"/>. A duplicate carries the original's offsets, and a rejection carries the error. A
/// struct, so that only rejections allocate.
/// </summary>
public readonly record struct ProducerDecision
{
    private ProducerDecision(ProducerVerdict verdict, Offset baseOffset, Offset lastOffset, UnixMillis timestamp, Error error)
    {
        Verdict = verdict;
        BaseOffset = baseOffset;
        LastOffset = lastOffset;
        Timestamp = timestamp;
        Error = error;
    }

    public ProducerVerdict Verdict { get; }

    /// <summary>
    /// First offset of the first attempt, with <see cref="ProducerVerdict.Duplicate"/>. It may not be flushed or committed yet.
    /// </summary>
    public Offset BaseOffset { get; }

    /// <summary>Last offset of the first attempt, with <see cref="ProducerVerdict.Duplicate"/>.</summary>
    public Offset LastOffset { get; }

    /// <summary>Largest timestamp of the first attempt as stored, with <see cref="ProducerVerdict.Duplicate"/>.</summary>
    public UnixMillis Timestamp { get; }

    /// <summary>The error, with <see cref="ProducerVerdict.Refuse"/>.</summary>
    public Error Error { get; }

    public bool IsAccept => Verdict == ProducerVerdict.Accept;

    public bool IsDuplicate => Verdict == ProducerVerdict.Duplicate;

    public bool IsRejection => Verdict == ProducerVerdict.Refuse;

    public static ProducerDecision Accept() => new(ProducerVerdict.Accept, Offset.None, Offset.None, UnixMillis.None, default);

    public static ProducerDecision Duplicate(Offset baseOffset, Offset lastOffset, UnixMillis timestamp) =>
        new(ProducerVerdict.Duplicate, baseOffset, lastOffset, timestamp, default);

    public static ProducerDecision Refuse(ErrorCode code, string detail) =>
        new(ProducerVerdict.Refuse, Offset.None, Offset.None, UnixMillis.None, new Error(code, detail));
}
