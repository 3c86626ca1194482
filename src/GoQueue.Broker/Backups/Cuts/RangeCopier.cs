using GoQueue.Broker.Tiering;
using GoQueue.Core;
using GoQueue.Core.Tiering;
using GoQueue.Storage.Tiering;

namespace GoQueue.Broker.Backups.Cuts;

/// <summary>Copies tiered ranges between two stores, and verifies them on the way.</summary>
/// <param name="footers">Reads from the source.</param>
internal sealed class RangeCopier(BackupStore source, BackupStore target, RangeCache footers, TimeProvider time)
{
    /// <summary>Copies the range that contains the offset, unless the target has it. Returns the end of the range.</summary>
    public async Task<Offset> CopyAsync(PartitionCopy copy, Offset offset, CancellationToken cancellationToken)
    {
        RangeReader reader = new(footers, copy.Partition, TierManifest.Empty.With(copy.LastRange!, copy.Head.LogStart));
        TieredRange range = await BackupSteps.RetryAsync(async () => (await reader.FindAsync(offset)).OrThrow(), time, cancellationToken);
        (string key, int size) = (range.KeyOf(copy.Partition), range.DataBytes + range.FooterBytes);
        if (!(await target.ListAsync(key, cancellationToken)).Exists(stored => stored.Key == key && stored.Size == size))
        {
            byte[] content = await source.GetAsync(
                key,
                size,
                bytes => bytes.Length == size && IsIntact(copy.Partition, range, bytes),
                cancellationToken
            );
            await target.PutAsync(key, content, cancellationToken);
        }

        return range.End;
    }

    private static bool IsIntact(TopicPartition partition, TieredRange range, byte[] bytes) =>
        Crc32C.Compute(bytes.AsSpan(range.DataBytes)) == range.Checksum
        && RangeFooter.Read(bytes.AsSpan(range.DataBytes)) is { } footer
        && footer.Describes(partition, range)
        && footer.Chunks.All(chunk => Crc32C.Compute(bytes.AsSpan(chunk.Position, chunk.Length)) == chunk.Checksum);
}
