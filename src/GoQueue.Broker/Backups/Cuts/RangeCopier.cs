using GoQueue.Broker.Tiering;
using GoQueue.Core;
using GoQueue.Core.Tiering;

namespace GoQueue.Broker.Backups.Cuts;

/// <summary>Copies tiered ranges between two stores, and verifies them on the way.</summary>
/// <param name="footers">Reads from the source.</param>
internal sealed class RangeCopier(BackupStore source, BackupStore target, RangeCache footers, TimeProvider time)
{
    /// <summary>Copies the range that contains the offset, unless the target has it intact. Returns the end of the range.</summary>
    public async Task<Offset> CopyAsync(PartitionCopy copy, Offset offset, CancellationToken cancellationToken)
    {
        TieredRange range = await FindAsync(footers, copy, offset, time, cancellationToken);
        (string key, int size) = (range.KeyOf(copy.Partition), range.DataBytes + range.FooterBytes);
        (byte[]? present, _) = await target.InspectAsync(
            key,
            size,
            bytes => RangeStore.IsIntact(copy.Partition, range, bytes),
            cancellationToken
        );
        if (present is null)
        {
            await target.PutAsync(key, await source.ReadAsync(copy.Partition, range, cancellationToken), cancellationToken);
        }

        return range.End;
    }

    /// <summary>Returns the range of a copy that contains the offset.</summary>
    public static Task<TieredRange> FindAsync(
        RangeCache footers,
        PartitionCopy copy,
        Offset offset,
        TimeProvider time,
        CancellationToken cancellationToken
    )
    {
        RangeReader reader = new(footers, copy.Partition, TierManifest.Empty.With(copy.LastRange!, copy.Head.LogStart));
        return BackupSteps.RetryAsync(async () => (await reader.FindAsync(offset)).OrThrow(), time, cancellationToken);
    }
}
