using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Core.Records;

namespace GoQueue.Kafka.Records;

/// <summary>
/// Finds the end offset for read_committed consumers. Aborted messages are never sent to them, so their position stops after the last
/// committed message. If the reported end were higher, a consumer that waits to reach the end would wait forever.
/// </summary>
internal static class CommittedEnd
{
    private const int BytesPerRead = 1 << 20;

    /// <summary>
    /// The limit on reads when scanning back over aborted messages. Beyond it, the end of the aborted messages is reported.
    /// </summary>
    private const int MaxReads = 100;

    /// <param name="end">The offset after the partition's last committed or aborted message.</param>
    public static async ValueTask<Offset> FindAsync(
        IPartitionRequests partitions,
        TopicPartition partition,
        Offset logStart,
        Offset end,
        CancellationToken cancellationToken
    )
    {
        Offset before = end;
        int reads = 0;
        for (long stretch = 1; before > logStart && reads < MaxReads; stretch *= 8)
        {
            Offset from = Offset.Max(logStart, new Offset(Math.Max(0, before.Value - stretch)));
            Offset last = Offset.None;
            for (Offset next = from; next < before && reads < MaxReads; reads++)
            {
                using FetchResult read = await partitions.FetchAsync(
                    new Broker.Operations.FetchRequest(partition, next, BytesPerRead, TimeSpan.Zero),
                    cancellationToken
                );
                if (!read.IsOk || read.NextOffset <= next)
                {
                    return end;
                }

                next = read.NextOffset;
                foreach (BufferSlice slice in read.Slices)
                {
                    last = Offset.Max(last, EndOf(slice.Span));
                }
            }

            if (!last.IsNone)
            {
                return Offset.Min(last, end);
            }

            before = from;
        }

        return before > logStart ? end : logStart;
    }

    private static Offset EndOf(ReadOnlySpan<byte> batches)
    {
        Offset end = Offset.None;
        foreach (ReadOnlySpan<byte> batch in new RecordBatchSequence(batches))
        {
            RecordBatchHeader header = new(batch);
            end = header.IsControl || header.RecordCount == 0 ? end : header.NextOffset;
        }

        return end;
    }
}
