using GoQueue.Core;

namespace GoQueue.Broker.Tiering;

/// <summary>
/// Decides when to upload the run of upload records at the end of an idle log. A sealed segment that ends with such records cannot be
/// evicted before they are uploaded. That upload extends the run, so each run is uploaded only once. Thread-safe.
/// </summary>
internal sealed class TrailingRecords
{
    private readonly Lock gate = new();
    private Offset first = Offset.None;
    private TimeSpan? sealedAt;
    private bool wasRequested;
    private volatile bool isDue;

    public bool IsDue => isDue;

    /// <summary>Records the first offset of the run that the uploader has skipped.</summary>
    public void Skipped(Offset run)
    {
        lock (gate)
        {
            if (run != first)
            {
                (first, sealedAt, wasRequested) = (run, null, false);
            }
        }
    }

    /// <summary>Called while a sealed segment has skipped records. Returns true when their upload becomes due.</summary>
    /// <param name="delay">Lets the followers seal their segments before the next record arrives.</param>
    public bool TryRequest(Offset firstLocal, TimeSpan now, TimeSpan delay)
    {
        lock (gate)
        {
            sealedAt ??= now;
            if (wasRequested || firstLocal >= first || now - sealedAt < delay)
            {
                return false;
            }

            wasRequested = true;
            isDue = true;
            return true;
        }
    }

    public void Uploaded() => isDue = false;
}
