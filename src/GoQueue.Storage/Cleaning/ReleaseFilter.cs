using GoQueue.Core;
using GoQueue.Core.Records;

namespace GoQueue.Storage.Cleaning;

/// <summary>
/// Drops the released messages, and the state records among them (docs/internals/rules.md X4). These batches are kept:
/// - A leader epoch's first batch and the last batch, even if empty, for the reasons of <see cref="RecordRetention"/>.
/// - Abort markers. Without its marker, a Kafka consumer would also discard the producer's later transactions.
/// </summary>
internal sealed class ReleaseFilter(ReleasedOffsets released, IEnumerable<EpochStart> epochs) : IBatchFilter
{
    private readonly HashSet<Offset> epochStarts = [.. epochs.Select(static epoch => epoch.StartOffset)];
    private readonly RecordBatchRewriter rewriter = new();

    public Result<SharedBuffer?> Filter(ReadOnlySpan<byte> batch, bool isProducerGone)
    {
        RecordBatchHeader header = new(batch);
        bool isNeeded = header.NextOffset >= released.End || epochStarts.Contains(header.BaseOffset);
        if (header.IsControl)
        {
            isNeeded |= header.IsTransactional && RecordRetention.TypeOf(batch) == ControlRecordKey.AbortMarker;
            return isNeeded ? SharedBuffer.CopyOf(batch) : (SharedBuffer?)null;
        }

        long count = released.Count(header.BaseOffset, header.NextOffset);
        if (count == 0)
        {
            return SharedBuffer.CopyOf(batch);
        }

        return count == header.NextOffset - header.BaseOffset && !isNeeded ? (SharedBuffer?)null : Rewrite(batch, isNeeded);
    }

    public void Dispose() => rewriter.Dispose();

    private Result<SharedBuffer?> Rewrite(ReadOnlySpan<byte> batch, bool isNeeded)
    {
        using RecordBatchReader reader = RecordBatchReader.Open(batch, RecordReadLimits.Default, out Error? error);
        if (error is Error refused)
        {
            return refused;
        }

        rewriter.Begin(batch);
        foreach (Record record in reader)
        {
            if (released.Count(record.Offset, record.Offset.Next) == 0)
            {
                rewriter.Keep(record);
            }
        }

        return rewriter.Count > 0 || isNeeded ? rewriter.Build() : (SharedBuffer?)null;
    }
}
