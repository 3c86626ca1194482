using System.Buffers;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Partitions.Parts;
using GoQueue.Partitions.Schedule;

namespace GoQueue.Partitions.MessageIds;

/// <summary>
/// The hashed message ids of stored batches, in log order. A follower collects them while validating fetched data, because rereading the
/// records after they leave the CPU cache is several times slower. Not thread-safe. The owner must dispose it exactly once.
/// </summary>
public sealed class HashedIds : IDisposable
{
    private (Offset Offset, IdHash Id)[] ids = [];
    private int count;
    private int passed; // the number of ids already consumed or skipped

    /// <summary>Returns whether the batch has ids that take part in deduplication.</summary>
    public static bool AreIn(in RecordBatchHeader header) => header.HasMessageIds && MessageIdPart.IsDeduplicated(header);

    /// <param name="batch">A whole batch that follows those already added.</param>
    public void Add(ReadOnlySpan<byte> batch)
    {
        using RecordBatchReader reader = RecordBatchReader.OpenStored(batch);
        if (!reader.Header.IsControl)
        {
            foreach ((Offset offset, IdHash id) in reader.Ids())
            {
                Add(offset, id);
            }

            return;
        }

        foreach (Record record in reader)
        {
            if (
                ControlRecordKey.TryRead(record.Key, out ControlRecordKey key)
                && key.Type == StateRecordTypes.MessageScheduled
                && ScheduleRecords.IdOf(record.Value) is { IsNone: false } id
            )
            {
                Add(record.Offset, id);
            }
        }
    }

    public void Dispose()
    {
        ArrayPool<(Offset, IdHash)>.Shared.Return(ids);
        (ids, count, passed) = ([], 0, 0);
    }

    /// <summary>Returns one batch's ids. Batches must be requested in order, but may be skipped.</summary>
    internal ReadOnlySpan<(Offset Offset, IdHash Id)> Of(in RecordBatchHeader header)
    {
        PassTo(header.BaseOffset);
        int first = passed;
        PassTo(header.NextOffset);
        return ids.AsSpan(first..passed);
    }

    private void PassTo(Offset offset)
    {
        while (passed < count && ids[passed].Offset < offset)
        {
            passed++;
        }
    }

    private void Add(Offset offset, IdHash id)
    {
        if (count == ids.Length)
        {
            (Offset, IdHash)[] larger = ArrayPool<(Offset, IdHash)>.Shared.Rent(Math.Max(256, count * 2));
            ids.CopyTo(larger, 0);
            ArrayPool<(Offset, IdHash)>.Shared.Return(ids);
            ids = larger;
        }

        ids[count++] = (offset, id);
    }
}
