using GoQueue.Core;
using GoQueue.Core.Tiering;

namespace GoQueue.Broker.Tiering;

/// <summary>Applies retention limits to the ranges in the store. A negative limit is unlimited.</summary>
internal readonly struct TieredRetention(
    PartitionTier tier,
    TierManifest manifest,
    long retentionMillis,
    long retentionBytes,
    UnixMillis now
)
{
    private readonly long totalBytes = manifest.Last is { } last
        ? last.TotalBytes + tier.Log.EstimateBytes(last.End, tier.Log.EndOffset)
        : 0;

    /// <summary>If a range has expired, so have all earlier ranges.</summary>
    public bool HasExpired(TieredRange range) =>
        (retentionMillis >= 0 && now.Value - range.ArrivedAt.Value > retentionMillis)
        || (retentionBytes >= 0 && totalBytes - range.TotalBytes >= retentionBytes);

    /// <summary>Returns the end of the newest expired range that is known in memory, or 0.</summary>
    public Offset FindExpired(LeaderEpoch epoch)
    {
        Offset end =
            tier.Leadership is { Expired: { } found } leadership && leadership.Epoch == epoch && HasExpired(found)
                ? found.End
                : Offset.Zero;
        for (int i = 0; i < manifest.Ranges.Count && HasExpired(manifest.Ranges[i]); i++)
        {
            end = Offset.Max(end, manifest.Ranges[i].End);
        }

        return end;
    }
}
