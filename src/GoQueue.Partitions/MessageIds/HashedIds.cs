using System.Buffers;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Partitions.Parts;
using GoQueue.Partitions.Schedule;

namespace GoQueue.Partitions.MessageIds;

/// <summary>
/// The ids to remember of stored batches, in the order of the log. A follower collects them while it checks what it has fetched: after the write, the records are not in the processor's caches any
/// more, and reading them again takes several times as long. Not thread-safe; whoever holds it disposes it, once.
/// </summary>
public sealed class HashedIds : IDisposable
{
    private (Offset Offset, IdHash Id)[] ids = [];
    private int count;
    private int passed; // belong to batches before the one that was asked for last

    /// <summary>Whether the batch has ids that are remembered.</summary>
    public static bool AreIn(in RecordBatchHeader header) => header.HasMessageIds && MessageIdPart.IsJudged(header);

    /// <param name="batch">Whole, and behind those before.</param>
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
            if (ControlRecordKey.TryRead(record.Key, out ControlRecordKey key) && key.Type == StateRecordTypes.MessageScheduled && ScheduleRecords.IdOf(record.Value) is { IsNone: false } id)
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

    /// <summary>Those of one batch. Batches are asked for in their order, and may be left out.</summary>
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
