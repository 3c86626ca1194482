using GoQueue.Core;

namespace GoQueue.Broker.Operations;

/// <summary>
/// Whole record batches in offset order, the first holding the asked offset or the next one present. May include control batches, which
/// clients skip. Owns references on its buffers until disposed.
/// </summary>
public sealed class FetchResult : IDisposable
{
    public required Error Error { get; init; }

    /// <summary>Stored bytes; each slice holds one or more whole batches.</summary>
    public required IReadOnlyList<BufferSlice> Slices { get; init; }

    /// <summary>
    /// The offset to fetch next: after the last returned batch, or the requested offset if there was none. With LogTruncated, an upper
    /// bound on the divergence offset (see <see cref="LastEpoch"/>).
    /// </summary>
    public required Offset NextOffset { get; init; }

    /// <summary>
    /// The leader epoch of the record before <see cref="NextOffset"/>, to pass as <see cref="FetchRequest.LastEpoch"/> next time
    /// (docs/internals/rules.md E7). None at the log start or if unknown. With LogTruncated, this log's largest epoch not above the
    /// reader's. A reader that never saw that epoch rewinds to the end of its next lower one and retries (E4).
    /// </summary>
    public LeaderEpoch LastEpoch { get; init; } = LeaderEpoch.None;

    public required Offset HighWatermark { get; init; }

    /// <summary>The last stable offset. Only a successful local read sets it.</summary>
    public Offset LastStable { get; init; } = Offset.None;

    /// <summary>With <see cref="FetchRequest.ListsAborted"/>, the aborted transactions that have batches in the slices.</summary>
    public IReadOnlyList<(ProducerId Producer, Offset First)> Aborted { get; init; } = [];

    /// <summary>
    /// The log start offset; None if a new leader does not know it yet (ADR 0017). A follower returns the last value that it received.
    /// </summary>
    public required Offset LogStartOffset { get; init; }

    public bool IsOk => Error.Code == ErrorCode.None;

    /// <summary>Returns a result with the same offsets. The new result owns the given slices.</summary>
    internal FetchResult With(IReadOnlyList<BufferSlice> slices, Error error) =>
        new()
        {
            Error = error,
            Slices = slices,
            NextOffset = NextOffset,
            LastEpoch = LastEpoch,
            LastStable = LastStable,
            Aborted = Aborted,
            HighWatermark = HighWatermark,
            LogStartOffset = LogStartOffset,
        };

    public void Dispose()
    {
        foreach (BufferSlice slice in Slices)
        {
            slice.Buffer.Release();
        }
    }
}
