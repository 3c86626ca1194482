using GoQueue.Core;

namespace GoQueue.Partitions.Cursors;

/// <summary>A group's failed, unsettled messages at offsets <c>[First, End)</c>.</summary>
/// <param name="Failures">1 or more.</param>
/// <param name="RetryAt">The earliest redelivery time, by the clock of the leader that wrote it.</param>
/// <param name="BackoffMillis">The original backoff, which caps the wait under another leader's clock.</param>
public readonly record struct FailedMessages(Offset First, Offset End, int Failures, UnixMillis RetryAt, int BackoffMillis = 0)
{
    /// <summary>Ranges never overlap, so the first offset orders them.</summary>
    internal static readonly Comparer<FailedMessages> ByFirst = Comparer<FailedMessages>.Create(
        static (one, other) => one.First.CompareTo(other.First)
    );
}
