using GoQueue.Core;

namespace GoQueue.Broker.PartitionLoops;

/// <summary>
/// Tracks, during one leader epoch, the offset below which every group has settled all messages. The partition state runs ahead of the
/// high watermark, so an observation counts only once the log that it was derived from is committed. Not thread-safe.
/// </summary>
internal sealed class SettledOffsets(LeaderEpoch epoch)
{
    /// <summary>Bounds the history. Deletion is late by at most this fraction of the delay.</summary>
    private const int SamplesPerDelay = 64;

    private readonly List<(TimeSpan Time, Offset Settled)> history = [];
    private (Offset Settled, Offset LogEnd) pending = (Offset.Zero, Offset.Zero);

    public LeaderEpoch Epoch => epoch;

    /// <summary>All messages below this offset are settled, also for any future leader.</summary>
    public Offset Committed { get; private set; } = Offset.Zero;

    /// <param name="settled">Moves backward after an offset reset, or when a new group appears.</param>
    public void Observe(Offset settled, Offset logEnd, Offset highWatermark)
    {
        if (pending.LogEnd <= highWatermark)
        {
            Committed = logEnd <= highWatermark ? settled : pending.Settled;
            pending = (settled, logEnd);
        }

        Committed = Offset.Min(Committed, settled);
        pending.Settled = Offset.Min(pending.Settled, settled);
        for (int i = history.Count - 1; i >= 0 && history[i].Settled > settled; i--)
        {
            history[i] = (history[i].Time, settled);
        }
    }

    /// <summary>Records <see cref="Committed"/>, and returns the offset below which messages have been settled for the delay.</summary>
    public Offset SettledFor(long delayMillis, TimeSpan now)
    {
        if (
            history is not [.., var last]
            || (Committed > last.Settled && (now - last.Time).TotalMilliseconds >= delayMillis / SamplesPerDelay)
        )
        {
            history.Add((now, Committed));
        }

        int due = history.FindLastIndex(sample => (now - sample.Time).TotalMilliseconds >= delayMillis);
        history.RemoveRange(0, Math.Max(0, due));
        return due < 0 ? Offset.Zero : history[0].Settled;
    }
}
